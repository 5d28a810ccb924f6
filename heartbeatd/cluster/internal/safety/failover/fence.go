package failover

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/fencing"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

func (f *Controller) NextFenceStep() time.Time {
	var t model.Earliest
	for _, p := range f.roster.Others {
		if op := p.Fence(); op.Waits() {
			t.Add(op.RetryAt)
		}
		t.Add(p.Fencing.Next())
	}
	return t.At
}

// Fence requests a fence operation against p, or takes the next step of the pending one.
func (f *Controller) Fence(p *roster.Peer) {
	op := p.RequestFence(f.clock.Now)
	if op.Running && op.Generation == p.Generation() {
		return
	}
	d := f.decide(p)
	p.Fencing.Advance(f.clock.Now, op, d, p.Generation())
	if d.Verdict == arbiter.CancelFence {
		p.Apply(member.FenceEnded)
	}
}

// AgentEnded handles the result of a fence agent. word is the result as the "stonith" message spells it.
func (f *Controller) AgentEnded(node string, id uint64, result fencing.Result, word string) {
	p := f.roster.OtherNode(node)
	if p == nil {
		return
	}
	p.Fencing.CallEnded(f.clock.Now, id, result)
	f.out.ResumeStop() // This comes first, so that no failover begins on a node that is about to stop.
	op := p.Fence()
	if !op.AgentRuns() || (op.ID != id && !f.cfg.Mutated(mutation.BelieveAnyFence)) {
		return
	}
	outcome := op.AgentEnded(f.clock.Now, result.OK)
	if outcome != fencing.Undecided {
		f.out.Send(message.New("t", "stonith", "node", p.Name, "result", word, model.FieldHeartbeatd+"_gen", model.Hex(op.Generation)))
	}
	switch outcome {
	case fencing.Undecided, fencing.DefenceFailed:
	case fencing.GivenUp:
		f.log.Warnf("STONITH of %s failed: fencing is not retried, because the node holds no groups", p.Name)
		p.Apply(member.FenceEnded)
	case fencing.FailedFirst, fencing.FailedAgain:
		f.alertResult(p, outcome == fencing.FailedAgain, word)
		f.log.Errorf("STONITH of %s failed.  Retrying...", p.Name)
	case fencing.Confirmed:
		f.alertResult(p, op.Failed, word)
		f.fenced(p, op.Generation)
	}
}

// fenced starts the failover after the given incarnation of p is known to have ended.
func (f *Controller) fenced(p *roster.Peer, generation uint64) {
	p.Apply(member.FenceEnded)
	if f.life.Stopping() {
		f.log.Infof("Resource takeover cancelled - shutdown in progress.")
		return
	}
	if !p.DeclaredDead() {
		if p.Generation() != generation {
			// The peer is back in a new incarnation, whose startup settles who owns each group.
			f.policy.WasFenced(p, generation)
			return
		}
		// Its last packets were sent before it was fenced.
		f.out.MarkDead(p)
	}
	if p.Generation() != generation {
		f.Fence(p) // Another node has reported a later incarnation.
		return
	}
	again := p.FencedHere() && p.RunsNothing()
	p.NoteFenced(f.clock.Now)
	for _, m := range f.storage.Tracked() {
		m.Fenced(f.clock.Now)
	}
	f.out.Fenced(p.Name)
	if again {
		return // A failed start requested this fencing. Retrying that start would fence the booting peer forever.
	}
	if f.life.InMaintenance() && (!f.votes.Enforced() || !f.votes.NeedsVoteAgainst(p)) {
		return // The end of maintenance mode decides about the failover.
	}
	f.PeerFenced(p)
}

