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
	for _, pattern := range []string{"*.md", "how-to/*.md", "reference/man/*", "recovery/*.md", "reference/*.md", "compat/*.md"} {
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

// Our version numbers belong into the upgrade notes, and the old names of the verbs into the classic part.
func TestGuidesDescribeOneReleaseWithOneSetOfCommands(t *testing.T) {
	isGuide := regexp.MustCompile(`^(README|SECURITY|concepts|faq|limits|how-to/.*|recovery/.*|reference/(durability|packages|performance|states))\.md$`)
	dated := regexp.MustCompile("[ (]0\\.\\d\\.0\\b|(^|[^.\\w])(ha_propagate|hb_(mon|check|init|drill|cleanup|maint|takeover|standby|link|sim|timeline))[\\s`]")
	for name, text := range guides(t) {
		if found := dated.FindAllString(text, -1); isGuide.MatchString(name) && len(found) > 0 {
			t.Errorf("%s has %q", name, found)
		}
	}
}
