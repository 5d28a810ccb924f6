package testkit

import (
	"os"
	"path/filepath"
	"testing"
)

// Generated fails unless a file of the manual has the given text. "make docs" makes it write the file instead.
func Generated(t testing.TB, file, text string) {
	t.Helper()
	if old, _ := os.ReadFile(file); string(old) == text {
		return
	}
	if os.Getenv("HA_WRITE_DOCS") == "" {
		t.Errorf("%s is out of date; run make docs", filepath.Base(file))
	} else if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Error(err)
	}
}
