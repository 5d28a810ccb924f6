package config_test

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
)

func TestExclusionsOfAdvisoryFindings(t *testing.T) {
	e, found := config.ParseExt(config.ExtName, []byte("proofs_exclude route tls:0443 fsck:/srv/a/ Status:Rsc"))
	if got := fmt.Sprint(e.ProofsExclude); len(found) > 0 || got != "[route tls:443 fsck:/srv/a status:Rsc]" {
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

func TestKeywordsInCapitals(t *testing.T) {
	const text = "drill all auto=yes\nproofs_exclude bond:0 failover route tls:443 fsck:/0\n"
	want, _ := config.ParseExt(config.ExtName, []byte(text))
	got, found := config.ParseExt(config.ExtName, []byte(strings.ToUpper(text)))
	if len(found) > 0 || !slices.Equal(got.ProofsExclude, want.ProofsExclude) || got.Drills[0].Name != want.Drills[0].Name {
		t.Errorf("got %v, %v and %v", got.ProofsExclude, got.Drills, found)
	}
}

func FuzzLinesWithPaths(f *testing.F) {
	for _, name := range []string{"plain", "my files", "a#b", "o'brien", `"a" 'b'`, "$a;{b,c}"} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		file := "/srv/" + name + "x"
		if file != path.Clean(file) || len(file) > 200 || strings.ContainsFunc(file, func(r rune) bool { return r < ' ' || r > '~' }) {
			return
		}
		text := config.SameLine(file, "/etc/a") + "\n" + config.ExcludeLine(file, "route") + "\n"
		e, found := config.ParseExt(config.ExtName, []byte(text))
		if found.Refused() || len(e.Same) != 2 || e.Same[0].Text != file || !slices.Equal(e.ProofsExclude, []string{file, "route"}) {
			t.Errorf("%s: got %v, %q and %v", text, e.Same, e.ProofsExclude, found)
		}
	})
}
