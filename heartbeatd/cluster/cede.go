package cluster

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/internal/copies"
	"example.org/classicha.git/heartbeatd/cluster/internal/mirror"
	"example.org/classicha.git/heartbeatd/internal/arbiter"
)

// This file applies arbiter.Copy.Cedes. Without it, a preferred node with a stale copy would hold a group that only its
// peer can start.

// cededMirror returns a mirror because of which this node leaves group g to its live peer, or nil. A contested group is only
// left where it already runs, because a barred peer before 0.4.0 would start it.
func (n *Node) cededMirror(g int) *copies.Mirror {
	for _, m := range n.tracked() {
		p := n.other()
		if m.Cedes() && m.Group == n.cfg.Groups[g].Key && p.stays() && !n.here[g].state.runs() && (!m.IsContested() || n.stateThere(p, g).runs()) {
			return m
		}
	}
	return nil
}

// awaitsCopyReport reports whether the next status of the peer or the first one of DRBD may show that a copy of group g is stale.
func (n *Node) awaitsCopyReport(g int) bool {
	return slices.ContainsFunc(n.tracked(), func(m *copies.Mirror) bool {
		// Only a peer that has noticed the lack of its disk can tell whether that disk was ahead.
		uncompared := !m.Primary && m.Peer.Lead == arbiter.LeadUnknown && n.copies.PeerTracks() &&
			slices.ContainsFunc(n.mirrors.OfResource(m.Name), func(v mirror.MirrorView) bool {
				return v.Connected() && v.Disk == "UpToDate" && v.PeerDisk == "Diskless"
			})
		unplaced := !n.copies.Observed() // It may belong to any group.
		return (unplaced || (m.Uninformed() || uncompared) && m.Group == n.cfg.Groups[g].Key) && n.other().stays() && n.other().ours
	})
}

// ceder is a policy that can give up a group which it has not started.
type ceder interface {
	mayCede(group int) bool
	cede(group int)
}

// cedeGroups releases a group that this node has got before it knew of its stale copy, or while the peer was down.
func (n *Node) cedeGroups() {
	policy, ok := n.policy.(ceder)
	for _, g := range n.jobs.gate.deferred() {
		if m := n.cededMirror(g); ok && m != nil && n.other().available() && policy.mayCede(g) {
			n.log(Info, "group %s is left to %s, because this node cannot promote its copy of %s", n.cfg.Groups[g].Label(), n.other().name, m.Name)
			policy.cede(g)
			return // The policy has to see its own request first.
		}
	}
}

func (k *many) mayCede(i int) bool { return k.movable(i) }
func (k *many) cede(i int)         { k.release([]int{i}, nil) }

// mayCede is false if the peer is barred from a group of the class, unless its copy is the only one that can be forced.
func (c *classic) mayCede(g int) bool {
	n := c.n
	return c.movable(c.classOf(g)) && !n.now.Before(n.here[g].evacuation.retry.at) && !slices.ContainsFunc(n.tracked(), func(m *copies.Mirror) bool {
		return m.Peer.Barred && !m.MissesNewerDisk() && slices.Contains(c.together(g), n.layout.GroupIndex(m.Group))
	})
}

func (c *classic) cede(g int) {
	for _, o := range c.together(g) {
		c.n.here[o].evacuation.retry.failed(c.n.now) // A peer that cannot start the class sends it back.
	}
	c.switchOver(g, c.other)
}
