package tiebreaker

import (
	"strings"
	"testing"
)

func FuzzUnwritten(f *testing.F) {
	f.Add("boot=1 true alone 0 2   ")
	f.Add("boot=2 false both 2 a")
	f.Fuzz(func(t *testing.T, note string) {
		if u := parseUnwritten(note, "boot=1"); u != nil && !strings.HasPrefix(note, "boot=1 ") {
			t.Errorf("%q is a note of another boot, but gives %+v", note, u)
		}
	})
}
