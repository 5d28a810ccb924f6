package groups

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/plan"
)

// set changes the state. why is the reason that the group does not run, or "".
func (g *Group) set(s model.GroupState, why string) { g.State, g.Reason = s, why }

// These methods take over a group from the previous incarnation.

func (g *Group) RecallRunning(absent []plan.Absent) {
	g.State, g.Reason, g.Absent = model.GroupRunning, "", absent
}
func (g *Group) RecallFailedStop(f Failure) {
	g.State, g.Reason, g.Failed = model.GroupStuck, f.Reason, f
}
func (g *Group) RecallInterrupted() { g.State, g.Reason, g.Interrupted = model.GroupStarting, "", true }

// Begin makes a job run. Its groups keep the reason of an earlier failure until it ends.
func (tb *Table) Begin(j *Job) {
	tb.Jobs.Begin(j)
	for _, g := range j.Groups {
		h := &tb.Here[g]
		h.Parked = false
		if j.Kind == model.Release {
			if !h.State.Runs() && !tb.cfg.Mutated(mutation.StopCounts) {
				j.Empty = append(j.Empty, g)
			}
			h.State = model.GroupStopping
		} else if h.State != model.GroupRunning {
			h.State = model.GroupStarting
		}
	}
}

// End removes a job whose scripts have ended. JobEnded and Failed then give its groups their states.
func (tb *Table) End(j *Job, exit int) {
	tb.Jobs.End(j)
	tb.Jobs.Exit = exit
}

// JobEnded gives a group the state that a successful start, stop or edit leaves.
func (g *Group) JobEnded(kind model.JobKind) {
	g.set(model.GroupRunning, "")
	if kind == model.Release {
		g.State = model.GroupStopped
	}
	g.Interrupted = g.Interrupted && kind == model.Adapt
}

// Failed follows JobEnded for a group whose script has failed. It reports whether this is a failed start that counts
// against this node; a promotion that a halt has cancelled does not. After a failed edit, what ran before goes on.
func (tb *Table) Failed(g int, kind model.JobKind, reason string) (counts bool) {
	h := &tb.Here[g]
	h.Failed = Failure{At: tb.clock.Now, Reason: reason}
	switch kind {
	case model.Release:
		h.StopFailed(reason)
	case model.Adapt:
		h.set(model.GroupRunning, reason)
	default:
		h.set(model.GroupFailed, reason)
		counts = !tb.life.Halting
	}
	if counts {
		h.Retry.Failed(tb.clock.Now)
	}
	return counts
}

func (g *Group) StopFailed(reason string)          { g.set(model.GroupStuck, reason) }
func (g *Group) ClearFailedStart()                 { g.set(model.GroupStopped, "") }
func (g *Group) AllowRequestedStart()              { g.State = model.GroupStopped }
func (g *Group) NotePrecondition(p Precondition)   { g.Precondition = p }
func (g *Group) AdmitStart(withheld []plan.Absent) { g.Deferred, g.Absent = false, withheld }
func (g *Group) Defer()                            { g.Deferred = true }
func (g *Group) Unpark()                           { g.Parked = false }

// Park leaves the group to the operator. The stopped line then explains the state better than an earlier manual stop.
func (g *Group) Park() {
	g.Parked = true
	if g.Reason == StoppedOnRequest {
		g.set(model.GroupStopped, "")
	}
}

// DeferUnlessStopFollows defers a queued start whose turn has come. It would otherwise overtake a stop that was requested later.
func (tb *Table) DeferUnlessStopFollows(g int) {
	if !slices.Contains(tb.Jobs.Releases(), g) {
		tb.Here[g].Defer()
	}
}

// CancelDeferred forgets the deferred starts of groups.
func (tb *Table) CancelDeferred(groups ...int) {
	for _, g := range groups {
		tb.Here[g].Deferred = false
	}
}

// StoppedByHand records that the operator has stopped these groups, which this node still owns.
func (tb *Table) StoppedByHand(groups []int) {
	for _, g := range groups {
		tb.Here[g].set(model.GroupStopped, StoppedOnRequest)
		tb.Here[g].Interrupted = false
	}
}

// RepeatFailed starts group g as soon as the gate opens, if its last start has failed.
func (tb *Table) RepeatFailed(g int) {
	if tb.Here[g].State == model.GroupFailed {
		tb.Here[g].Defer()
	}
}

func (b *Backoff) Reset()                                           { *b = Backoff{} }
func (e *Evacuation) ReasonChanged(now time.Time, r arbiter.Reason) { e.Reason, e.Since = r, now }
func (e *Evacuation) Recalled(now time.Time)                        { e.RecalledAt = now }
