package typed

import (
	"testing"
	"time"
)

func FuzzMoment(f *testing.F) {
	now := time.Date(2026, 12, 24, 12, 0, 0, 0, time.UTC)
	for text, end := range map[string]time.Time{"2h": now.Add(-2 * time.Hour), "0d": now, "2026-12-23": now.Add(-12 * time.Hour), "2026-12-24 11:59": now} {
		if at, span, ok := Moment(text, now); !ok || !at.Add(span).Equal(end) {
			f.Errorf("%q is %v and %v, want an end at %v", text, at, span, end)
		}
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if at, span, ok := Moment(text, now); ok && span == 0 && at.After(now) {
			t.Errorf("the age %q leads into the future", text)
		}
	})
}
