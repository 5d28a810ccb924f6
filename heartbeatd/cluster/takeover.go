package cluster

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/member"
	"example.org/classicha.git/heartbeatd/internal/arbiter"
	"example.org/classicha.git/heartbeatd/message"
)

// This file carries out the decision of package arbiter about a dead node. The policy chooses what is started then.

func (n *Node) mode() arbiter.Mode {
	switch {
	case !n.commUp: // goActive decides again.
		return arbiter.Passive
	case n.shutdown.phase != running:
		return arbiter.Stopping
	case n.cfg.NoResources:
		return arbiter.Passive
	case n.handsOff():
		return arbiter.Maintenance
	}
	return arbiter.Managing
}

// recover begins what follows the death of a node.
func (n *Node) recover(p *peer) {
	d := arbiter.Failover{
		Loss: n.baton.loss(p), Mode: n.mode(), Awaited: n.peerWait.awaits(p), Unmanaged: p.isLeft(),
		MayHold: !p.stillAs(member.Down) && (!p.Proved() || p.picture.openEdit && !p.shutDown() || n.policy.mayHold(p)), Returning: n.fence.sparesReturning(p), Delegated: !n.policy.recoverer(p),
	}.Decide()
	why := d.Reason.About(p.name)
	withoutFencing := func(result string) {
		n.send(message.New("t", "stonith", "node", p.name, "result", result))
		n.failOver(p)
	}
	switch d.Verdict {
	case arbiter.NoFailover:
		if why != "" {
			n.log(Info, "%s", why)
		}
	case arbiter.InMaintenance:
		n.log(Crit, "%s", why)
		n.policy.aside(p)
	case arbiter.LeaveUnmanaged:
		n.log(Warn, "%s", why)
		if n.mayHaveReturned(p) {
			n.log(Warn, "%s may have taken over more groups while heartbeat was down here: no groups are started until that node sends a heartbeat or \"hb_takeover\" has fenced it", p.name)
		}
		n.policy.aside(p)
	case arbiter.AwaitPeer:
		n.peerWait.begin(p)
	case arbiter.AwaitQuorum:
		p.vote.waits = true // quorumTimers decides again.
	case arbiter.AwaitFenceResult:
		n.log(Info, "%s", why)
		n.policy.waitReset(p)
	case arbiter.FenceFirst:
		if n.mutated(skipFencing) {
			n.failOver(p)
			return
		}
		n.fence.start(p)
	case arbiter.NothingToTake:
		n.log(Info, "%s", why)
		withoutFencing("unneeded")
		n.fence.defend(p)
	case arbiter.TakeStopped:
		n.log(Info, "%s (no_quorum %s)", why, n.cfg.Quorum.Policy)
		n.log(Info, "Resources being acquired from %s.", p.name)
		p.Apply(member.ConfirmedDown)
		withoutFencing("unneeded")
	case arbiter.TakeUnprotected:
		n.log(Warn, "%s", why)
		n.log(Warn, "Shared disks are not protected.")
		n.log(Info, "Resources being acquired from %s.", p.name)
		withoutFencing("n_stnth")
	}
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
