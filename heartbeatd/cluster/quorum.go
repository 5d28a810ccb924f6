package cluster

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/internal/arbiter"
	"example.org/classicha.git/heartbeatd/message"
	"example.org/classicha.git/heartbeatd/quorum"
)

// This file collects the evidence about quorum (no_quorum of haext.cf) for package arbiter.

// quorumEvidence derives who hears whom, and by when a lost peer has stopped. It has no state and decides nothing.
type quorumEvidence struct{ n *Node }

func (e *quorumEvidence) evidence() arbiter.Quorum {
	q := arbiter.Quorum{Enforced: e.n.votes(), Witness: e.n.partner() != nil, State: e.n.witness.State()}
	switch {
	case q.Witness, !e.n.quorate():
	case e.majorityIsAsked():
		q.Majority = arbiter.MajorityAlive
	case e.majorityStays():
		q.Majority = arbiter.MajorityWithDead
	case e.majority():
		q.Majority = arbiter.MajorityWithLeft
	}
	return q
}

func (e *quorumEvidence) loss(p *peer) arbiter.Loss {
	return arbiter.Loss{
		Quorum: e.evidence(), Now: e.n.now, StoppedBy: e.stoppedBy(p), Left: p.shutDown(), Joined: p.vote.joined, FenceDevice: e.n.cfg.Fencing,
	}
}

// without is what this node may do without p, for a DRBD Primary that has lost it.
func (e *quorumEvidence) without(p *peer) quorum.Right {
	l := e.loss(p)
	if e.n.mutated(goOnUnasked) && l.Enforced && !l.MayContinue() {
		return quorum.GoesOn
	}
	return l.Right(l.Enforced && e.heardSince())
}

// heardSince: enough others have heard this node since the last death. One that is cut off from all others still counts them
// when it calls the first one dead.
func (e *quorumEvidence) heardSince() bool {
	at := e.confirmedBy(func(p *peer) bool { return !p.declaredDead() || p.shutDown() }) // not by the last packet of one that was reset
	for _, p := range e.n.peers {
		if !p.shutDown() && !at.After(p.vote.deadAt) {
			return false
		}
	}
	return true
}

// nextStep is when the failover from the lost node p can go on: this node may request the vote, or p has had the time to
// stop. Zero means that it waits for no such time.
func (e *quorumEvidence) nextStep(p *peer) time.Time {
	var t earliest
	if !p.vote.failover.Waits() || !e.n.votes() {
		return t.at
	}
	if at := e.stoppedBy(p); at.After(e.n.now) {
		t.add(at)
	}
	if e.n.witness.State().MayAsk() && e.n.witness.NextRequest().After(e.n.now) {
		t.add(e.n.witness.NextRequest())
	}
	return t.at
}

// goodbye handles the graceful stop of p. With a witness, this node first becomes alone.
func (e *quorumEvidence) goodbye(p *peer, m *message.Message) {
	n := e.n
	if n.partner() != p || !n.votes() {
		n.takeOverReleased(p)
		return
	}
	e.readVote(p, m.Get(fieldQuorum))
	p.vote.off, p.vote.failover = arbiter.MayRun, arbiter.AwaitQuorum
	if p.vote.mind.Word == quorum.Out {
		p.vote.off = arbiter.KnownOff
	}
}

func (n *Node) quorumTimers() {
	n.quorum.newQuorumTimers()
	if !n.quorate() {
		return
	}
	n.quorum.rememberPromises()
	for _, p := range n.peers { // to the very end: a DRBD Primary may still ask
		switch {
		case !p.declaredDead():
			p.vote.deadAt = time.Time{}
		case p.vote.deadAt.IsZero():
			p.vote.deadAt = n.now
			p.vote.overlap.forced, p.vote.overlap.keptWhenLost = false, p.inMaintenance()
		}
	}
	if n.shutdown.phase == lingering {
		return
	}
	n.witnessTimers()
	for _, p := range n.others {
		if p.vote.failover.Waits() && n.shutdown.phase == running {
			n.reconsiderFailover(p)
		}
	}
	n.shutdown.haltTimers()
}

// mayStart reports whether no_quorum lets a job start groups now.
func (e *quorumEvidence) mayStart() bool {
	n := e.n
	s := arbiter.Start{Quorum: e.evidence()}
	if p := n.partner(); p != nil && p.together() {
		s.InContact, s.First, s.Peer = true, n.self.index == 0, p.vote.mind
		s.Overdue = n.cfg.Quorum.Policy == quorum.Stop && n.now.After(n.shutdown.stopBegin()) && !n.mutated(startUnheard)
	}
	return s.Allowed()
}

// takenMeanwhile: one of the groups runs on the partner, which may have gone on alone while their start waited here. It is
// settled who keeps it, and that waits for its stop.
func (e *quorumEvidence) takenMeanwhile(groups []int) bool {
	n := e.n
	p := n.partner()
	return p != nil && !n.mutated(startWhatWaited) && slices.ContainsFunc(groups, func(g int) bool {
		state := n.groupAt(p, g)
		return state.runs() && state != GroupStuck
	})
}

// needsVoteAgainst reports whether a witness decides between this node and p, and this node has not won that vote yet.
func (e *quorumEvidence) needsVoteAgainst(p *peer) bool {
	return e.n.partner() == p && !e.n.witness.State().Takes()
}
