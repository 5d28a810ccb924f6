// Package fencing follows the calls of a peer's fence device: fence operations, status calls and power-ons. It records
// what they have shown, and carries out what package arbiter decides from that. It is pure, and cannot reach the node.
//
// A Target lasts as long as the daemon. An Operation lasts until package member cancels it, and its agent can outlive it.
package fencing

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// Outlet runs the fence agents. Each call that has an ID must be answered with Target.CallEnded.
type Outlet interface {
	Fence(node string, id uint64)
	ProbeFence(node string, id uint64)
	PowerOn(node string, id uint64)
	AbortFence(node string)
	Logf(level model.Level, format string, args ...any)
}

const (
	// agentLimit is how long a running agent counts after its result has become irrelevant. It can still cut the power,
	// but one that waits for an operator may never end.
	agentLimit = 2 * time.Minute
	// powerTimeout is how long the fence agents wait by default for a command to take effect.
	powerTimeout = 20 * time.Second
)

// call is one run of an agent.
type call struct {
	id    uint64 // It is 0 once the agent has ended.
	began time.Time
}

// Target is a peer as the object of this node's fence device.
type Target struct {
	Race
	BegunAt time.Time // The last command to fence the peer was given at this time.

	node string
	out  Outlet

	lastID                uint64
	fence, probe, powerOn call
	abortable             uint64    // This agent of an operation runs, and has not been told to end.
	inFlightUntil         time.Time // A command whose agent has ended without a result can take effect until this time.

	status arbiter.PowerStatus
	stage  arbiter.PowerStage
	deadAt time.Time
	wakeAt time.Time
	logged arbiter.Reason
}

// NewTarget returns the state of a peer whose device has not been called.
func NewTarget(node string, out Outlet) Target {
	return Target{node: node, out: out}
}

func (t *Target) newCall(now time.Time) call {
	t.lastID++
	return call{id: t.lastID, began: now}
}

// Runs reports whether the agent with this ID has not ended.
func (t *Target) Runs(id uint64) bool { return id == t.fence.id || id == t.probe.id }

// MayLosePower reports whether a command of this node can still cut the power of the peer.
func (t *Target) MayLosePower(now time.Time) bool {
	return t.fence.id != 0 && now.Sub(t.fence.began) < agentLimit || now.Before(t.inFlightUntil)
}

// Abortable reports whether there is an agent for Abort.
func (t *Target) Abortable() bool { return t.abortable != 0 }

// Abort ends the running agents early. op is nil if their operation has been cancelled.
func (t *Target) Abort(op *Operation) {
	if op != nil {
		op.aborted = true
	}
	t.abortable = 0
	t.out.AbortFence(t.node)
}

// Result is the end of an agent.
type Result struct {
	OK       bool
	Off      bool // A status call has found the peer off.
	TimedOut bool
}

// CallEnded takes the result of any agent, even if no operation needs it any more.
func (t *Target) CallEnded(now time.Time, id uint64, r Result) {
	aborted := t.abortable != id
	if !aborted {
		t.abortable = 0
	}
	if id == t.probe.id {
		t.statusEnded(now, r.OK, r.Off)
		return
	}
	t.status = arbiter.PowerStatus{Began: t.status.Began, Ended: now} // The command has made the last answer obsolete.
	switch id {
	case t.powerOn.id:
		t.powerOn.id = 0
		if r.OK {
			t.stage, t.status.Answered = arbiter.PoweredOn, true
		}
	case t.fence.id:
		t.fence.id = 0
		if r.OK {
			t.inFlightUntil = time.Time{}
		} else if aborted || r.TimedOut {
			t.inFlightUntil = now.Add(max(powerTimeout, 2*t.DeviceTime()))
		}
	}
}
