package gate

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// IsOurs reports that no other node has the group or is about to get it.
func (t *Gate) IsOurs(g int) bool {
	w, _ := t.policy.Owner(g)
	return w == model.Ours
}

// ServingHold applies the rules of the start gate to a group that already runs here. Taking its traffic from a peer that
// may be serving it does the same harm as starting it a second time.
func (t *Gate) ServingHold(g int) string {
	switch t.refusal().Reason {
	case problem.ReasonNameConflict:
		return "another machine has this node's name"
	case problem.ReasonShutdown:
		return "heartbeat is stopping"
	case problem.ReasonMaintenance:
		return "the node is in maintenance mode"
	}
	if !t.life.Joined {
		return "the node has not joined the cluster"
	}
	if !t.votes.MayStart() {
		return "the node has no quorum"
	}
	for _, p := range t.roster.Others {
		switch {
		case t.reports.StateOn(p, g) == model.GroupRunning:
			return p.Name + " also runs the group"
		case p.RunsNothing() || !t.policy.MayRun(p, g):
		case p.FencePending():
			return p.Name + " has not been fenced yet"
		case !t.outranks(p, g):
			return p.Name + " may also run the group"
		}
	}
	return ""
}

// outranks reports whether group g stays on this node although the gate would not start it here because of p. That is so
// if p holds only other groups of its class, is stopping, or is lost and needs no fencing.
func (t *Gate) outranks(p *roster.Peer, g int) bool {
	reason := t.peerReason(p, g)
	return (reason == problem.ReasonOwner || reason == problem.ReasonStoppingPeer || reason == problem.ReasonLostPeer) && t.IsOurs(g)
}
