package cluster

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/member"
	"example.org/classicha.git/heartbeatd/message"
)

// This file is the decision to take over from a dead node: not at all, now, when somebody says that it has stopped, or
// when it was reset. What is started then, and in which order, is the policy's.

// recover begins what follows the death of a node: fence it if it may hold something,
// then let the policy take over.
func (n *Node) recover(p *peer) {
	if !n.commUp {
		return // goActive comes back to it
	}
	if n.shutdown.phase != running {
		n.log(Info, "Resource takeover cancelled - shutdown in progress.")
		return
	}
	if n.cfg.NoResources {
		return
	}
	if n.handsOff() {
		n.log(Crit, "no failover from %s: this node is in maintenance mode; run \"hb_maint off\" to end it", p.name)
		n.policy.aside(p)
		return
	}
	if n.peerWait.awaits(p) {
		n.peerWait.begin(p)
		return
	}
	if p.isLeft() {
		n.log(Warn, "heartbeat was stopped on %s in maintenance mode: there is no failover of its services; to take them over, run \"hb_takeover\" on this node", p.name)
		if n.mayHaveReturned(p) {
			n.log(Warn, "%s may have taken over more groups while heartbeat was down here: no groups are started until that node sends a heartbeat or \"hb_takeover\" has fenced it", p.name)
		}
		n.policy.aside(p)
		return
	}
	// A node that was never heard may be running everything behind a broken cable.
	need := !p.Proved() || n.policy.mayHold(p)
	switch {
	case n.baton.mustWait(p, need):
	case !need:
		n.log(Info, "Dead node %s gave up resources.", p.name)
		n.send(message.New("t", "stonith", "node", p.name, "result", "unneeded"))
		n.failOver(p)
		n.fence.defend(p)
	case n.votes() && n.baton.inherits(p):
		n.takeStopped(p)
	case !n.cfg.Fencing:
		n.log(Warn, "No STONITH device configured.")
		n.log(Warn, "Shared disks are not protected.")
		n.log(Info, "Resources being acquired from %s.", p.name)
		n.send(message.New("t", "stonith", "node", p.name, "result", "n_stnth"))
		n.failOver(p)
	case n.mutated(skipFencing):
		n.failOver(p)
	case n.fence.sparesReturning(p):
		p.vote.waits = true // quorumTimers comes back to it
	case !n.policy.recoverer(p):
		n.log(Info, "node %s must be fenced: waiting for another node to report the result", p.name)
		n.policy.waitReset(p)
	default:
		n.fence.start(p)
	}
}

// takeStopped: p had to stop everything, and the time for that is over.
func (n *Node) takeStopped(p *peer) {
	n.log(Info, "node %s has had time to stop all its resources (no_quorum %s)", p.name, n.cfg.Quorum.Policy)
	n.log(Info, "Resources being acquired from %s.", p.name)
	p.Apply(member.ConfirmedDown)
	n.send(message.New("t", "stonith", "node", p.name, "result", "unneeded"))
	n.failOver(p)
}

// inherit: p was reset. Of two nodes the word comes first.
func (n *Node) inherit(p *peer) {
	if n.votes() && n.baton.needsVoteAgainst(p) {
		p.vote.off, p.vote.waits = true, true
		return
	}
	p.vote.waits = false
	n.failOver(p)
}

// failOver records that the dead node p runs nothing, and lets the policy take over its groups.
func (n *Node) failOver(p *peer) {
	p.Apply(member.AssumedDown)
	n.policy.takeOver(p)
}
