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
	Withdrawn          string // why this machine has given up its node name to another one, or ""
	Maintenance        maintenance.Mode
	InitialStartLogged bool // "Initial resource acquisition complete" was logged
	Phase              Phase
	Halting            bool // This node has lost quorum, so it stops all groups and restarts its daemon.
	Reloading          bool // A reload is waiting until the node is idle.
	LeavingQuorum      bool // The quorum state is being persisted for a graceful stop.

	cfg *settings.Config
}

// New returns the initial state.
func New(cfg *settings.Config) *State {
	return &State{cfg: cfg}
}

// Phase is the progress of a shutdown.
type Phase uint8

const (
	Running Phase = iota
	Releasing
	Lingering // The groups are released. Heartbeats continue so that no peer misses the shutdown notice.
)

// JobsSuspended reports whether maintenance mode forbids running resource scripts. A daemon that is stopping is exempt,
// because it must stop its groups if a peer would take them over.
func (s *State) JobsSuspended() bool { return s.InMaintenance() && s.Phase == Running }

func (s *State) Mode() arbiter.Mode {
	switch {
	case !s.Joined: // The decision is repeated when this node joins.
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

// InMaintenance reports whether this node is in maintenance mode.
func (s *State) InMaintenance() bool {
	return s.Maintenance.On() && !s.cfg.Mutated(mutation.WorkInMaintenance)
}
