package cluster

import "slices"

// This file settles a failover against the leftovers of a daemon that was killed. The preferred node finds its groups
// running at its next start and reports them as taken, as does the node that really took them over. In such a tie the
// preferred node would win, and the healthy service would be stopped.

// outranksLeftovers reports whether this node keeps the foreign class, which the peer holds only as leftovers. The peer
// wins if it cannot stop them, since the groups would otherwise run twice. It also wins if it would get them back by
// auto_failback anyway, unless this node has gone on with the vote of the witness.
func (c *classic) outranksLeftovers() bool {
	n, p := c.n, c.other
	if p == nil || !p.ours || n.cfg.AutoFailback != FailbackOff && !n.votes() {
		return false
	}
	tie := c.held & c.took & p.res.holds.swap() & p.res.took.swap()
	if tie&^c.adopted&HoldForeign == 0 {
		return false
	}
	return !slices.ContainsFunc(c.groups(HoldForeign), func(g int) bool {
		return n.here[g].state != GroupRunning || n.stateThere(p, g) == GroupStuck
	})
}

// reportedTook is the classes that give way in a contest. A class that outranks leftovers is left out, which makes a peer
// of any release give it up.
func (c *classic) reportedTook() Class {
	if c.outranksLeftovers() {
		return c.took &^ HoldForeign
	}
	return c.took
}
