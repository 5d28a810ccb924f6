package config_test

import (
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/config"
)

func TestTLSArguments(t *testing.T) {
	for body, want := range map[string]string{
		"net { tls yes; }":          "--tls=yes --tls-name=alpha --tls-peer-name=bravo",
		"net { tls; }":              "--tls=yes --tls-name=alpha --tls-peer-name=bravo",
		"net { tls yes; tls no; }":  "--tls=no",
		"net { connect-int 20; }  ": "--connect-int=20",
	} {
		conf, found := accepted(t, inResource(body))
		if got := strings.Join(conf.NetArgs(conf.Resources[0]), " "); got != want || len(found.AtLeast(config.Warn)) > 0 {
			t.Errorf("%s: got %q, want %q and no warning\n%s", body, got, want, found.Lines())
		}
	}
}

// One drbd.conf serves both hosts, so it cannot say which name is this host's.
func TestTLSNamesAreNotValidInTheFile(t *testing.T) {
	if _, found := parse(inResource("net { tls-name alpha; }")); !found.Refused() {
		t.Error("tls-name is accepted")
	}
}
