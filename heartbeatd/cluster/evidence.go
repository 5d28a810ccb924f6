package cluster

import (
	"cmp"

	"example.org/classicha.git/heartbeatd/cluster/internal/supervise"
)

// This file adds to the View what is known about each group beyond its state: the results of its monitors on the active
// node, and any other node that runs it too.

// CheckResult sums up the monitors of a running group. It is empty if the group does not run, or if its node runs a
// release that does not report the result.
type CheckResult = supervise.CheckResult

// The results, from the best to the worst.
const (
	CheckNone     = supervise.CheckNone // the group has no monitor
	CheckPassed   = supervise.CheckPassed
	CheckPending  = supervise.CheckPending  // no check has passed since the start
	CheckUnknown  = supervise.CheckUnknown  // a check cannot tell, or is not run
	CheckRetrying = supervise.CheckRetrying // the last check failed, but not often enough to act
	CheckFailed   = supervise.CheckFailed
)

func (n *Node) viewEvidence(v *View) {
	for _, m := range n.cfg.Monitors {
		g, period := &v.Groups[m.Group], (m.Interval + m.Timeout).Milliseconds()
		g.CheckMS = min(cmp.Or(g.CheckMS, period), period)
	}
	own := n.services.Results(n.self.index)
	for i := range v.Groups {
		g := &v.Groups[i]
		owner := n.byName[g.Owner]
		if owner == nil || g.State != GroupRunning.String() {
			continue
		}
		switch monitored := own != "" && own.At(i) != CheckNone; {
		case !monitored:
			g.Check = CheckNone
		case owner == n.self:
			g.Check = own.At(i)
		case g.Assumed:
			g.Check = CheckUnknown
		default:
			g.Check = n.services.Results(owner.index).At(i)
		}
		for _, p := range n.others {
			if p != owner && p.alive() && n.stateThere(p, i) == GroupRunning {
				g.AlsoOn = append(g.AlsoOn, p.name)
			}
		}
	}
}
