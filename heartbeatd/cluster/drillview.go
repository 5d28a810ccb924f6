package cluster

import (
	"fmt"
	"time"
)

// DrillView is the last standby drill of a group on this node. The core knows nothing of drills.
type DrillView struct {
	Group  string    `json:"group"` // its key
	Home   string    `json:"home"`
	Result string    `json:"result"` // passed, incomplete, failed or none
	Reason string    `json:"reason,omitempty"`
	Ended  time.Time `json:"ended,omitzero"`
	TookMS int64     `json:"took_ms,omitempty"`
	Next   time.Time `json:"next,omitzero"`   // when a scheduled drill is due
	Auto   bool      `json:"auto,omitempty"`  // A drill also follows each change.
	Tested time.Time `json:"tested,omitzero"` // It is Ended if the drill has passed and still describes this standby.
}

// KindDrillFailed is the kind of the problem of a standby whose drill has failed.
const KindDrillFailed = "drill_failed"

// DrillOf returns this node's entry for a group, or the zero value.
func (v *View) DrillOf(g GroupView) DrillView {
	for _, d := range v.Drills {
		if d.Group == g.Key && d.Home == g.Home {
			return d
		}
	}
	return DrillView{}
}

// FailedDrill returns the text of a node's failed drill of a group, or "". No failover depends on it.
func (v *View) FailedDrill(g GroupView, node string) string {
	for _, t := range v.Troubles {
		if t.Kind == KindDrillFailed && t.Subject == g.Key && t.Node == node {
			return t.Text
		}
	}
	return ""
}

// FenceDrill says when hb drill --fence has last fenced a node with the present devices.
type FenceDrill struct {
	Node   string    `json:"node"`
	Proved time.Time `json:"proved,omitzero"`
}

// Text returns that as a sentence.
func (d FenceDrill) Text(now time.Time) string {
	if d.Proved.IsZero() {
		return "Fencing of " + d.Node + " has not been proved by hb drill --fence."
	}
	return "Fencing of " + d.Node + " was last proved " + ago(now.Sub(d.Proved)) + " (" + d.Proved.Format(time.DateOnly) + ")."
}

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
