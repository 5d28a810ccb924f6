package run

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"example.org/classicha.git/heartbeatd/remote"
)

func TestFollowPrintsNoControlCharacter(t *testing.T) {
	var out bytes.Buffer
	s := &Session{Options: Options{Out: &out}, Shell: remote.Open(false), hosts: map[string]string{"a": ""}}
	file := filepath.Join(t.TempDir(), "it's a log")
	err := s.Follow(t.Context(), "a", file, "a: ", func() error { return os.WriteFile(file, []byte("  one\rDone.\x1b[K\r\ntwo"), 0o600) })
	if want := "a:   one Done. [K\na: two\n"; err != nil || out.String() != want {
		t.Errorf("%q, %v; want %q", out.String(), err, want)
	}
}
