package testkit

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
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

var pageName = regexp.MustCompile(`[\w.-]+\([158]\)`)

// LinkPages turns each name such as ha.cf(5) into a link, if dir has that manual page.
func LinkPages(dir, text string) string {
	return pageName.ReplaceAllStringFunc(text, func(name string) string {
		file := strings.NewReplacer("(", ".", ")", ".md").Replace(name)
		if _, err := os.Stat(filepath.Join(dir, file)); err != nil {
			return name
		}
		return "[" + name + "](" + file + ")"
	})
}
