package holdings

import (
	"maps"
	"testing"
)

func FuzzParseList(f *testing.F) {
	f.Add("- habc wdef")
	f.Fuzz(func(t *testing.T, text string) {
		if l := parseList(text); !maps.Equal(l, parseList(l.String())) {
			t.Errorf("%q is written as %q", text, l)
		}
	})
}
