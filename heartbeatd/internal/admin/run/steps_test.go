package run

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"example.org/classicha.git/heartbeatd/internal/admin/host"
)

func TestFollowPrintsNoControlCharacter(t *testing.T) {
	var out bytes.Buffer
	s := New(host.Open(t.TempDir(), false), "", Options{Out: &out})
	file := filepath.Join(t.TempDir(), "it's a log")
	err := s.Follow(t.Context(), s.Local, file, "a: ", func() error { return os.WriteFile(file, []byte("  one\rDone.\x1b[K\r\ntwo"), 0o600) })
	if want := "a:   one Done. [K\na: two\n"; err != nil || out.String() != want {
		t.Errorf("%q, %v; want %q", out.String(), err, want)
	}
}
