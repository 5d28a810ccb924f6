package cluster

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/model"
	"example.org/classicha.git/heartbeatd/cluster/internal/supervise"
	"example.org/classicha.git/heartbeatd/monitor"
)

// This file connects the node with package supervise, which runs the monitors.

// Monitor is a resource that is checked while its group runs on this node.
type Monitor model.Monitor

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
	}
)

func (Ask) action()     {}
func (DropAsk) action() {}
func (Answered) event() {}

// CheckView is a monitored resource on a node: one that runs on this node, or one with remembered failures.
type CheckView supervise.CheckView

// SavedService is what a daemon that restarts in place hands over about a monitored service that has failed.
type SavedService supervise.SavedService

// leaveLimit is the time after which a failover that has not begun counts as refused.
const leaveLimit = 2*standbyReply + 2*time.Second

func (n *Node) answered(ev Answered) {
	if n.mutated(blameTheService) && ev.Answer == monitor.Stalled {
		ev.Answer = monitor.Late
	}
	n.services.Answered(ev.Monitor, ev.ID, ev.Answer, ev.Reason)
}

// markedAt reports whether p has given up group g because a service in it failed there.
func (n *Node) markedAt(p *peer, g int) bool {
	return n.services.Marked(p.index, g) && (p == n.self || !n.mutated(moveForEver))
}

// stepRoutine handles an event that concerns only the check of a healthy service, and reports whether it was one.
func (n *Node) stepRoutine(ev Event) bool {
	if n.stopping || n.withdrawn != "" || !n.now.Before(n.timersAt) || n.now.Sub(n.promised) > minSlack {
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
