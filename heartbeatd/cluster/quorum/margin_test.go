package quorum

import (
	"testing"
	"time"
)

func TestTheMarginDoesNotShrinkWithTheTimings(t *testing.T) {
	const ms = time.Millisecond
	for within, want := range map[time.Duration]time.Duration{6000 * ms: 7100 * ms, 8000 * ms: 9100 * ms, 21000 * ms: 23100 * ms} {
		if got := Waits(within); got != want {
			t.Errorf("Waits(%s) = %s, want %s", within, got, want)
		}
	}
}
