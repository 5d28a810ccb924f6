package docs

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// TestVersionsAreNamed rejects phrases whose meaning changes with every release. A reader can only check a number.
func TestVersionsAreNamed(t *testing.T) {
	vague := regexp.MustCompile(`(?i)\b((this|the\s+(first|current))\s+(release|version)|(older|earlier)\s+(releases?|heartbeatd|drbdd))\b`)
	quotedMessage := regexp.MustCompile("`[^`\n]*`")
	for _, pattern := range []string{"*.md", "how-to/*.md", "man/*", "recovery/*.md", "reference/*.md", "tutorial/*.md"} {
		pages, _ := filepath.Glob("../../docs/" + pattern)
		if len(pages) == 0 {
			t.Errorf("no page matches %s", pattern)
		}
		for _, page := range pages {
			text, err := os.ReadFile(page)
			if err != nil {
				t.Fatal(err)
			}
			for _, phrase := range vague.FindAll(quotedMessage.ReplaceAll(text, nil), -1) {
				t.Errorf("%s: write a version number instead of %q", page, phrase)
			}
		}
	}
}
