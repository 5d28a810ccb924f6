package cluster

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/member"
)

// This file is the gate in front of every start of a group. A policy decides which groups this node should run and calls
// startGate.start. When the job's turn comes, the gate decides whether each of them may start now, because much can have
// changed while the job was queued. The same rules answer "why is there no failover?" (startreason.go).
//
//	rule            blocks while                                  effect on a queued start
//	withdrawn       another machine has this node's name          it is dropped
//	shutdown        this daemon is stopping                       it is dropped
//	maintenance     this node is in maintenance mode              it is dropped
//	stopped         a live node has "stopped GROUP" (stopped.go)  it is deferred
//	joining         communication is not up                       it is deferred
//	placement       "prefer ... only" excludes this node          it is deferred
//	copy            the peer may have newer data, out of reach    it is deferred
//	quorum          no_quorum does not let this node act          the queue waits
//	peer            a peer may still run the group                it is deferred
//	resource        a peer has a resource in another line         the start ends before that resource
//
// wait_for_peer is a case of the rule "peer": it keeps a peer that was never heard from counting as down.
// A deferred start does not hold up the queue. It is made as soon as the gate opens, if the group is still this node's.

// startGate decides whether a group may start on this node.
type startGate struct {
	n         *Node
	groups    []gatedGroup // These are in the order of haresources.
	explainAt time.Time    // The reasons are not compared with the logged ones before this time.
}

// gatedGroup is what the gate remembers of one group.
type gatedGroup struct {
	deferred bool      // The policy has asked for a start that the gate has not let through yet.
	seen     blocker   // This is why the group ran nowhere when that was last checked.
	seenAt   time.Time // That has been the reason since this time.
	logged   blocker   // This reason has been logged.
}

// blocker is the reason why a group does not start. The zero value means that it may start.
type blocker struct {
	reason blockReason
	peer   *peer // This is the peer that may still run the group, for the reasons that are about a peer.
}

func (b blocker) blocks() bool { return b.reason != "" }

// blocker returns why group g must not start on this node now.
func (t *startGate) blocker(g int) blocker {
	if b := t.refusal(); b.blocks() {
		return b
	}
	b := t.groupBlocker(g)
	// Without quorum a lost peer is never fenced or taken for down, so the lack of quorum is the better explanation.
	if (!b.blocks() || b.reason == blockedByLostPeer) && !t.n.quorum.mayStart() {
		return blocker{reason: blockedByQuorum, peer: b.peer}
	}
	return b
}

// refusal returns why this node starts no group at all.
func (t *startGate) refusal() blocker {
	switch n := t.n; {
	case n.withdrawn != "":
		return blocker{reason: blockedByNameConflict}
	case n.shutdown.phase != running:
		return blocker{reason: blockedByShutdown}
	case n.handsOff():
		return blocker{reason: blockedByMaintenance}
	}
	return blocker{}
}

// refuses reports whether every start would be dropped. A policy asks this before it claims a group.
func (t *startGate) refuses() bool { return t.refusal().blocks() }

// groupBlocker applies the rules that defer the start of one group. If a live peer has one of its later resources, the
// group starts up to that resource.
func (t *startGate) groupBlocker(g int) blocker {
	if b := t.lineBlocker(g); b.blocks() || t.n.here[g].state.runs() {
		return b
	}
	if admitted, _, b := t.divide(g); len(admitted) == 0 || b.reason != blockedByOtherLine {
		return b
	}
	return blocker{}
}

// lineBlocker applies the rules for whole lines. A group that already runs here passes, because
// starting what is missing of it does not give it another owner.
func (t *startGate) lineBlocker(g int) blocker {
	n := t.n
	switch b := t.stoppedBlocker(g); {
	case b.blocks():
		return b
	case n.here[g].state == GroupRunning:
		return blocker{}
	case !n.commUp:
		return blocker{reason: blockedByJoining}
	case !n.policy.permits(g):
		return blocker{reason: blockedByPlacement}
	case n.copyObstacle(g) != "", n.cededMirror(g) != nil:
		return blocker{reason: blockedByCopy, peer: n.other()}
	case n.awaitsCopyReport(g):
		return blocker{reason: blockedByMissingReport, peer: n.other()}
	}
	for _, p := range n.others {
		awaited := len(n.peers) == 2 && n.cfg.PerGroup && n.peerWait.awaits(p) && n.allowed(p, g) // This applies after a reload too.
		if awaited || !p.runsNothing() && n.policy.mayRun(p, g) {
			return blocker{reason: t.peerReason(p, g), peer: p}
		}
	}
	return blocker{}
}

// peerReason names what keeps this node from knowing that p does not run group g.
func (t *startGate) peerReason(p *peer, g int) blockReason {
	switch state := p.State(); {
	case state.Dead() && t.n.peerWait.awaits(p):
		return blockedByWaitForPeer
	case p.isLeft():
		return blockedByUnmanagedPeer
	case p.Fence() != nil && p.Fence().Failed:
		return blockedByFailedFence
	case p.Fence() != nil && p.Fence().Spared:
		return blockedByConnectedDRBD
	case p.Fence() != nil:
		return blockedByFencing
	case state.Dead():
		return blockedByLostPeer
	case state == member.Stopping:
		return blockedByStoppingPeer
	case p.doubt.classes != HoldNone:
		return blockedByRestartedPeer
	case p.hasReported():
		return blockedByOwner
	}
	if _, noReports := t.n.policy.(*legacy); noReports && t.n.cfg.Groups[g].Home == p.name {
		return blockedByOwner
	}
	return blockedByMissingReport
}

