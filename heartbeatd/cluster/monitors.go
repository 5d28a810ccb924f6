package cluster

import (
	"slices"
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

// about: a job that runs or waits has to do with a group.
func (j *jobs) about(g int) bool {
	if j.running != nil {
		// A job's groups are usually sorted. This is asked for every monitor in every step, so try the quick way first.
		if _, found := slices.BinarySearch(j.running.groups, g); found {
			return true
		}
	}
	return j.has([]int{g}) || slices.ContainsFunc(j.queue, func(q *job) bool { return slices.Contains(q.groups, g) })
}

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
