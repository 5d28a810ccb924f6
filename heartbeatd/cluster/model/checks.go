package model

import (
	"time"
)

// FailureView is the last failure of a group or of a monitored resource on a node, while it counts.
type FailureView struct {
	Time     time.Time `json:"time,omitzero"` // zero if another node could not start or stop a group; only it knows when and why
	Node     string    `json:"node"`
	Group    string    `json:"group"`
	Resource string    `json:"resource"` // its word in haresources; "": the reason names it
	Op       string    `json:"op"`       // start, stop, monitor
	Reason   string    `json:"reason"`
}

// CheckResult sums up the monitors of a running group. It is empty if the group does not run, or if its node runs a
// release that does not report the result.
type CheckResult string

// The results, from the best to the worst.
const (
	CheckNone     CheckResult = "none" // the group has no monitor
	CheckPassed   CheckResult = "passed"
	CheckPending  CheckResult = "pending"  // no check has passed since the start, or a service is recovering
	CheckUnknown  CheckResult = "unknown"  // a check cannot tell, or is not run
	CheckRetrying CheckResult = "retrying" // the last check failed, but not often enough to act
	CheckFailed   CheckResult = "failed"
)

// CheckView is a monitored resource on a node: those that run here, and those with remembered failures there.
type CheckView struct {
	Resource     string    `json:"resource"` // its word in haresources
	Group        string    `json:"group"`
	Node         string    `json:"node"`
	State        string    `json:"state"` // starting, recovering, good, doubt, restarting, leaving, failed, mute; moved: it was given up there; off
	FailCount    int       `json:"fail_count"`
	RestartsLeft int       `json:"restarts_left"`
	Restarts     int       `json:"restarts"` // how many there may be within the time that counts
	IntervalMS   int64     `json:"interval_ms"`
	LastMS       int64     `json:"last_ms"` // how long the last answer took; 0: not known
	Failed       time.Time `json:"failed,omitzero"`
	Reason       string    `json:"reason"` // of the last failure
}

// Failing reports whether the resource does not work, whatever is being done about that.
func (c CheckView) Failing() bool {
	return c.State == "failed" || c.State == "restarting" || c.State == "leaving"
}

// Obstacle says why a resource could not be started on this node.
type Obstacle struct {
	ResourceAt
	Reason string // with the remedy
}
