package arbiter

import "example.org/classicha.git/heartbeatd/cluster/quorum"

// OffProof is the reason to believe that a peer runs nothing.
type OffProof uint8

// These are the proofs.
const (
	MayRun      OffProof = iota
	KnownOff             // The peer has sent a goodbye, or was fenced. It may have continued alone before that.
	DeclaredOff          // The operator has said so, and has accepted that risk.
)

// Agreement is the evidence for the next quorum state of one of two nodes with a witness.
type Agreement struct {
	State, Peer       quorum.Mind
	First             bool // This node is the first one in ha.cf.
	Off               OffProof
	PeerReset         bool // The dead peer has announced that it resets itself, and its stop time is over.
	SoleOwner         bool // The peer is dead and its copies are out of date, and this node runs every group.
	InContact         bool
	Confirmed         bool // The peer has confirmed a recent heartbeat.
	WitnessUsable     bool // Both nodes reach the same witness.
	PeerOverratesCopy bool // The peer may take an out-of-date copy for current.
	MayOverlap        bool // The peer has lost the vote, and has not shown yet that it runs no group of this node.
}

// Decide returns the next state.
func (a Agreement) Decide() Decision[quorum.Mind] {
	next := a.State.Met(a.Peer, a.First, !a.WitnessUsable)
	switch {
	case a.Off == KnownOff && a.State.Word == quorum.Both, a.Off == DeclaredOff && !a.State.Takes():
		next = a.State.Won()
	case a.PeerReset && a.State.Keeps() && a.Peer == a.State: // After its boot, the peer cannot request the vote.
		next = a.State.Won()
	case a.SoleOwner && a.State.Keeps(): // Otherwise a reboot would forget that this node was active last.
		next = a.State.Won()
	case !a.InContact, a.MayOverlap, GivesUpVote(a.State, next) && a.PeerOverratesCopy:
		next = a.State
	case !a.Confirmed && (GivesUpVote(a.State, next) || next.Word == quorum.Both && a.State.Word != quorum.Both):
		next = a.State // The node would count as cut off at once, and stop its groups.
	}
	return because(next, "")
}

// GivesUpVote reports whether a change of the quorum state lets the peer win a later contest. The change must wait until
// all copies are Settled, or the peer could be promoted with a copy that it wrongly takes for current.
func GivesUpVote(from, to quorum.Mind) bool {
	return from.Keeps() && to.Word == quorum.Both && !to.Keeps()
}

// Goodbye is the evidence about one of two nodes with a witness that has stopped its groups in a graceful stop.
type Goodbye struct {
	State          quorum.Mind
	Stored         bool // The disk holds State.Left.
	DiskSlow       bool
	WitnessAnswers bool
	Overdue        bool
}

// GoodbyeVerdict is how such a node leaves.
type GoodbyeVerdict uint8

// These are the verdicts.
const (
	AwaitDisk GoodbyeVerdict = iota
	SendGoodbye
	LeaveSilently
)

// Decide returns how the node leaves. A goodbye in the state both makes the peer ask the witness, which is safe whatever
// the disk holds. With out, the peer would continue without a vote, and this node might boot as both and get it.
func (g Goodbye) Decide() Decision[GoodbyeVerdict] {
	const unwritable = "hb_quorum cannot be written: PEER needs the vote of the witness to continue"
	switch {
	case g.Stored:
		return because(SendGoodbye, "")
	case !g.Overdue && (!g.DiskSlow || !g.WitnessAnswers):
		return because(AwaitDisk, "")
	case g.State.Word == quorum.Out:
		return because(LeaveSilently, unwritable)
	}
	return because(SendGoodbye, unwritable)
}
