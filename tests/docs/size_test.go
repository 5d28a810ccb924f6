package docs

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestSize counts as wc -w does. To make room, remove copies and history, and do not compress sentences.
func TestSize(t *testing.T) {
	const limit = 235_000
	words := len(strings.Fields(read(t, "../../README.md")))
	err := fs.WalkDir(os.DirFS(docsDir), ".", func(name string, _ fs.DirEntry, err error) error {
		if err == nil && path.Ext(name) == ".md" {
			words += len(strings.Fields(read(t, docsDir+"/"+name)))
		}
		return err
	})
	if t.Logf("%d words", words); err != nil || words > limit {
		t.Errorf("the manual has more than %d words, or cannot be read: %v", limit, err)
	}
}

// The site leaves out specs and internals, so a fact that an operator needs must be elsewhere.
func TestOperatorsNeedNoDevelopersPage(t *testing.T) {
	link := regexp.MustCompile(`\]\([./]*(specs|internals)/[^)]*\)`)
	mayLink := []string{"CONTRIBUTING.md", "architecture.md", "reference/performance.md"} // The last one links to its methods.
	for name, text := range guides(t) {
		if found := link.FindAllString(text, -1); len(found) > 0 && !slices.Contains(mayLink, name) && path.Dir(name) != "internals" {
			t.Errorf("%s links to %q", name, found)
		}
	}
}
