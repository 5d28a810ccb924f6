package arbiter

// Risk is the answer to "could this lose acknowledged data?".
type Risk string

// These are the answers. Only proof leads to NoLoss.
const (
	NoLoss      Risk = "no"
	UnknownLoss Risk = "unknown" // The command needs --force, or the consent of an operator on a terminal.
	CertainLoss Risk = "yes"     // The command needs --force.
)

// Exceeds reports whether r is a worse answer than other.
func (r Risk) Exceeds(other Risk) bool {
	return r != other && (r == CertainLoss || r == UnknownLoss && other != CertainLoss)
}

// PeerChanges is what a comparison of the two copies has found.
type PeerChanges uint8

// These are the values of PeerChanges.
const (
	NotCompared PeerChanges = iota
	Unchanged               // The peer's copy has nothing that the kept copy lacks.
	Diverged                // The peer's copy has changes of its own.
)

// Survivor is the evidence about the copy of a mirror that a command keeps, while it gives up the copy of PEER.
type Survivor struct {
	Disk    Disk
	Primary bool
	Record  Record
	Changes PeerChanges

	Connected bool // DRBD sees the peer's disk now. Otherwise PeerBehind may be from before the peer's forced promotion.
	Overtaken bool // The peer has the witness's vote, or runs the group.
	Guarded   bool // The peer cannot have taken over while this node was running: it lacks quorum, or must fence first.
	Elected   bool // The witness's vote was still free when this node requested it.
	Leased    bool // This node's failover_lease had not expired when the peer was last possibly running.
}

// Decide returns whether the peer may have acknowledged writes that this copy lacks. That the peer is off now is no
// evidence, and neither is a disk that was UpToDate when the connection broke.
func (s Survivor) Decide() Decision[Risk] {
	switch {
	case s.Changes == Diverged:
		return because(CertainLoss, "PEER has changed RESOURCE in a split brain")
	case s.Changes == Unchanged, s.Disk == PeerUpToDate, s.Disk == PeerBehind && s.Connected:
		return because(NoLoss, "")
	case s.Record == Stale:
		return because(CertainLoss, "the local copy of RESOURCE is out of date")
	case s.Disk == Unusable:
		return because(CertainLoss, "the local copy of RESOURCE is out of date or damaged")
	case s.Overtaken:
		return because(CertainLoss, "PEER has been allowed to continue with RESOURCE alone")
	case s.Record == Reverted: // The disk may not have been reverted with the records.
		return because(UnknownLoss, "this node went back in time, and its copy of RESOURCE may be as old as the snapshot")
	case s.Disk == PeerBehind, s.Primary && s.Disk == PeerUnknown && s.Guarded:
		return because(NoLoss, "")
	case s.Record == Current && (s.Elected && s.Disk != DiskUnknown || s.Leased && s.Disk == PeerUnknown):
		return because(NoLoss, "")
	}
	return because(UnknownLoss, "PEER may have written to RESOURCE alone")
}

// Leased reports whether the peer was fenced within failover_lease, or can still be.
func (t *Tracking) Leased() bool {
	off := t.FencedAt
	if off.IsZero() {
		off = t.Now
	}
	return t.Lease > 0 && !off.After(t.LeasedAt.Add(t.Lease))
}
