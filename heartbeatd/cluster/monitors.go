package cluster

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy/classic"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

// This file connects the node with package supervise, which runs the monitors, and with package stray, which finds resources
// that run on a node that does not own their group.

type (
	// Ask wants to know how the resource of a monitor does; Answered ends it.
	Ask struct {
		Monitor int // index in Config.Monitors
		ID      uint64
	}

	// DropAsk says that nobody wants the answer any more: the check is ended. What it answers all the same is ignored.
	DropAsk struct{ ID uint64 }

	// Answered ends an Ask. One that nobody has put, with the ID 0, says that the service should be asked at once.
	Answered struct {
		Monitor int
		ID      uint64
		Answer  monitor.Answer
		Reason  string // why it is not good: one line

		// Remount is the number, from 1, of a resource of the group whose file system has turned read-only or shut down, or 0.
		Remount int
	}
)

func (Ask) action()     {}
func (DropAsk) action() {}
func (Answered) event() {}

// leaveLimit is the time after which a failover that has not begun counts as refused.
const leaveLimit = 2*classic.StandbyReply + 2*time.Second

func (n *Node) answered(ev Answered) {
	if n.cfg.Mutated(mutation.BlameTheService) && ev.Answer == monitor.Stalled {
		ev.Answer = monitor.Late
	}
	n.services.Answered(ev.Monitor, ev.ID, ev.Answer, ev.Reason, ev.Remount)
}

// stepRoutine handles an event that concerns only the check of a healthy service, and reports whether it was one.
func (n *Node) stepRoutine(ev Event) bool {
	if n.life.Exiting || n.life.Withdrawn != "" || !n.clock.Now.Before(n.timersAt) || n.clock.Now.Sub(n.promised) > minSlack {
		return false
	}
	switch ev := ev.(type) {
	case Tick:
		return n.services.AskRoutine()
	case Answered:
		return ev.Answer == monitor.Good && n.services.StillHealthy(ev.Monitor, ev.ID)
	}
	return false
}

// Routine reports whether the last Step has only begun or passed checks of healthy services, so that the verdict stands.
func (n *Node) Routine() bool { return n.routine }

type (
	// Probe asks for the status of resources on this node; Probed ends it. At most one runs at a time.
	Probe struct {
		ID        uint64
		Resources []model.ResourceAt
		Routine   bool // The shell may use a recent result for a resource that was stopped.
	}
	// Probed ends a Probe. The daemon leaves out resources that may run on all nodes.
	Probed struct {
		ID      uint64
		Running []model.ResourceAt
		Unknown []model.ResourceAt // their status failed or timed out

		Obstacles []model.Obstacle // of the resources that could not be started here
	}
)

func (Probe) action() {}
func (Probed) event() {}

// KindStraysUnchecked is the warning of a node that has not looked for strays since its start.
const KindStraysUnchecked = "strays_unchecked"

func (n *Node) viewUnchecked(v *View) {
	if n.reports.FindsStrays() && n.strays.Unchecked() {
		v.Warn(KindStraysUnchecked, n.cfg.Node, n.cfg.Node+" has not yet checked that it runs no resource of another node")
	}
}

// compareBeforeEnd reports whether maintenance mode may end now. If not, done says why, or that the caller has to ask again.
func (n *Node) compareBeforeEnd(done *MaintainDone) bool {
	if !n.cfg.FindStrays || !n.life.Joined {
		return true
	}
	v := n.strays.CompareNodes()
	done.Busy, done.Refused, done.Unchecked = v.Busy, v.Refused, v.Unchecked
	return !v.Busy && v.Refused == ""
}
