package fencing

import (
	"cmp"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// This file follows the power state of the peer.

// askStatus returns the ID of a running status call, and starts one if there is none: many devices allow only one login.
func (t *Target) askStatus(now time.Time) uint64 {
	if t.probe.id == 0 {
		t.probe = t.newCall(now)
		t.out.ProbeFence(t.node, t.probe.id)
	}
	return t.probe.id
}

func (t *Target) statusEnded(now time.Time, ok, off bool) {
	last := t.status
	t.probe.id, t.status = 0, arbiter.PowerStatus{Began: t.probe.began, Ended: now, Answered: ok, Off: ok && off}
	if ok && !off {
		t.status.OnSince = cmp.Or(last.OnSince, now)
	}
}

// Status returns the last status call, unless the peer has been heard since that call began.
func (t *Target) Status(heardAt time.Time) arbiter.PowerStatus {
	if t.status.Began.After(heardAt) {
		return t.status
	}
	return arbiter.PowerStatus{Ended: t.status.Ended}
}

// Booting reports whether this node has powered the dead peer on, and the device still says that it has power.
func (t *Target) Booting() bool {
	return t.powerOn.id != 0 || t.stage == arbiter.PoweredOn && t.status.Answered && !t.status.Off
}

// Observe takes what the heartbeats say about the peer. It must precede each WatchPower.
func (t *Target) Observe(now, heardAt time.Time, dead bool) {
	t.status, t.wakeAt = t.Status(heardAt), time.Time{}
	if !dead {
		t.deadAt, t.stage, t.logged = time.Time{}, arbiter.PowerUntouched, ""
	} else if t.deadAt.IsZero() {
		t.deadAt = now
	}
}

// WatchPower completes the evidence and makes the call that is due.
func (t *Target) WatchPower(e arbiter.Power) {
	if t.fence.id != 0 || t.probe.id != 0 || t.powerOn.id != 0 {
		return
	}
	e.Stage, e.Status, e.DeadAt = t.stage, t.status, t.deadAt
	d := e.Decide()
	if d.Reason != "" && d.Reason != t.logged {
		t.logged = d.Reason
		t.out.Logf(model.Warn, "%s", d.Reason.About(t.node))
	}
	switch d.Verdict {
	case arbiter.LeavePower:
		t.wakeAt = d.Until
	case arbiter.AskPower:
		t.askStatus(e.Now)
	case arbiter.PowerPeerOn:
		t.powerOn = t.newCall(e.Now)
		t.status.Off = false
		t.out.PowerOn(t.node, t.powerOn.id)
	}
}

// Next returns when WatchPower is due; zero means never.
func (t *Target) Next() time.Time { return t.wakeAt }
