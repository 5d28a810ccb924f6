package cluster

import (
	"cmp"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/failedops"
)

// FailureView is the last failure of a group or of a monitored resource on a node, while it counts.
type FailureView failedops.FailureView

// failure is the last one of a group here.
type failure struct {
	at     time.Time
	reason string
}

// failures is what failed, of a view that has the groups and the checks.
func (n *Node) failures(v *View) []FailureView {
	list := []FailureView{}
	for i, g := range v.Groups {
		nodes, op := g.FailedOn, "start"
		switch {
		case g.State == GroupStuck.String():
			nodes, op = []string{g.Owner}, "stop"
		case g.State == GroupFailed.String() && len(nodes) == 0:
			nodes = []string{cmp.Or(g.Owner, n.cfg.Node)}
		}
		for _, name := range nodes {
			f := FailureView{Node: name, Group: g.Key, Op: op}
			if name == n.cfg.Node {
				f.Time, f.Reason = n.here[i].failed.at, n.here[i].failed.reason
			}
			list = append(list, f)
		}
	}
	for _, c := range v.Checks {
		if c.FailCount > 0 || c.Failing() {
			list = append(list, FailureView{Time: c.Failed, Node: c.Node, Group: c.Group, Resource: c.Resource, Op: "monitor", Reason: c.Reason})
		}
	}
	return list
}