// FenceForMirror fences a dead node for the sake of a mirror, whether or not it holds groups.
func (f *Controller) FenceForMirror(p *roster.Peer) {
	if p == nil || !p.Failed() || p.Unmanaged() || p.FencePending() || !f.FenceEvidence(p).ProtectsMirror() {
		return
	}
	if f.roster.JustFenced(p) {
		f.out.Fenced(p.Name)
		return
	}
	f.log.Infof("fencing node %s although it holds no groups: its copy of a mirrored disk must not be used", p.Name)
	f.Fence(p)
}

// CanFence reports whether this node has a fence device and is managing resources at the moment.
func (f *Controller) CanFence() bool {
	active := f.life.Joined && !f.life.Stopping() && !f.life.InMaintenance()
	return active && f.cfg.Fencing && !f.cfg.NoResources
}

func (f *Controller) FenceTimers() {
	for _, p := range f.roster.Others {
		if p.Fencing.Abortable() && f.FenceEvidence(p).Aborts() {
			p.Fencing.Abort(p.Fence())
		}
		if f.life.InMaintenance() && !p.FencedHere() { // The start of maintenance mode may have cancelled what dopd has requested.
			f.FenceForMirror(p)
		}
		if op := p.Fence(); op.Waits() && f.clock.Due(op.RetryAt) {
			f.Fence(p)
		}
		f.watchPower(p)
	}
}

// CancelAllFences abandons every pending fence operation.
func (f *Controller) CancelAllFences() {
	for _, p := range f.roster.Others {
		p.Apply(member.FenceEnded)
	}
}

// alertResult sends an alert for a successful fencing, and for the first failure. Failed retries send none.
func (f *Controller) alertResult(p *roster.Peer, failedBefore bool, result string) {
	switch {
	case result == "OK":
		f.out.AlertFenced(p.Name, p.Name+" was fenced (STONITH)")
	case !failedBefore:
		f.out.AlertNotFenced(p.Name, p.Name+" could not be fenced (STONITH): the failover of its groups is blocked, and fencing is being retried")
	}
}

func (f *Controller) AwaitsPowerOff(node int) bool {
	p := f.roster.Nodes[node]
	if !p.Failed() {
		return false
	}
	if p.Fence().AgentRuns() {
		return true
	}
	fencedByOthers := len(f.roster.Nodes) > 2 && f.CanFence() && p.Unfenced() && !p.FencePending()
	return fencedByOthers || (f.votes.Enforced() && f.clock.Now.Before(f.votes.StoppedBy(p)))
}

// InFlight is how long packets that a node sent before it was fenced may still arrive.
const InFlight = time.Second

// AcceptsAfterFence reports whether a status of p counts. That of a fenced incarnation does not while it may be delayed or
// replayed. If statuses keep arriving, the fence device has falsely reported success: groups that were taken over meanwhile have
// run on both nodes, and starts that have not begun are cancelled.
func (f *Controller) AcceptsAfterFence(p *roster.Peer) bool {
	if !p.FencedHere() || f.cfg.Mutated(mutation.BelieveDevices) {
		return true
	}
	p.HeardAfterFence(f.clock.Now)
	// Delayed or replayed heartbeats arrive in one burst, whereas a running node goes on sending.
	if f.clock.Now.Sub(p.Fencing.FencedAt) < InFlight || f.clock.Now.Sub(p.Fencing.HeardAt) < f.cfg.Keepalive/2 || !p.Proved() {
		return false
	}
	f.log.Critf("the fence device reported that node %s was fenced, but the node is still running: the device is unreliable and is tried last from now on", p.Name)
	f.out.DistrustDevice(p.Name)
	f.out.AlertNotFenced(p.Name, p.Name+" is still running although the fence device reported success: check the device")
	f.policy.SurvivedFence(p)
	return true
}

// RetrySpared resumes a fencing that has waited only for DRBD to lose its peer.
func (f *Controller) RetrySpared() {
	for _, p := range f.roster.Others {
		if s := p.Fence(); s.Waits() && s.Spared && !f.storage.PeerConnected() {
			s.RetryNow(f.clock.Now)
		}
	}
}
