package config

import (
	"fmt"
	"strings"

	"example.org/classicha.git/internal/wording"
)

// nearest finds the word that was probably meant: the only one within two
// changes of a letter, or of which s is the beginning.
func nearest(s string, words ...string) string {
	best, bestAt := "", 3
	low := strings.ToLower(s)
	for _, w := range words {
		d := wording.Distance(low, w, 2, bestAt)
		if d < bestAt && d < max(len(w)/2, 1) {
			best, bestAt = w, d
		}
	}
	if best == "" && len(s) >= 3 {
		for _, w := range words {
			if strings.HasPrefix(w, low) {
				return w
			}
		}
	}
	return best
}

// suggest says what could have been meant by an unknown word.
func suggest(word string, words []string) string {
	if near := nearest(word, words...); near != "" {
		return fmt.Sprintf("did you mean %q?", near)
	}
	return "valid here: " + strings.Join(words, ", ")
}

// elsewhere says in which section an option belongs that stands in section s.
func elsewhere(s Section, name string) string {
	for _, d := range Options {
		if d.Name == name && d.Section != s {
			return fmt.Sprintf("%s belongs in %s { }", name, d.Section)
		}
	}
	return ""
}
