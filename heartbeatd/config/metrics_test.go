package config

import (
	"slices"
	"strings"
	"testing"
)

func TestMetrics(t *testing.T) {
	for text, want := range map[string]string{
		"metrics 127.0.0.1:9664":                       "127.0.0.1:9664",
		"Metrics LocalHost:9664 # on both":             "localhost:9664",
		"metrics :9664":                                ":9664",
		"metrics 127.0.0.1":                            `haext.cf:1:9: metrics: "127.0.0.1" has no port; write metrics 127.0.0.1:9664`,
		"metrics":                                      `haext.cf:1:1: metrics: "" has no port; write metrics :9664`,
		"metrics 10.0.0.1 9664":                        `haext.cf:1:9: metrics: "10.0.0.1 9664" has no port; write metrics 127.0.0.1:9664`,
		"metrics 127.0.0.1:9664\nmetrics [::1]:9664\n": `haext.cf:2:1: metrics is already set in line 1; remove one of them`,
	} {
		e, found := ParseExt("haext.cf", []byte(text))
		got := e.Metrics
		if len(found) > 0 {
			got = found[0].Sentence()
		}
		if got != want {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}

// TestShared: what nodes compare does not depend on the order of the lines, nor on what is for one node alone.
func TestShared(t *testing.T) {
	lines := []string{"metrics 10.0.0.1:9664", "stop_timeout 30s", "monitor all", "logformat json", "monitor apache2  restarts=0"}
	a, _ := ParseExt("haext.cf", []byte(strings.Join(lines, "\n")))
	slices.Reverse(lines)
	b, _ := ParseExt("haext.cf", []byte(strings.Join(lines, "\n\n# of serv-b\n")))
	c, _ := ParseExt("haext.cf", []byte("monitor all\nstop_timeout 30s"))
	if x, y := a.Shared(), b.Shared(); !slices.Equal(x, y) || len(x) != 3 || slices.Equal(x, c.Shared()) {
		t.Errorf("%q and %q", x, y)
	}
}
