package cluster

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/model"
	"example.org/classicha.git/heartbeatd/cluster/internal/stray"
)

// This file connects the node with package stray, which finds resources that run on a node that does not own their group.

// ResourceAt names one resource of one group.
type ResourceAt = model.ResourceAt

// Obstacle says why a resource could not be started on this node.
type Obstacle = stray.Obstacle

type (
	// Probe asks for the status of resources on this node; Probed ends it. At most one runs at a time.
	Probe struct {
		ID        uint64
		Resources []ResourceAt
		Routine   bool // The shell may use a recent result for a resource that was stopped.
	}
	// Probed ends a Probe. The daemon leaves out resources that may run on all nodes.
	Probed struct {
		ID      uint64
		Running []ResourceAt
		Unknown []ResourceAt // their status failed or timed out

		Obstacles []Obstacle // of the resources that could not be started here
	}
)

func (Probe) action() {}
func (Probed) event() {}

// KindStraysUnchecked is the warning of a node that has not looked for strays since its start.
const KindStraysUnchecked = "strays_unchecked"

// findsStrays reports whether this node probes the resources that it does not own.
func (n *Node) findsStrays() bool {
	return n.cfg.FindStrays && !n.cfg.NoResources && n.shutdown.phase == running
}

func (n *Node) viewUnchecked(v *View) {
	if n.findsStrays() && n.strays.Unchecked() {
		v.Warn(KindStraysUnchecked, n.cfg.Node, n.cfg.Node+" has not yet checked that it runs no resource of another node")
	}
}

// compareBeforeEnd reports whether maintenance mode may end now. If not, done says why, or that the caller has to ask again.
func (n *Node) compareBeforeEnd(done *MaintainDone) bool {
	if !n.cfg.FindStrays || !n.commUp {
		return true
	}
	v := n.strays.CompareNodes()
	done.Busy, done.Refused, done.Unchecked = v.Busy, v.Refused, v.Unchecked
	return !v.Busy && v.Refused == ""
}
