// Package policy defines what decides where groups should run, and which node gives way if two hold one.
//
// Packages classic, pergroup, legacy and unmanaged implement Policy. A node claims a group, or announces a transition, before
// its scripts start and until they have stopped. Otherwise a peer would see a running group as free. A policy only
// requests a start; package gate allows it.
package policy

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// Policy decides which groups this node should run. It answers with messages and jobs.
type Policy interface {
	lifeEvents
	peerEvents
	protocol
	ownership
	switchovers
}

// Current is the policy in force. Components keep a pointer to it, because two nodes can change their policy.
type Current struct{ Policy }

func (c *Current) Use(p Policy) { c.Policy = p }

// lifeEvents are the changes of this node.
type lifeEvents interface {
	Joined()                        // This node has joined the cluster.
	BeginMaintenance()              // Maintenance mode begins.
	EndMaintenance()                // It has ended: the held groups that do not run are started.
	HoldRunning()                   // It has ended before this node has joined: only what runs is held.
	Stop()                          // Release all groups, and then call Released of the outlet.
	StartEnded(failed []int)        // A start that the policy has not requested has ended.
	StopEnded()                     // The same for a stop.
	StartAgain(g int) (done bool)   // The cause of a failed start has passed.
	Readmit(g int) (candidate bool) // The operator has cleared a failed start.
	Timers()
	Next() time.Time
	Idle() bool // Nothing is in motion, so the daemon may reload.
	Saved() model.Saved
	Describe() Summary
}

// peerEvents are the changes of a peer.
type peerEvents interface {
	PeerProved(p *roster.Peer) // It has answered the replay challenge.
	PeerActive(p *roster.Peer)
	PeerRestarted(p *roster.Peer)         // It has a higher generation.
	PeerReturned(p *roster.Peer)          // It was declared dead, but the same incarnation is alive.
	PeerLeft(p *roster.Peer)              // It has released its groups, and stops.
	TakeOver(p *roster.Peer)              // It is dead and runs nothing.
	LeaveAlone(p *roster.Peer)            // It is dead, and this node takes nothing from it.
	AwaitFence(p *roster.Peer)            // It is dead, and another node fences it.
	SurvivedFence(p *roster.Peer)         // It is alive although its fence device has reported success.
	WasFenced(p *roster.Peer, gen uint64) // Its incarnation gen was fenced, and a later one is alive.
}

// protocol gets the messages about resources, including those of this node.
type protocol interface {
	Starting(p *roster.Peer, m *message.Message)
	Resource(p *roster.Peer, m *message.Message)
	AskResources(p *roster.Peer, m *message.Message)
	TakeoverRequest(p *roster.Peer, m *message.Message)
	FencedBy(p *roster.Peer, m *message.Message)
	Message(p *roster.Peer, t string, m *message.Message) (handled bool) // This gets all other types.
	ScriptRequest(key string)                                            // The script req_resource has run here.
	Publish()                                                            // The step ends: send a report if the last one is out of date.
	SendsReports() bool                                                  // The nodes report what they hold, which a switchover needs.
	PerGroup() bool                                                      // Each group is placed on its own.
}

// ownership answers who has a group, or may have it.
type ownership interface {
	Owner(g int) (w model.Ownership, owner string) // This node may start the group only if it is Ours.
	Holds(g int) bool                              // This node holds the group, whether it runs or not.
	TookOver(g int) bool                           // It does so because the owner seemed dead.
	Permits(g int) bool                            // The configuration allows the group on this node.
	Together(g int) []int                          // These groups move together with g, which is one of them.
	FailedClaims() []int                           // This node holds these groups although their start has failed.
	MayHold(p *roster.Peer) bool                   // If p is not really dead, it may run something.
	MayRun(p *roster.Peer, g int) bool             // The gate must not start the group, because p may run it.
	PeerOwns(p *roster.Peer, g int) bool           // p holds the group, or that is unknown.
	ReportsRunning(p *roster.Peer, g int) bool     // Heartbeat's own messages show that p runs the group.
	IsFencer(p *roster.Peer) bool                  // This node is the one that fences p.
	FenceRank(p *roster.Peer) arbiter.Rank         // It waits for so many fence delays before it does.
}

// switchovers move groups between live nodes.
type switchovers interface {
	MayAsk() bool                                   // A standby request may be sent now.
	Moving() bool                                   // A switchover is in progress.
	CanRelease(class model.Class) (holds, now bool) // This node holds groups of the class, and can release them now.
	CheckMove(g int, here bool, owner *roster.Peer) error
	Move(g int, here bool) // The operator moves one group. This needs PerGroup.
	CanLeave(g int) bool   // Another node can take the group, whose service has failed.
	Leave(g int)
	SwitchTarget(g int, acceptable func(*roster.Peer) bool) *roster.Peer // It is nil if no such node can take the group now.
	SwitchOver(g int, to *roster.Peer)
	SuppressFailback(g int) // The group does not fail back after the next switchover.
	MayGiveUp(g int) bool   // This node can give up the group without a failure.
	GiveUp(g int)
	FailsBack(g int) bool       // The group fails back by itself.
	IsLastCandidate(g int) bool // No other node will be asked if the group does not start here.
}

// Summary is the part of the status that the policy knows.
type Summary struct {
	Phase, Standby string
	Stable         bool
	Holds          map[string]model.Class // It has the nodes of which that is known.
	Owners         map[int]string         // These groups are held by live peers.
	InDoubt        bool                   // An earlier incarnation of the peer may have left groups running.
	Contested      bool                   // Both nodes may hold a class.
}

// HeldGroup is a group that this node keeps when its policy changes.
type HeldGroup struct {
	Group        int
	Took, Pinned bool
}
