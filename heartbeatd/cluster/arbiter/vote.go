package arbiter

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// Rivalry says whether a peer that is dead or late ran a group when it was last heard, and how long this node can wait for it.
type Rivalry uint8

// These are the states.
const (
	NoRival          Rivalry = iota
	RivalUntilStop           // This node would stop its groups at StopAt.
	RivalWhilePaused         // This node would only pause at StopAt, or has done so.
)

// Candidate says how much a node needs the witness's vote, and what it could do with it.
type Candidate struct {
	Active      bool // This node runs a group.
	CutOff      bool // This node lost its clients together with the peer, or needs the peer's disk.
	Futile      bool // This node could serve no group.
	Maintenance bool
	Rivalry     Rivalry

	StopAt time.Time // An active node must begin to stop at this time. It is zero if it need not.
	Pauses bool      // It would only pause then, or has done so, and can still win the vote afterwards.
	// LastCall is when an active node stops waiting for a peer that is late but not dead. After a reload the peer has
	// more than deadtime, but the stop time does not grow.
	LastCall time.Time
	Blocked  bool // Writes are suspended because a live peer does not bar itself.

	PeerLag time.Duration // This node has just started and has announced a longer deadtime, so the peer may notice the loss this much later.
	// PeerTurnEnd is when a standby that has just started has had its turn. It waits for its own PeerLag.
	PeerTurnEnd time.Time
}

// Vote is the evidence for the next request to the witness.
type Vote struct {
	Candidate
	Now                 time.Time
	Keepalive, Deadtime time.Duration
	State               quorum.Mind
	Holds               bool // The witness has named this node as the holder of the vote.

	InContact bool
	Agreed    bool      // The nodes are in contact, and both take part.
	Left      bool      // The peer has stopped gracefully.
	DeadAt    time.Time // It is zero while the peer is not dead.

	Deaf   bool      // The last requests were not answered, and none of them was for the vote.
	Silent bool      // The witness has not answered the last few requests.
	BackAt time.Time // The last such silence ended at this time.
}

func (v Vote) peerGone() bool { return v.Left || !v.DeadAt.IsZero() }

// urgent reports whether this node needs the vote although the peer is not dead.
func (v Vote) urgent() bool {
	return v.State.MayAsk() && !v.Futile && (v.Blocked || !v.peerGone() && due(v.Now, v.LastCall))
}

// VoteVerdict is the next request.
type VoteVerdict uint8

// These are the verdicts.
const (
	WatchWitness VoteVerdict = iota
	SeekWitness              // As WatchWitness, at short intervals.
	AwaitTurn
	RequestVote
	RenewVote // The witness may have lost its state, or may never have been asked.
	ReturnVote
)

// Decide returns the next request.
func (v Vote) Decide() Decision[VoteVerdict] {
	// Continuing alone does not manage resources, so maintenance mode allows it.
	contested := v.peerGone() && v.State.MayAsk() && (!v.Maintenance || v.Active)
	switch {
	case v.Active && v.Rivalry != NoRival && (contested || v.urgent()) && v.Now.Before(v.awaitsPeerUntil()):
		return because(AwaitTurn, "").until(v.awaitsPeerUntil())
	case v.urgent():
		return v.request()
	case v.DeadAt.IsZero() && v.Agreed && v.Holds:
		return because(ReturnVote, "")
	case v.State.Word == quorum.Alone && !v.InContact:
		return because(RenewVote, "")
	case !contested, v.Futile && !v.Left:
		return because(WatchWitness, "")
	case v.Left:
	case v.Silent && (!v.Active || v.Rivalry != NoRival):
		return because(SeekWitness, "")
	case v.Now.Before(v.turn()):
		return because(AwaitTurn, "").until(v.turn())
	}
	return v.request()
}

// awaitsPeerUntil gives an active peer time to return after an outage of the network, because that peer would reset itself
// if it lost the vote. The wait must not make this node stop its own groups.
func (v Vote) awaitsPeerUntil() time.Time {
	end, last := v.BackAt.Add(v.Deadtime), v.StopAt.Add(-v.Keepalive)
	if v.Rivalry == RivalUntilStop && !v.StopAt.IsZero() && last.Before(end) {
		return last
	}
	return end
}

// request waits for any answer first. A node that can send but not receive would win a vote that it never learns of.
func (v Vote) request() Decision[VoteVerdict] {
	if v.Deaf {
		return because(SeekWitness, "")
	}
	return because(RequestVote, "")
}

// turn orders the requests: the active node, the standby, and then the same two if they cannot reach their clients. The
// nodes declare each other dead up to one keepalive apart.
func (v Vote) turn() time.Time {
	after := func(keepalives time.Duration) time.Time { return v.DeadAt.Add(keepalives * v.Keepalive) }
	switch {
	case v.Active && !v.CutOff:
		return v.DeadAt
	case v.Active:
		return later(Yield(v.DeadAt.Add(v.PeerLag), v.Keepalive, v.StopAt, v.Pauses), v.PeerTurnEnd)
	case v.CutOff:
		return later(after(6).Add(v.PeerLag), v.BackAt.Add(v.Deadtime))
	}
	// When the network returns, the active node needs a moment to reach the witness or this node.
	return later(after(2).Add(v.PeerLag), v.BackAt.Add(v.Deadtime))
}

// Yield returns when an active node that is cut off requests the vote, if it would otherwise do so at usual. The standby's
// turn comes first, unless this node would have to stop its groups meanwhile.
func Yield(usual time.Time, keepalive time.Duration, stopAt time.Time, pauses bool) time.Time {
	yielded := usual.Add(4 * keepalive)
	if last := stopAt.Add(-time.Second); !pauses && !stopAt.IsZero() && last.Before(yielded) {
		return last
	}
	return yielded
}

// Ballot is the evidence after the witness has answered a request for its vote.
type Ballot struct {
	Vote
	Taken bool // Some node holds the vote.
	Held  bool // This node has held the vote since it became alone.
}

// BallotVerdict is what the answer means.
type BallotVerdict uint8

// These are the verdicts.
const (
	Undecided BallotVerdict = iota
	VoteWon
	VoteLost
	VoteConfirmed // The node was already alone.
	VoteRevoked   // The peer is about to take over from a node that is alone.
)

// Decide returns what the answer means. For a node that is alone, a peer that has held the vote all along proves nothing:
// it has since been fenced, has left, or was declared off.
func (b Ballot) Decide() Decision[BallotVerdict] {
	switch alone := b.State.Word == quorum.Alone; {
	case alone && b.Holds:
		return because(VoteConfirmed, "")
	case alone && b.Taken && b.Held && !b.InContact:
		return because(VoteRevoked, "the witness has lost its state and has given its vote to PEER: this node must not continue alone")
	case !b.State.MayAsk(), !b.peerGone() && !b.urgent():
	case b.Holds:
		return because(VoteWon, "the witness has given its vote to this node, which continues without PEER")
	case b.Taken:
		return because(VoteLost, "the witness has given its vote to PEER: this node does not take over")
	}
	return because(Undecided, "")
}
