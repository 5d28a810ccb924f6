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
func (n *Node) mayShoot(p *peer) bool {
	if !n.votes() || n.mayTake() {
		return true
	}
	// Without a witness the devices decide. Who boots, and did not take part with the other one, does not shoot back.
	return n.partner() == p && n.baton.mind.Keeps() && p.vote.joined
}

// mayTake: this node may start what others ran, once they have surely stopped.
func (n *Node) mayTake() bool {
	if n.partner() != nil {
		return n.baton.mind.Takes()
	}
	return n.majorityStays()
}

// mayGoOn: this node may go on with what it runs.
func (n *Node) mayGoOn() bool {
	if p := n.partner(); p != nil {
		return n.baton.mind.Keeps()
	}
	return n.majority()
}

// inherits: this node may take over from a lost one at once.
func (n *Node) inherits(p *peer) bool { return n.mayTake() && n.hasStopped(p) }

// without is what this node may do without p, for a DRBD Primary that has lost it.
func (n *Node) without(p *peer) quorum.Right {
	switch {
	case !n.votes():
		return quorum.Unasked
	case n.mutated(goOnUnasked) && !n.mayGoOn():
		return quorum.GoesOn
	case n.partner() == nil && !n.heardSince(), !n.mayGoOn():
		return quorum.Nothing
	case n.inherits(p):
		return quorum.Inherits
	}
	return quorum.GoesOn
}

// heardSince: enough others have heard this node since the last death. One that is cut off from all others still counts them
// when it calls the first one dead.
func (n *Node) heardSince() bool {
	at := n.confirmedBy(func(p *peer) bool { return !p.declaredDead() || p.shutDown() }) // not by the last packet of one that was reset
	for _, p := range n.peers {
		if !p.shutDown() && !at.After(p.vote.deadAt) {
			return false
		}
	}
	return true
}

// mustWait: nothing follows the death of a node yet. quorumTimers comes back to it.
func (n *Node) mustWait(p *peer, need bool) bool {
	switch {
	case !n.votes():
		return false
	case !need && (n.mayTake() || !p.shutDown() && n.mayGoOn()): // there is nothing to take, or it has left
		return false
	case need && (n.inherits(p) || n.cfg.Fencing && n.mayShoot(p)):
		return false
	}
	p.vote.waits = true
	return true
}

// goodbye: p has stopped everything. Of two nodes the word comes first.
func (n *Node) goodbye(p *peer, m *message.Message) {
	if n.partner() != p || !n.votes() {
		n.policy.left(p)
		return
	}
	n.readVote(p, m.Get(fieldQuorum))
	p.vote.off, p.vote.waits = p.vote.mind.Word == quorum.Out, true
}

func (n *Node) quorumTimers() {
	n.newQuorumTimers()
	if !n.quorate() {
		return
	}
	n.rememberPromises()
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
	n.batonTimers()
	if n.shutdown.goodbye {
		left := n.baton.mind.Left()
		n.baton.disk.wanted = &left
	}
	n.syncQuorumDisk()
	for _, p := range n.others {
		v, lost := &p.vote, p.declaredDead()
		switch {
		case !v.waits || n.shutdown.phase != running:
		case p.shutDown() && n.mayTake():
			v.waits = false
			n.policy.left(p)
		case !lost && !p.shutDown():
			v.waits = false
		case !lost:
		case n.inherits(p), n.cfg.Fencing && n.mayShoot(p) && !n.fencePending(p) && !v.off, !n.votes():
			v.waits = false
			n.recover(p)
			v.waits = v.waits || n.fencePending(p)
		}
	}
	n.haltTimers()
}

// mayStart: a job may start groups now. It waits for a word that has to be written first.
func (n *Node) mayStart() bool {
	p := n.partner()
	switch {
	case !n.votes():
		return true
	case p == nil:
		return n.majorityIsAsked()
	case p.together():
		stops := n.cfg.Quorum.Policy == quorum.Stop && !n.mayGoOn() && n.lateForStop() // p is heard, but has not heard this node for long
		return !n.baton.mind.Yields(p.vote.mind, n.self.index == 0) && (!stops || n.mutated(startUnheard))
	}
	return n.mayGoOn()
}

// takenMeanwhile: one of the groups runs on the partner, which may have gone on alone while their start waited here. It is
// settled who keeps it, and that waits for its stop.
func (n *Node) takenMeanwhile(groups []int) bool {
	p := n.partner()
	return p != nil && !n.mutated(startWhatWaited) && slices.ContainsFunc(groups, func(g int) bool {
		state := n.groupAt(p, g)
		return state.runs() && state != GroupStuck
	})
}
