package fencing

import "testing"

func FuzzReport(f *testing.F) {
	for _, text := range []string{"", "1f40 1", "0 3 later", "ffffffff 0", "-1 0", "1f40"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		r := ParseReport(text)
		if again := ParseReport(r.String()); again != r || r.Took < 0 || r.Took > longestTime {
			t.Errorf("%q is read as %q, and that as %q", text, r, again)
		}
	})
}
