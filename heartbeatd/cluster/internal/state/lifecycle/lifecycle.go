// Package lifecycle says whether this node has joined the cluster, is in maintenance mode, or is ending. Package cluster
// makes these transitions, and the components read them.
package lifecycle

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/maintenance"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/internal/arbiter"
)

// State is where this node is in its life cycle.
type State struct {
	Joined             bool
	Exiting            bool   // the daemon will exit or execute itself again
	Withdrawn          string // why this machine has left its name to another one (withdrawn.go); "": it has not
	Maintenance        maintenance.Mode
	InitialStartLogged bool // "Initial resource acquisition complete" was logged
	Phase              Phase
	Halting            bool // this node is cut off: it stops everything and begins anew
	Reloading          bool // a restart in place waits for a quiet moment
	SaysGoodbye        bool // its word is written for that

	cfg *settings.Config
}

// New returns the initial state.
func New(cfg *settings.Config) *State {
	return &State{cfg: cfg}
}

type Phase uint8

const (
	Running Phase = iota
	Releasing
	Lingering // released, statuses go on so that nobody misses the notice
)

// JobsSuspended reports whether maintenance mode forbids running resource scripts. A daemon that is stopping is exempt,
// because it must stop its groups if a peer would take them over.
func (s *State) JobsSuspended() bool { return s.InMaintenance() && s.Phase == Running }

func (s *State) Mode() arbiter.Mode {
	switch {
	case !s.Joined: // goActive decides again.
		return arbiter.Passive
	case s.Phase != Running:
		return arbiter.Stopping
	case s.cfg.NoResources:
		return arbiter.Passive
	case s.InMaintenance():
		return arbiter.Maintenance
	}
	return arbiter.Managing
}

func (s *State) Stopping() bool { return s.Phase != Running }

// InMaintenance: this node is in maintenance.
func (s *State) InMaintenance() bool {
	return s.Maintenance.On() && !s.cfg.Mutated(mutation.WorkInMaintenance)
}
