package notify

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

// Snapshot is a copy of what this node knows at one moment. Its slices are indexed like those of the model.Layout.
// The Notifier does not keep it, so the caller may reuse it.
type Snapshot struct {
	Now      time.Time
	Nodes    []Node
	Groups   []Group
	Services []Service
}

// Node is one member. The entry of this node is not read.
type Node struct {
	Heard        bool // since this daemon started
	Alive        bool
	Active       bool
	DeclaredDead bool
	ShutDown     bool // it has announced that its daemon exits
	Reported     bool // it has reported which groups it holds
	SendsAlerts  bool

	Generation uint64
	LastStatus time.Time
	Timeout    time.Duration // the silence after which it is declared dead

	StatusSeq uint64 // the sequence number of its newest status
	FormerSeq uint64 // that of the status before
	ReportSeq uint64 // that of its newest report of groups and files; 0 if there is none

	Drift []string // the files that differ from those of this node
}

// State is the state of a group on one node.
type State uint8

// The states of a group.
const (
	Stopped State = iota
	Starting
	Running
	Stopping
	StartFailed
	StopFailed
)

// Group is one group of haresources.
type Group struct {
	States         []State // by node; Stopped for a node that is dead
	Reason         string  // why it has failed on this node
	LastStopFailed bool    // it runs on this node again after a failed stop
}

// Service is one monitor on this node.
type Service struct {
	State   monitor.State
	Failing bool // it has failed, and no check has passed since
	Reason  string
}

// NewSnapshot returns an empty Snapshot with room for everything in the layout.
func NewSnapshot(l *model.Layout) *Snapshot {
	s := &Snapshot{Nodes: make([]Node, len(l.Nodes)), Groups: make([]Group, len(l.Groups)), Services: make([]Service, len(l.Monitors))}
	for g := range s.Groups {
		s.Groups[g].States = make([]State, len(l.Nodes))
	}
	return s
}
