package cluster

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/internal/arbiter"
	"example.org/classicha.git/heartbeatd/message"
	"example.org/classicha.git/heartbeatd/quorum"
)

// This file collects the evidence about quorum (no_quorum of haext.cf) for package arbiter.

func (b *baton) evidence() arbiter.Quorum {
	q := arbiter.Quorum{Enforced: b.n.votes(), Witness: b.n.partner() != nil, State: b.mind}
	switch {
	case q.Witness, !b.n.quorate():
	case b.majorityIsAsked():
		q.Majority = arbiter.MajorityAlive
	case b.majorityStays():
		q.Majority = arbiter.MajorityWithDead
	case b.majority():
		q.Majority = arbiter.MajorityWithLeft
	}
	return q
}

func (b *baton) loss(p *peer) arbiter.Loss {
	return arbiter.Loss{
		Quorum: b.evidence(), Now: b.n.now, StoppedBy: b.stoppedBy(p), Left: p.shutDown(), Joined: p.vote.joined, FenceDevice: b.n.cfg.Fencing,
	}
}

// without is what this node may do without p, for a DRBD Primary that has lost it.
func (b *baton) without(p *peer) quorum.Right {
	l := b.loss(p)
	if b.n.mutated(goOnUnasked) && l.Enforced && !l.MayContinue() {
		return quorum.GoesOn
	}
	return l.Right(l.Enforced && b.heardSince())
}

// heardSince: enough others have heard this node since the last death. One that is cut off from all others still counts them
// when it calls the first one dead.
func (b *baton) heardSince() bool {
	at := b.confirmedBy(func(p *peer) bool { return !p.declaredDead() || p.shutDown() }) // not by the last packet of one that was reset
	for _, p := range b.n.peers {
		if !p.shutDown() && !at.After(p.vote.deadAt) {
			return false
		}
	}
	return true
}

// nextStep is when the failover from the lost node p can go on: this node may request the vote, or p has had the time to
// stop. Zero means that it waits for no such time.
func (b *baton) nextStep(p *peer) time.Time {
	if !p.vote.waits || !b.n.votes() {
		return time.Time{}
	}
	var t earliest
	if at := b.stoppedBy(p); at.After(b.n.now) {
		t.add(at)
	}
	if b.mind.MayAsk() && b.askAt.After(b.n.now) {
		t.add(b.askAt)
	}
	return t.at
}

// goodbye: p has stopped everything. Of two nodes the word comes first.
func (b *baton) goodbye(p *peer, m *message.Message) {
	n := b.n
	if n.partner() != p || !n.votes() {
		n.policy.left(p)
		return
	}
	b.readVote(p, m.Get(fieldQuorum))
	p.vote.off, p.vote.waits = p.vote.mind.Word == quorum.Out, true
}

func (n *Node) quorumTimers() {
	n.baton.newQuorumTimers()
	if !n.quorate() {
		return
	}
	n.baton.rememberPromises()
	for _, p := range n.peers { // to the very end: a DRBD Primary may still ask
		switch {
		case !p.declaredDead():
			p.vote.deadAt = time.Time{}
		case p.vote.deadAt.IsZero():
			p.vote.deadAt = n.now
		}
	}
	if n.shutdown.phase == lingering {
		return
	}
	n.baton.timers()
	if n.shutdown.goodbye {
		left := n.baton.mind.Left()
		n.baton.disk.wanted = &left
	}
	n.baton.syncQuorumDisk()
	for _, p := range n.others {
		v, lost := &p.vote, p.declaredDead()
		switch {
		case !v.waits || n.shutdown.phase != running:
		case p.shutDown() && n.baton.evidence().MayTakeOver():
			v.waits = false
			n.policy.left(p)
		case !lost && !p.shutDown():
			v.waits = false
		case !lost:
		case n.baton.loss(p).Inherits(), n.baton.loss(p).CanFence() && !n.fencePending(p) && !v.off, !n.votes():
			v.waits = false
			n.recover(p)
			v.waits = v.waits || n.fencePending(p)
		}
	}
	n.shutdown.haltTimers()
}

// mayStart reports whether no_quorum lets a job start groups now.
func (b *baton) mayStart() bool {
	n := b.n
	s := arbiter.Start{Quorum: b.evidence()}
	if p := n.partner(); p != nil && p.together() {
		s.InContact, s.First, s.Peer = true, n.self.index == 0, p.vote.mind
		s.Overdue = n.cfg.Quorum.Policy == quorum.Stop && n.now.After(n.shutdown.stopBegin()) && !n.mutated(startUnheard)
	}
	return s.Allowed()
}

// takenMeanwhile: one of the groups runs on the partner, which may have gone on alone while their start waited here. It is
// settled who keeps it, and that waits for its stop.
func (b *baton) takenMeanwhile(groups []int) bool {
	n := b.n
	p := n.partner()
	return p != nil && !n.mutated(startWhatWaited) && slices.ContainsFunc(groups, func(g int) bool {
		state := n.groupAt(p, g)
		return state.runs() && state != GroupStuck
	})
}

// needsVoteAgainst reports whether a witness decides between this node and p, and this node has not won that vote yet.
func (b *baton) needsVoteAgainst(p *peer) bool { return b.n.partner() == p && !b.mind.Takes() }
