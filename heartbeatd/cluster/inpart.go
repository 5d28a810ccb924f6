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
		if n.monitored(g) && (n.here[g].marked || failed == others || n.policy.offered(g)) {
			keep = append(keep, g)
		}
	}
	return keep
}

// inPart: what stands in a running group from a resource on has not been started.
func (n *Node) inPart(g int) bool { return n.here[g].halted < len(n.cfg.Groups[g].Resources) }

func (n *Node) monitored(g int) bool {
	return slices.ContainsFunc(n.cfg.Monitors, func(m Monitor) bool { return m.Group == g })
}

// startedInPart: a group of keepable runs but for what stands from a resource on. The monitor that is next to it takes
// care of that.
func (n *Node) startedInPart(p Part, reason string) {
	n.here[p.Group].halted = p.From
	next := -1
	for i, m := range n.cfg.Monitors {
		if m.Group == p.Group && (next < 0 || n.cfg.Monitors[next].Resource < p.From) {
			next = i
		}
	}
	if next >= 0 {
		n.services.list[next].Begin(n.now, 0)
		n.serviceFailed(next, p.From, reason)
	}
}
