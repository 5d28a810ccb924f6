package snapconfig

import (
	"testing"
	"time"
)

func FuzzScrub(f *testing.F) {
	examples := map[string]time.Duration{
		"r0 every=30d": 720 * time.Hour, "r0\tevery=10s": 10 * time.Second,
		"": 0, "r0": 0, "r0 30d": 0, "r0 every=30": 0, "r0 every=0d": 0, "r0 every=99999999999d": 0, "all every=1d": 0, "r0/0 every=1d": 0, "r0 every=1d x": 0,
	}
	for value := range examples {
		f.Add(value)
	}
	f.Fuzz(func(t *testing.T, value string) {
		s, err := (*Scrubs)(nil).With(value)
		if want, ok := examples[value]; ok && (s.Every("r0") != want || (err != nil) != (want == 0)) {
			t.Errorf("got %v, %v; want %v", s.Every("r0"), err, want)
		}
		if err == nil && s.Every(s.Resources()[0]) < time.Second {
			t.Errorf("accepted %+v", s)
		}
	})
}
