package cluster

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/internal/arbiter"
)

// This file judges whether clients can reach this node, from the carrier of the virtual IPs and from the ping nodes.

// clientsLostAt returns when this node lost its clients, or the zero time if it has not. A ping node counts only if it
// has answered since the given time.
func (n *Node) clientsLostAt(since time.Time) (at time.Time) {
	for _, p := range n.pings {
		at = later(at, p.lastStatus)
	}
	if !at.IsZero() && at.Before(since) {
		return at
	}
	at = time.Time{}
	active := n.runsSomething()
	for g := range n.here {
		if active && !n.here[g].state.runs() {
			continue
		}
		lost := n.carriers.LostAt(g)
		if lost.IsZero() {
			return lost
		}
		at = later(at, lost)
	}
	return at
}

// recentPing returns the oldest time of a ping reply that still shows a working network.
func (n *Node) recentPing() time.Time { return n.now.Add(-max(n.cfg.Deadtime/2, 2*n.cfg.Keepalive)) }

// lostClientsWith reports whether one of two nodes has lost its clients together with its peer. An older loss does not
// count: the peer would have taken over if it were better off.
func (n *Node) lostClientsWith(p *peer) bool {
	return len(n.peers) == 2 && !p.lastStatus.IsZero() && n.clientsLostAt(n.recentPing()).After(p.lastStatus.Add(-n.cfg.Deadtime))
}

// reachesAllClients reports whether this node could serve every group.
func (n *Node) reachesAllClients() bool {
	for g := range n.here {
		if n.carriers.Lacks(n.self.index, g) {
			return false
		}
	}
	return len(n.pings) == 0 || slices.ContainsFunc(n.pings, func(p *peer) bool { return p.lastStatus.After(n.recentPing()) })
}

// muteIfIsolated drops the messages of this Step, as a broken cable would. Pings and requests to the witness continue.
func (n *Node) muteIfIsolated() {
	if n.copies == nil || !n.other().fencing.cutOff || n.handsOff() {
		return
	}
	e := arbiter.Isolation{PeerSilent: !n.recent(n.other().heardAt), ClientsLost: !n.clientsLostAt(n.recentPing()).IsZero(), Primary: n.mirrors.Primary()}
	lease, _ := n.copies.Leases()
	e.Leased = n.now.Sub(n.other().heardAt) < lease && !n.fence.drbddAnswers()
	if e.Mutes() {
		n.acts = slices.DeleteFunc(n.acts, func(a Action) bool { _, sends := a.(Send); return sends })
	}
}
