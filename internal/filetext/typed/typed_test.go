package typed

import (
	"testing"
	"time"
)

func TestSize(t *testing.T) {
	for text, want := range map[string]int64{"10G": 10 << 30, "10g": 10 << 30, "10 GiB": 10 << 30, "1.5GB": 3 << 29, "32mb": 32 << 20, "2T": 2 << 40,
		"": 0, "10": 0, "G": 0, "-1G": 0, "1e3G": 0, "9999999T": 0, "1,5G": 0, "1.2.3G": 0, "4Gi": 0, "1K": 0} {
		if got, ok := Size(text); got != want || ok != (want > 0) {
			t.Errorf("%q: got %d and %t, want %d", text, got, ok, want)
		}
	}
}

func TestTime(t *testing.T) {
	for text, want := range map[string]time.Duration{"500ms": 500 * time.Millisecond, "1.5S": 1500 * time.Millisecond, "1h30m": 90 * time.Minute,
		"7d": 168 * time.Hour, "0.5D": 12 * time.Hour, "": 0, "30": 0, "-1s": 0, "+1s": 0, "d": 0, "8,5s": 0, "99999d": 0, "999999h": 0, "1M": 0, "5MS": 5 * time.Millisecond} {
		if got, ok := Time(text); got != want || ok != (want > 0) {
			t.Errorf("%q: got %s and %t, want %s", text, got, ok, want)
		}
	}
}

func TestKeyword(t *testing.T) {
	if Keyword(" No", "yes", "no") != "no" || Keyword("nope", "yes", "no") != "" || !IsNone("None") || IsNone("") {
		t.Error("a keyword must match as a whole, and in any case")
	}
}

func FuzzTyped(f *testing.F) {
	f.Add("1.5GiB")
	f.Add("1h30m")
	f.Fuzz(func(t *testing.T, text string) {
		size, _ := Size(text)
		d, _ := Time(text)
		if size < 0 || size%(1<<20) != 0 || d < 0 || d > Longest {
			t.Errorf("%q gives %d and %s", text, size, d)
		}
	})
}
