package cluster

import "slices"

// This file warns that a standby could not start a monitored resource. The periodic probe (strays.go) finds that out.

// Obstacle says why a resource could not be started on this node.
type Obstacle struct {
	ResourceAt
	Reason string // with the remedy
}

// noteObstacles replaces the obstacles by those that a probe has found. It ignores resources without a monitor: they
// are not probed again, so their warning would never end.
func (n *Node) noteObstacles(found []Obstacle) {
	f := &n.finder
	f.obstacles = slices.DeleteFunc(slices.Clone(found), func(o Obstacle) bool {
		monitors := func(m Monitor) bool { return m.Group == o.Group && m.Resource == o.Resource }
		return f.stale[o.Group] || !slices.ContainsFunc(n.cfg.Monitors, monitors)
	})
}

// obstacleTroubles reports the first obstacle of each group that could fail over to this node.
func (n *Node) obstacleTroubles() (list []Trouble) {
	last := -1
	for _, o := range n.finder.obstacles {
		if o.Group != last && !n.handsOff() && !n.owns(o.Group) && n.allowed(n.self, o.Group) {
			last = o.Group
			list = append(list, n.noFailover("standby_cannot_start", o.Group, o.Reason))
		}
	}
	return list
}
