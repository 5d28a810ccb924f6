package bringup

import (
	"strings"
	"testing"
)

func TestScrubLines(t *testing.T) {
	const current, old = "drbdd() { echo scrub; }\n", "drbdd() { :; }\n"
	add := AddScrubScript("r1", defaultScrub)
	for _, c := range []struct{ before, script, want string }{
		{"mlock no", current + add + add, "mlock no\nscrub r1 every=30d\n"},
		{"#scrub r1 every=1d\nscrub r10 every=1d\n", current + add, "#scrub r1 every=1d\nscrub r10 every=1d\nscrub r1 every=30d\n"},
		{" scrub\tr1 every=7d\n", current + add, " scrub\tr1 every=7d\n"},
		{"", old + add, ""},
		{"scrub a.b every=1d\nscrub a-b every=1d\n", RemoveScrubScript("a.b"), "scrub a-b every=1d\n"},
	} {
		script := "printf '" + c.before + "' >cf\n" + strings.ReplaceAll(c.script, "/etc/drbdd.cf", "cf") + "cat cf"
		if got := shell(t, t.TempDir(), script); got != c.want {
			t.Errorf("%q became %q, want %q", c.before, got, c.want)
		}
	}
}
