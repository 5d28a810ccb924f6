package drbddcf

import (
	"slices"
	"testing"
)

func TestPendingIgnoresWhatNeedsNoRestart(t *testing.T) {
	const running = "evict-after 6\nscrub r0 every=30d\nscrub gone every=1d\n"
	for file, want := range map[string][]string{
		"scrub r0  every=30d # monthly\nevict-after 9\nevict-after 6\nscrub new every=1d": nil,
		"scrub r0 every=7d\nevict-after 6\n":                                              {"scrub r0"},
		"scrub r0 every=30d\nmlock no\n":                                                  {"evict-after", "mlock"},
	} {
		if got := Pending(running, file, []string{"r0"}); !slices.Equal(got, want) {
			t.Errorf("%q: %q, want %q", file, got, want)
		}
	}
}

func FuzzPublish(f *testing.F) {
	f.Add("evict-after 6 # why\nscrub r0 every=1d")
	f.Fuzz(func(t *testing.T, text string) {
		file := Read(text).Publish("7")
		if _, ok := Published(file, "7\n"); !ok {
			t.Errorf("%q is not accepted", file)
		}
		if _, ok := Published(file, "8\n"); ok {
			t.Errorf("%q is accepted for another drbdd", file)
		}
	})
}
