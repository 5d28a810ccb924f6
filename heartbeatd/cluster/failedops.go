package cluster

import (
	"slices"

	"example.org/classicha.git/heartbeatd/message"
)

// This file connects the node with package failedops, which keeps failed starts and stops visible.

// SavedFailedStop is a failed stop that is still reported after a restart in place.
type SavedFailedStop struct {
	Node string
	SavedStuck
}

// noteStarts records the results of the starts in a job that has ended.
func (n *Node) noteStarts(j *job, ev JobDone) {
	for _, g := range j.groups {
		switch inPart := n.services.InPart(g); {
		case j.kind == Acquire && (slices.Contains(ev.Failed, g) || inPart):
			n.failedOps.StartFailed(n.now, g, ev.Reason)
			n.here[g].lack = n.lackAt(g, ev)
		case j.kind == Acquire, n.here[g].state == GroupRunning && !inPart:
			n.here[g].lack = noLack
			n.failedOps.Started(g)
		}
	}
}

// readmit makes this node a candidate for group g again, and reports whether it is one.
func (n *Node) readmit(g int) bool {
	policy, excludes := n.policy.(readmitter)
	return !excludes || policy.readmit(g)
}

// noteStops records the results of the stops in a job that has ended.
func (n *Node) noteStops(j *job, ev JobDone) {
	failed := ev.Stuck
	if j.kind == Release {
		failed = ev.Failed
		for _, g := range j.groups {
			n.failedOps.Stopped(g)
		}
	}
	for _, g := range failed {
		if g < 0 || g >= len(n.here) {
			continue
		}
		n.failedOps.StopFailed(n.now, g, ev.Reason)
		if n.shutdown.phase != running { // alertTimers looks for no changes on a node that is stopping.
			n.alerts.RaiseFailure(n.alertSnapshot(), g)
		}
	}
}

// fencingEndsStops handles the message by which any node, also this one, reports the result of a fencing.
func (n *Node) fencingEndsStops(m *message.Message) {
	if node := slices.Index(n.cfg.Nodes, m.Get("node")); node >= 0 && m.Get("result") == "OK" {
		n.failedOps.ClearPeer(node)
	}
}

func (n *Node) viewFailedStops(v *View) {
	failures, troubles := n.failedOps.Stops()
	v.Failures = append(v.Failures, mapList(failures, exportFailure)...)
	for _, t := range troubles {
		v.addTrouble(Trouble(t))
	}
}

// readmitter is a policy that avoids a node on which the start of a group has failed.
type readmitter interface {
	// readmit makes this node a candidate for the group again, and reports whether it is one.
	readmit(group int) bool
}

// retryAsLastResort makes this node a candidate for a group that has no owner and no other candidate, although its last
// start here has failed.
func (k *many) retryAsLastResort(g int) {
	n, h := k.n, &k.n.here[g]
	if h.state != GroupFailed || n.now.Before(h.retry.at) && !k.groups[g].lost {
		return
	}
	if k.ready(n.self) && n.quorum.mayStart() && k.first(g) == nil {
		n.log(Warn, "group %s runs nowhere, and no other node can take it: trying again to start it on %s", n.cfg.Groups[g].Label(), n.cfg.Node)
		k.readmit(g)
	}
}

func (k *many) readmit(g int) bool {
	h := &k.n.here[g]
	if h.state != GroupFailed {
		return true
	}
	if k.state != resStable {
		return false
	}
	h.become(GroupStopped, "")
	return true
}
