package cluster

import (
	"fmt"
	"time"
)

// WatchdogResult is the outcome of hb drill --watchdog.
type WatchdogResult string

// These are the outcomes.
const (
	WatchdogUntested WatchdogResult = "none"
	WatchdogUnfed    WatchdogResult = "unfinished" // The drill has begun.
	WatchdogPassed   WatchdogResult = "passed"
	WatchdogLate     WatchdogResult = "late"
	WatchdogNoReset  WatchdogResult = "no_reset"
)

// WatchdogDrill is the last drill of a node's watchdog. The core knows nothing of drills.
type WatchdogDrill struct {
	Node     string         `json:"node"`
	Result   WatchdogResult `json:"result"`
	Ended    time.Time      `json:"ended,omitzero"`
	Device   string         `json:"device,omitempty"`
	Driver   string         `json:"driver,omitempty"`
	Backstop bool           `json:"backstop,omitempty"` // softdog is fed too.

	// These times count from the last feed.
	TimeoutMS  int64 `json:"timeout_ms,omitempty"`
	DelayMS    int64 `json:"delay_ms,omitempty"`    // The reset had happened by then.
	TakeoverMS int64 `json:"takeover_ms,omitempty"` // It is 0 if the peer does not rely on the reset.
}

// Limit returns how long the drill leaves the device unfed. Some devices need twice their timeout.
func (d WatchdogDrill) Limit() time.Duration {
	return (time.Duration(max(2*d.TimeoutMS, d.TakeoverMS))*time.Millisecond + 5*time.Second).Round(time.Second)
}

// Failed reports whether the device has fired late or not at all.
func (d WatchdogDrill) Failed() bool { return d.Result == WatchdogLate || d.Result == WatchdogNoReset }

// Expected says which delay the cluster counts on.
func (d WatchdogDrill) Expected() string {
	text := fmt.Sprintf("its timeout is %d s", d.TimeoutMS/1000)
	if d.TakeoverMS > 0 {
		text += fmt.Sprintf(", and the peer takes over after %.1f s", float64(d.TakeoverMS)/1000)
	}
	if d.Backstop {
		text += "; softdog is its backstop"
	}
	return text
}

// Finding says what a finished drill has shown.
func (d WatchdogDrill) Finding() string {
	what := fmt.Sprintf("reset it within %.1f s", float64(d.DelayMS)/1000)
	switch d.Result {
	case WatchdogLate:
		what = fmt.Sprintf("reset it too late, after up to %.1f s", float64(d.DelayMS)/1000)
	case WatchdogNoReset:
		what = fmt.Sprintf("did not reset it in %.0f s", d.Limit().Seconds())
	default:
	}
	return fmt.Sprintf("the watchdog of %s %s; %s", d.Node, what, d.Expected())
}

// Text returns the record as a sentence.
func (d WatchdogDrill) Text() string {
	switch day := d.Ended.Format(time.DateOnly); d.Result {
	case WatchdogUntested:
		return "The watchdog of " + d.Node + " has not been tested by hb drill --watchdog."
	case WatchdogUnfed:
		return "The watchdog drill of " + d.Node + " from " + day + " has no result."
	default:
		return "On " + day + ", " + d.Finding() + "."
	}
}
