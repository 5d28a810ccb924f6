package cluster

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/message"
	"example.org/classicha.git/heartbeatd/quorum"
)

// This file is the one place that says whether this node may act without others (no_quorum of haext.cf): go on, reset
// a lost node, take over from it.

// mayShoot: this node is the one that resets a lost node, if anybody does.
func (b *baton) mayShoot(p *peer) bool {
	if !b.n.votes() || b.mayTake() {
		return true
	}
	// Without a witness the devices decide. Who boots, and did not take part with the other one, does not shoot back.
	return b.n.partner() == p && b.mind.Keeps() && p.vote.joined
}

// fences reports whether this node has a fence device and may use it against the lost node p.
func (b *baton) fences(p *peer) bool { return b.n.cfg.Fencing && b.mayShoot(p) }

// mayTake: this node may start what others ran, once they have surely stopped.
func (b *baton) mayTake() bool {
	if b.n.partner() != nil {
		return b.mind.Takes()
	}
	return b.majorityStays()
}

// mayGoOn: this node may go on with what it runs.
func (b *baton) mayGoOn() bool {
	if p := b.n.partner(); p != nil {
		return b.mind.Keeps()
	}
	return b.majority()
}

// inherits: this node may take over from a lost one at once.
func (b *baton) inherits(p *peer) bool { return b.mayTake() && b.hasStopped(p) }

// without is what this node may do without p, for a DRBD Primary that has lost it.
func (b *baton) without(p *peer) quorum.Right {
	n := b.n
	switch {
	case !n.votes():
		return quorum.Unasked
	case n.mutated(goOnUnasked) && !b.mayGoOn():
		return quorum.GoesOn
	case n.partner() == nil && !b.heardSince(), !b.mayGoOn():
		return quorum.Nothing
	case b.inherits(p):
		return quorum.Inherits
	}
	return quorum.GoesOn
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

// mustWait: nothing follows the death of a node yet. quorumTimers comes back to it.
func (b *baton) mustWait(p *peer, need bool) bool {
	switch {
	case !b.n.votes():
		return false
	case !need && (b.mayTake() || !p.shutDown() && b.mayGoOn()): // there is nothing to take, or it has left
		return false
	case need && (b.inherits(p) || b.fences(p)):
		return false
	}
	p.vote.waits = true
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
		case p.shutDown() && n.baton.mayTake():
			v.waits = false
			n.policy.left(p)
		case !lost && !p.shutDown():
			v.waits = false
		case !lost:
		case n.baton.inherits(p), n.baton.fences(p) && !n.fencePending(p) && !v.off, !n.votes():
			v.waits = false
			n.recover(p)
			v.waits = v.waits || n.fencePending(p)
		}
	}
	n.shutdown.haltTimers()
}

// mayStart: a job may start groups now. It waits for a word that has to be written first.
func (b *baton) mayStart() bool {
	n := b.n
	p := n.partner()
	switch {
	case !n.votes():
		return true
	case p == nil:
		return b.majorityIsAsked()
	case p.together():
		stops := n.cfg.Quorum.Policy == quorum.Stop && !b.mayGoOn() && n.shutdown.lateForStop() // p is heard, but has not heard this node for long
		return !b.mind.Yields(p.vote.mind, n.self.index == 0) && (!stops || n.mutated(startUnheard))
	}
	return b.mayGoOn()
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
