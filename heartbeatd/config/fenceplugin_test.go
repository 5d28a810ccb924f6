package config_test

import (
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
)

// A missing plugin is an error for hb_check, but it must not keep a cluster down that has run with it.
func TestMissingFencePluginIsReported(t *testing.T) {
	env := config.Env{Hostname: "a", StonithLacks: func(string) string { return "the program stonith" }}
	_, found := config.ParseHA("ha.cf", []byte("bcast eth0\nnode a b\nauto_failback off\nstonith_host * meatware a b\n"), env)
	reported := slices.ContainsFunc(found, func(f config.Finding) bool {
		return f.Level == config.Fail && f.Pos.Line == 4 && strings.Contains(f.Sentence(), "stonith is not installed; install the package cluster-glue")
	})
	if !reported || found.Refused() {
		t.Errorf("reported %v, refused %v: %v", reported, found.Refused(), found)
	}
}