// start queues the start of groups. Nothing else starts a group. done is called with the groups whose scripts have
// failed; those that the gate has dropped or deferred are not among them. taking says that this is a failover.
func (t *startGate) start(groups []int, taking bool, done func(failed []int)) *job {
	if t.refuses() {
		groups = nil // Otherwise the peers would be told that the groups are starting.
	}
	groups = slices.DeleteFunc(slices.Clone(groups), t.n.staysStopped) // resumeGroup makes up for these starts.
	j := t.n.queueJob(Acquire, groups, taking, done)
	j.admit = t.admit
	return j
}

// holdsBack reports whether the start j, which is first in the queue, must wait for quorum. It also waits if the peer has
// gone on alone and started one of its groups meanwhile, until that conflict is resolved.
func (t *startGate) holdsBack(j *job) bool {
	if len(j.groups) == 0 || t.n.shutdown.phase != running {
		return false
	}
	if !t.n.quorum.mayStart() || (j.waited && t.n.quorum.takenMeanwhile(j.groups)) {
		j.waited = true
		return true
	}
	return false
}

// admit returns the groups that may start now, and defers or drops the others.
func (t *startGate) admit(groups []int) (admitted []int) {
	if t.refuses() {
		return nil
	}
	for _, g := range groups {
		b := t.groupBlocker(g)
		t.groups[g].deferred = b.blocks()
		if b.blocks() {
			t.logReason(g, b)
		} else {
			_, t.n.here[g].absent, _ = t.divide(g)
			admitted = append(admitted, g)
		}
	}
	return admitted
}

// startDeferred queues the deferred starts that are now possible, and forgets those that are no longer wanted.
func (t *startGate) startDeferred() {
	var ready []int
	for _, g := range t.deferred() {
		switch w, _ := t.n.policy.whose(g); {
		case w == theirs || t.refuses(): // The end of maintenance mode starts what this node holds.
			t.groups[g].deferred = false
		case w == ours && !t.n.jobs.about(g) && !t.blocker(g).blocks() && !t.lingersElsewhere(g):
			t.groups[g].deferred = false
			ready = append(ready, g)
		}
	}
	if len(ready) > 0 {
		t.n.inBatches(ready, func(groups []int) { t.start(groups, false, func(failed []int) { t.n.policy.startedByHand(failed) }) })
	}
}

// lingersElsewhere reports whether a peer's scripts are still at work on group g, although it no longer claims the group.
func (t *startGate) lingersElsewhere(g int) bool {
	return slices.ContainsFunc(t.n.others, func(p *peer) bool { return p.stays() && t.n.stateThere(p, g).runs() })
}

// deferred lists the groups whose start is deferred.
func (t *startGate) deferred() (list []int) {
	for g := range t.groups {
		if t.groups[g].deferred {
			list = append(list, g)
		}
	}
	return list
}

// owesStart reports whether the start of a group that no peer claims is deferred.
func (t *startGate) owesStart() bool {
	return slices.ContainsFunc(t.deferred(), func(g int) bool {
		lasting := []blockReason{blockedByOwner, blockedByOtherLine, blockedByUnmanagedPeer, blockedByStoppedLine, blockedByParkedPeer}
		return !slices.Contains(lasting, t.groupBlocker(g).reason)
	})
}

// cancel forgets the deferred starts of groups that are to be stopped.
func (t *startGate) cancel(groups []int) {
	for _, g := range groups {
		t.groups[g].deferred = false
	}
}

// The rest of this file is each policy's knowledge of what a peer may run. The gate does not ask about a peer whose state
// shows that it runs nothing.

// unaccounted returns the classes that the peer may run although its reports do not list them.
func (c *classic) unaccounted() Class {
	if p := c.other; !p.alive() || !p.hasReported() || p.leaving() {
		return HoldAll
	}
	return c.doubtful()
}

func (c *classic) mayRun(p *peer, g int) bool {
	cl := c.classOf(g)
	// A peer whose daemon was stopped in maintenance mode keeps exactly what it ran then.
	return c.otherHas(cl) || (!p.isLeft() && c.unaccounted()&cl != 0)
}

func (k *many) permits(i int) bool { return k.n.allowed(k.n.self, i) }

func (k *many) mayRun(p *peer, i int) bool {
	asked := k.asked()
	switch {
	case k.has(p, i), k.keptBy(p, i, asked):
		return true
	case p.alive():
		// A peer that has granted the group, or has started since, does not start it without asking this node.
		granted := k.groups[i].held && !k.n.here[i].interrupted && !k.n.here[i].parked
		return !granted && !p.hasReported()
	}
	return k.blockedBy(p, i, asked) // A majority can rule out a dead peer that has not been fenced (resets.go).
}

// mayRun has no reports to go by. A live peer stops a group when its preferred node asks for it, and answers afterwards.
func (l *legacy) mayRun(p *peer, g int) bool {
	if p.isLeft() {
		return l.n.mayHaveReturned(p) || l.n.runsThere(p, g)
	}
	_, unanswered := l.asking[g]
	return !p.alive() || unanswered || l.n.cfg.Groups[g].Home != l.n.cfg.Node
}
