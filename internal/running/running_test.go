package running

import (
	"strings"
	"testing"
	"unicode"

	"example.org/classicha.git/internal/release"
)

var outputs = map[string]string{
	"drbdd 8.4.11 (api:1/proto:86-101)\ndrbdd 0.1.0, behaves as DRBD 8.4.11\n":   "0.1.0",
	"heartbeatd 0.2.0, behaves as Heartbeat 3.0.6 (commit 0123456789ab-dirty)\n": "0.2.0 (commit 0123456789ab-dirty)",
	"3.0.6 (node: 958e11be8686)\n": "",
}

func TestParseVersion(t *testing.T) {
	for output, want := range outputs {
		if got := parseVersion(output); got != want {
			t.Errorf("%q: got %q, want %q", output, got, want)
		}
	}
	if got := parseVersion(release.Line("drbdd", "DRBD 8.4.11")); !strings.HasPrefix(got, release.Version) {
		t.Errorf("got %q for this build, want %s", got, release.Version)
	}
}

func FuzzParseVersion(f *testing.F) {
	for output := range outputs {
		f.Add(output)
	}
	f.Fuzz(func(t *testing.T, output string) {
		if got := parseVersion(output); strings.ContainsFunc(got, unicode.IsControl) {
			t.Errorf("%q is not safe to print", got)
		}
	})
}
