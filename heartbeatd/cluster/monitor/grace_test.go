package monitor

import (
	"testing"
	"time"
)

func TestOnlyACertainCrashEndsTheGraceTime(t *testing.T) {
	for answer, want := range map[Answer]bool{Bad: false, StalePID: false, Crashed: true} {
		w, now := Watch{Rule: DefaultRule()}, time.Unix(1e9, 0)
		w.Begin(now, 0)
		if !w.Due(now) || w.Answer(now, answer, "") != want {
			t.Errorf("%v: want the failure %t", answer, want)
		}
	}
}
