// Package member holds the life cycle of a peer as the local node sees it, and the fence operation that is pending
// against that peer. It is pure, and it cannot reach the rest of the cluster's state.
//
// Apply is the only way to change the state or to cancel a fence operation. These are the main transitions; the table
// in this file has all of them.
//
//	          Heard        ShutdownBegun            ShutdownDone
//	Unknown -------> Up -----------------> Stopping ------------> Stopped
//	   |             |                        |                      |
//	   +-------------+ DeclaredDead           | DeclaredDead         | DeclaredDead
//	                 v                        v                      v
//	                Lost                 LostStopping              Exited
//	                 |                        |
//	                 +----------> Down <------+ ConfirmedDown, AssumedDown
//
// A dead peer that sends a heartbeat again (Returned, Rejoined) goes back to the top row.
//
// A pending fence operation is not a state of its own, because it can exist in several. A peer that is Up is fenced for
// what its previous incarnation may have left running, and one that is Down is fenced to protect a DRBD disk.
package member

import "example.org/classicha.git/heartbeatd/cluster/internal/mechanism/fencing"

// State is the stage of a peer's life cycle.
type State uint8

// These are the states. The first four are those of a peer that has not been declared dead.
const (
	Unknown      State = iota // The peer has not been heard since this daemon started. It may run anything.
	Up                        // The peer has been heard. Its reports say what it runs.
	Stopping                  // The peer is releasing its groups in a graceful stop.
	Stopped                   // The peer has released all groups, and its daemon is about to exit.
	Lost                      // The peer has been declared dead. It may still run anything.
	LostStopping              // As Lost, but the peer was Stopping, and will still be if it returns.
	Down                      // The peer is dead and runs nothing: it was fenced, or need not be.
	Exited                    // The peer has fallen silent after a graceful stop. It runs nothing.
	numStates
)

func (s State) String() string {
	return [numStates]string{"unknown", "up", "stopping", "stopped", "lost", "lost while stopping", "down", "exited"}[s]
}

// Dead reports whether the peer has been declared dead and has sent no heartbeat since.
func (s State) Dead() bool { return s >= Lost }

// Unfenced reports whether the peer is dead and may run groups all the same.
func (s State) Unfenced() bool { return s == Lost || s == LostStopping }

// Releasing reports whether the peer has begun a graceful stop and has not completed it.
func (s State) Releasing() bool { return s == Stopping || s == LostStopping }

// ShutDown reports whether the peer has completed a graceful stop.
func (s State) ShutDown() bool { return s == Stopped || s == Exited }

// Leaving reports whether the peer has begun or completed a graceful stop, so that it takes no groups.
func (s State) Leaving() bool { return s.Releasing() || s.ShutDown() }

// RunsNothing reports whether the state alone shows that the peer runs no group.
func (s State) RunsNothing() bool { return s == Down || s.ShutDown() }

// Event is something that the local node has learnt or decided about a peer.
type Event uint8

// These are the events.
const (
	Heard            Event = iota // A verified message has arrived.
	Starting                      // The peer has announced that it starts to manage resources.
	ShutdownBegun                 // The peer has reported that it is releasing its groups.
	ShutdownDone                  // The peer has reported that it has released all groups.
	DeclaredDead                  // The peer was silent for its deadtime, or does not hear this node.
	Returned                      // A dead peer has sent a heartbeat, and a pending fence operation may still be needed.
	Rejoined                      // A dead peer has sent a heartbeat in a new incarnation that accounts for its groups.
	Restarted                     // A new incarnation has begun. It will report what the previous one has left running.
	RestartedUnclean              // A new incarnation has begun. It may not know what the previous one has left running.
	OtherIncarnation              // The peer has had an incarnation that this node did not know when it took it for Down.
	ConfirmedDown                 // Another node has fenced the peer, or no_quorum has made the peer stop its groups.
	AssumedDown                   // The failover begins: the peer was fenced, held nothing, or there is no fence device.
	FenceEnded                    // The pending fence operation has succeeded, or is no longer wanted.
	numEvents
)

func (e Event) String() string {
	return [numEvents]string{"Heard", "Starting", "ShutdownBegun", "ShutdownDone", "DeclaredDead", "Returned", "Rejoined",
		"Restarted", "RestartedUnclean", "OtherIncarnation", "ConfirmedDown", "AssumedDown", "FenceEnded"}[e]
}

// moves maps a state to the next one. A state that is not listed stays.
type moves map[State]State

var (
	revive   = moves{Lost: Up, LostStopping: Stopping, Down: Up, Exited: Stopped}
	restart  = moves{Stopping: Up, Stopped: Up, LostStopping: Lost, Down: Lost, Exited: Lost}
	failOver = moves{Lost: Down, LostStopping: Down}
)

// transitions says what each event does to the state and to a pending fence operation.
var transitions = [numEvents]struct {
	moves moves
	fence fenceRule
}{
	Heard:         {moves{Unknown: Up}, keepFence},
	Starting:      {moves{Stopping: Up, Stopped: Up, LostStopping: Lost, Exited: Lost}, keepFence},
	ShutdownBegun: {moves{Unknown: Stopping, Up: Stopping, Lost: LostStopping}, keepFence},
	ShutdownDone:  {moves{Unknown: Stopped, Up: Stopped, Stopping: Stopped, Lost: Exited, LostStopping: Exited, Down: Exited}, keepFence},
	// An operation that still waits was meant for an earlier death. A running agent can serve this one too.
	DeclaredDead:     {moves{Unknown: Lost, Up: Lost, Stopping: LostStopping, Stopped: Exited}, cancelWaitingFence},
	Returned:         {revive, keepFence},
	Rejoined:         {revive, cancelFence},
	Restarted:        {restart, cancelFence},
	RestartedUnclean: {restart, keepFence},
	OtherIncarnation: {moves{Down: Lost}, keepFence},
	ConfirmedDown:    {failOver, cancelFence},
	AssumedDown:      {failOver, keepFence},
	FenceEnded:       {nil, cancelFence},
}

// Member is one peer. The zero value is a peer that has not been heard.
type Member struct {
	state State
	heard bool
	fence *fencing.Operation
}

// State returns the current state.
func (m *Member) State() State { return m.state }

// WasHeard reports whether a verified message has ever arrived from the peer. A dead peer may never have sent one.
func (m *Member) WasHeard() bool { return m.heard }

// Apply changes the state, and cancels a pending fence operation that the event has made unnecessary.
func (m *Member) Apply(ev Event) {
	t := &transitions[ev]
	if next, ok := t.moves[m.state]; ok {
		m.state = next
	}
	if ev == Heard {
		m.heard = true
	}
	if t.fence.cancels(m.fence) {
		m.fence = nil
	}
}
