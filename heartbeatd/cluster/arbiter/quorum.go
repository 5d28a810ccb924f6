package arbiter

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// Majority says which nodes must be counted to get a majority that has recently confirmed a heartbeat of this node.
type Majority uint8

// Each level includes the rights of those before it.
const (
	NoMajority       Majority = iota
	MajorityWithLeft          // Nodes that have left must be counted. Such a node may have heard both sides of a partition.
	MajorityWithDead          // Dead nodes must be counted. They are not asked before a group starts.
	MajorityAlive
)

// Quorum is the position of this node under no_quorum.
type Quorum struct {
	Enforced bool // no_quorum is set, and all nodes support it.
	Witness  bool // State applies. Otherwise Majority does.
	State    quorum.Mind
	Majority Majority
}

// MayContinue reports whether the node may keep running its groups without its peers.
func (q Quorum) MayContinue() bool {
	if q.Witness {
		return q.State.Keeps()
	}
	return q.Majority >= MajorityWithLeft
}

// MayTakeOver reports whether the node may start the groups of a lost peer once that peer has stopped.
func (q Quorum) MayTakeOver() bool {
	if q.Witness {
		return q.State.Takes()
	}
	return q.Majority >= MajorityWithDead
}

// Start is the evidence for starting a group.
type Start struct {
	Quorum
	InContact bool // The two nodes hear each other. The other fields are used only then.
	First     bool // This node is the first one in ha.cf.
	Peer      quorum.Mind
	Overdue   bool // The peer has confirmed no heartbeat for so long that the group would have to stop again at once.
}

// Allowed reports whether no_quorum lets the node start a group now.
func (s Start) Allowed() bool {
	switch {
	case !s.Enforced:
		return true
	case !s.Witness:
		return s.Majority == MajorityAlive
	case s.InContact:
		return !s.State.Yields(s.Peer, s.First) && (s.MayContinue() || !s.Overdue)
	}
	return s.MayContinue()
}

// Loss is the evidence about a peer that is dead or has left.
type Loss struct {
	Quorum
	Now         time.Time
	StoppedBy   time.Time // The peer has stopped all groups by this time. It is zero if the peer has not promised that.
	Left        bool      // The peer has stopped gracefully.
	Joined      bool      // Both nodes have taken part in the quorum since this daemon started.
	FenceDevice bool
}

// MayFence reports whether this node is on the side that fences.
func (l Loss) MayFence() bool {
	// While the witness is not in use, the fence devices decide. A node that has booted since does not fence back.
	return !l.Enforced || l.MayTakeOver() || l.Witness && l.State.Keeps() && l.Joined
}

// CanFence reports whether this node may fence the peer and has a device for it.
func (l Loss) CanFence() bool { return l.FenceDevice && l.MayFence() }

// Inherits reports whether this node may take over at once, without fencing.
func (l Loss) Inherits() bool { return l.MayTakeOver() && due(l.Now, l.StoppedBy) }

// Right returns what no_quorum allows without the peer. confirmed says that a majority has heard this node since the last
// death: an isolated node still counts the remaining peers when it declares the first one dead.
func (l Loss) Right(confirmed bool) quorum.Right {
	switch {
	case !l.Enforced:
		return quorum.Unasked
	case !l.Witness && !confirmed, !l.MayContinue():
		return quorum.Nothing
	case l.Inherits():
		return quorum.Inherits
	}
	return quorum.GoesOn
}
