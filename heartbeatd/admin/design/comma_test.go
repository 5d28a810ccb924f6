package design

import (
	"testing"
	"time"
)

func TestADecimalCommaDoesNotGiveTheDefault(t *testing.T) {
	if got := (Values{Directive("deadtime"): "8,5"}).time("deadtime"); got != 8500*time.Millisecond {
		t.Errorf("deadtime 8,5 is read as %s", got)
	}
}
