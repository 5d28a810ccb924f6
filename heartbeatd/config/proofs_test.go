package config_test

import (
	"fmt"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
)

func TestExclusionsOfAdvisoryFindings(t *testing.T) {
	e, found := config.ParseExt(config.ExtName, []byte("proofs_exclude route tls:0443 fsck:/srv/a/"))
	if got := fmt.Sprint(e.ProofsExclude); len(found) > 0 || got != "[route tls:443 fsck:/srv/a]" {
		t.Errorf("got %s and %v", got, found)
	}
	for _, word := range []string{"tls:", "tls:https", "fsck:srv"} {
		if _, found := config.ParseExt(config.ExtName, []byte("proofs_exclude "+word)); !found.Refused() {
			t.Errorf("%s is accepted", word)
		}
	}
}

func TestProofsExclude(t *testing.T) {
	e, found := config.ParseExt(config.ExtName, []byte("proofs yes\nproofs_exclude 080 192.0.2.10/24 [2001:DB8:0::1]:443\nproofs_exclude /srv//a/ bond:eth0 failover\n"))
	if got := fmt.Sprint(e.Proofs, e.ProofsExclude); found.Refused() || got != "true [80 192.0.2.10 [2001:db8::1]:443 /srv/a bond:eth0 failover]" {
		t.Errorf("got %s and %v", got, found)
	}
	for _, bad := range []string{"", "0", "65536", "http", "bond:", "srv/a", "192.0.2.10:0"} {
		if _, found := config.ParseExt(config.ExtName, []byte("proofs_exclude "+bad)); !found.Refused() {
			t.Errorf("%q is accepted", bad)
		}
	}
}

func TestExclusionThatCannotWorkIsNamed(t *testing.T) {
	for word, warnings := range map[string]int{"/srv/a,": 1, "/srv/a,/srv/b": 1, "bond:a,b": 1, "192.0.2.0/24": 1, "192.0.2.10/32": 0, "/srv/*": 0} {
		if e, found := config.ParseExt(config.ExtName, []byte("proofs_exclude "+word)); found.Refused() || len(found) != warnings || len(e.ProofsExclude) != 1 {
			t.Errorf("%s: %v", word, found)
		}
	}
}
