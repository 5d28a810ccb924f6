package host

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestFollowShowsNoControlCharacter(t *testing.T) {
	var lines []string
	file := filepath.Join(t.TempDir(), "it's a log")
	err := machineOf(Open(t.TempDir(), false).Local()).follow(t.Context(), file, func(line string) { lines = append(lines, line) }, func() error {
		return os.WriteFile(file, []byte("  one\rDone.\x1b[K\r\ntwo"), 0o600)
	})
	if want := []string{"  one Done. [K", "two"}; err != nil || !slices.Equal(lines, want) {
		t.Errorf("%q, %v; want %q", lines, err, want)
	}
}

func TestSoftwareIsReadFromItsVersionLine(t *testing.T) {
	for out, want := range map[string]struct {
		name   string
		recent bool
	}{
		"3.0.6 (node: 958e)\nheartbeatd 0.10.0, behaves as Heartbeat 3.0.6\n": {"heartbeatd 0.10.0", true},
		"heartbeatd 0.2.0+local, behaves as Heartbeat 3.0.6":                  {"heartbeatd 0.2.0+local", true},
		"heartbeatd 0.1.0, behaves as Heartbeat 3.0.6":                        {"heartbeatd 0.1.0", false},
		"Heartbeat 3.0.6 (node: 958e)\n":                                      {"Heartbeat 3.0.6", false},
		"":                                                                    {"no heartbeatd", false},
	} {
		if s := parseSoftware(out); s.String() != want.name || s.AtLeast("0.2.0") != want.recent {
			t.Errorf("%q: %v, want %v", out, s, want)
		}
	}
}

func FuzzSoftware(f *testing.F) {
	f.Add("heartbeatd 0.3.0, behaves as")
	f.Fuzz(func(t *testing.T, out string) {
		if s := parseSoftware(out); s.Program != "" && (!strings.Contains(out, s.String()) || s.AtLeast(s.Version) != (s.Program == Heartbeatd)) {
			t.Errorf("%q is read as %v", out, s)
		}
	})
}
