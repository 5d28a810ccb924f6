package config_test

import (
	"fmt"
	"slices"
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

func TestASecretMayHaveAFileOfItsOwn(t *testing.T) {
	read := func(text string) (*config.Config, config.Findings) {
		env := config.Env{Hostname: "alpha", ReadFile: func(_, _ string) ([]byte, error) { return []byte(text), nil },
			Glob: func(_, pattern string) []string {
				return slices.DeleteFunc([]string{pattern}, func(string) bool { return text == "" })
			}}
		return config.Parse("/etc/drbd.conf", []byte(inResource(`net { include "r0.secret"; connect-int 20; }`)), env)
	}
	conf, found := read("# a comment\nshared-secret \"hidden\";")
	if found.Refused() || strings.Join(conf.NetArgs(conf.Resources[0]), " ") != "--shared-secret=hidden --connect-int=20" {
		t.Errorf("the options are not read: %s", found.Lines())
	}
	for _, text := range []string{"", `shared-secret "hidden"`, `shared-secret "hidden`, `hidden`, `"hidden";`, `}`, `include "r0.secret";`} {
		if _, found := read(text); !found.Refused() || strings.Contains(fmt.Sprint(found), "hidden") {
			t.Errorf("%q gives %v", text, found)
		}
	}
}
