// Package lifecycle says whether this node has joined the cluster, is in maintenance mode, or is ending. Other packages
// read the fields of State, and change them only through its methods.
//
//	         BeginStop, BeginHalt            Linger
//	Running ----------------------> Releasing ------> Lingering
//
// A graceful stop calls Exit in Lingering. A restart in place and a withdrawn machine do so earlier. These invariants hold:
//
//   - Joined, Exiting, Withdrawn and Phase never go back. Only a new incarnation starts again.
//   - Reloading is set only in Running, so a node that has begun to stop never restarts with its groups.
//   - Halting and LeavingQuorum are never set in Running.
package lifecycle

import (
	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// State is where this node is in its life cycle.
type State struct {
	Joined        bool
	Exiting       bool   // the daemon will exit or execute itself again
	Withdrawn     string // why this machine has given up its node name to another one, or ""
	Maintenance   model.Maintenance
	Phase         Phase
	Halting       bool // This node has lost quorum, so it stops all groups and restarts its daemon.
	Reloading     bool // A reload is waiting until the node is idle.
	LeavingQuorum bool // The quorum state is being persisted for a graceful stop.

	initialStartDone bool
	cfg              *settings.Config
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

func (s *State) Join()                  { s.Joined = true }
func (s *State) RequestReload()         { s.Reloading = s.Phase == Running }
func (s *State) CancelReload()          { s.Reloading = false }
func (s *State) BeginStop()             { s.Phase, s.Reloading = Releasing, false }
func (s *State) BeginHalt()             { s.Phase, s.Reloading, s.Halting = Releasing, false, true }
func (s *State) TurnHaltIntoStop()      { s.Halting = false }
func (s *State) LeaveQuorum()           { s.LeavingQuorum = true }
func (s *State) Linger()                { s.Phase = Lingering }
func (s *State) Exit()                  { s.Exiting = true }
func (s *State) Withdraw(reason string) { s.Withdrawn = reason }

// EnterMaintenance begins maintenance mode, resumes it after a restart, or changes its reason.
func (s *State) EnterMaintenance(m model.Maintenance) { s.Maintenance = m }
func (s *State) LeaveMaintenance()                    { s.Maintenance = model.Maintenance{} }

// CompleteInitialStart reports whether this is the first call.
func (s *State) CompleteInitialStart() (first bool) {
	first, s.initialStartDone = !s.initialStartDone, true
	return first
}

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
