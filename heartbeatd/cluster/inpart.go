package cluster

import "slices"

// This file is about groups that run in part: their address and disk are there, and a service behind those does not start
// on any node.

// keepable is the groups that can be started whole nowhere: they were given up here before, or no other node is left to
// try. What can be started of them stays here: an address and a disk are better than nothing.
func (n *Node) keepable(groups []int) (keep []int) {
	for _, g := range groups {
		others, failed := 0, 0
		for _, p := range n.others {
			if p.alive() && n.allowed(p, g) {
				others++
				untold := len(n.others) > 1 && !p.res.known // if it can start the group, the monitor sends it there
				if untold || n.stateThere(p, g) == GroupFailed {
					failed++
				}
			}
		}
		if n.monitored(g) && (n.markedAt(n.self, g) || failed == others || n.policy.offered(g)) {
			keep = append(keep, g)
		}
	}
	return keep
}

func (n *Node) monitored(g int) bool {
	return slices.ContainsFunc(n.cfg.Monitors, func(m Monitor) bool { return m.Group == g })
}
