package fencing

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// Operation is a fence operation against a peer, from the decision to fence until its success or its cancellation.
// It can take several runs of the fence agent.
type Operation struct {
	Since time.Time // This is when the operation was requested.

	Running    bool      // An agent runs, and its result counts. Otherwise the operation waits for RetryAt.
	ID         uint64    // This identifies the last run of an agent. A slow agent may answer for an earlier death.
	Generation uint64    // That run was started against this incarnation of the peer.
	RetryAt    time.Time // The next step is decided at this time.

	Reached time.Time // The device answered a status call at this time, and no run has failed since.
	Reason  string    // This is why the operation waits, if that is unusual. It has been logged.

	Failed bool // A run has failed, and the operator has been notified.
	Spared bool // The agent is not run because the peer's drbdd is still connected. That has been logged.
	// TriesLeft limits the runs of an operation that only protects this node from being fenced. It is 0 if a failover
	// depends on the operation, which is then retried without limit.
	TriesLeft int

	probing bool // The last run only asks the device for its status.
	aborted bool // The last run was told to end.
}

// DefenceTries is the first value of TriesLeft. A peer whose BMC has no power cannot be fenced, and does no harm.
const DefenceTries = 3

func (op *Operation) OnlyDefends()               { op.TriesLeft = DefenceTries }
func (op *Operation) RetryNow(now time.Time)     { op.RetryAt = now }
func (op *Operation) Retarget(generation uint64) { op.Generation = generation }

// AgentRuns reports whether an operation is pending and its agent runs. op may be nil.
func (op *Operation) AgentRuns() bool { return op != nil && op.Running }

// Waits reports whether an operation is pending and waits for the next run of its agent. op may be nil.
func (op *Operation) Waits() bool { return op != nil && !op.Running }

// Describe returns the sentence about the operation for the status.
func (op *Operation) Describe(node string) string {
	switch {
	case op.Reason != "":
		return op.Reason
	case op.TriesLeft > 0:
		return "node " + node + " is being fenced (STONITH)"
	case op.Failed:
		return "node " + node + " cannot be fenced (STONITH), so the failover waits"
	}
	return "node " + node + " is being fenced (STONITH): the failover waits for the result"
}

// Advance takes the step that the arbiter has decided, against the given incarnation of the peer.
func (t *Target) Advance(now time.Time, op *Operation, d arbiter.Decision[arbiter.FenceVerdict], generation uint64) {
	t.explain(op, d)
	switch d.Verdict {
	case arbiter.ProbeDevice:
		op.ID = t.askStatus(now)
	case arbiter.FenceNow:
		t.fence = t.newCall(now)
		op.ID = t.fence.id
		t.out.Fence(t.node, op.ID)
	default:
		op.Running, op.RetryAt = false, d.Until
		return
	}
	op.Running, op.Generation, op.probing, op.aborted = true, generation, d.Verdict == arbiter.ProbeDevice, false
	t.abortable, t.BegunAt = op.ID, t.fence.began
}

// explain logs the reason of a decision if it is new.
func (t *Target) explain(op *Operation, d arbiter.Decision[arbiter.FenceVerdict]) {
	level := model.Info
	switch d.Verdict {
	case arbiter.FenceLater:
		if op.Spared {
			return
		}
		level = model.Warn
	case arbiter.SpareConnected, arbiter.SpareFutile:
		level = model.Crit
	default:
	}
	why := d.Reason.About(t.node)
	if why != op.Reason && why != "" {
		t.out.Logf(level, "%s", why)
	}
	op.Reason, op.Spared = why, d.Verdict == arbiter.SpareConnected
}

// Outcome is what the end of an agent means for its operation.
type Outcome uint8

// These are the outcomes.
const (
	Undecided     Outcome = iota // The device has answered a status call, or the agent was aborted.
	Confirmed                    // The peer is fenced.
	FailedFirst                  // The agent will be run again.
	FailedAgain                  // The same, and the operator has been notified.
	DefenceFailed                // The same, and nothing waits for it.
	GivenUp                      // The last of DefenceTries has failed.
)

// AgentEnded takes the result of the running agent.
func (op *Operation) AgentEnded(now time.Time, ok bool) Outcome {
	op.Running, op.Reached, op.RetryAt = false, time.Time{}, now
	switch {
	case ok && op.probing:
		op.Reached = now
		return Undecided
	case ok:
		return Confirmed
	case op.aborted:
		return Undecided
	}
	op.RetryAt = now.Add(arbiter.FenceRetry)
	switch {
	case op.TriesLeft == 1:
		return GivenUp
	case op.TriesLeft > 1:
		op.TriesLeft--
		return DefenceFailed
	case op.Failed:
		return FailedAgain
	}
	op.Failed = true
	return FailedFirst
}
