package chunksum

// History is what a node knows about the writes to its copy of a chunk. The values are part of the wire protocol.
//
// A checksum shows what a chunk once held. Only the history shows that the chunk should still hold that.
type History uint8

// The histories. The last three exist from an attach until the disks are in sync again.
const (
	Unknown   History = iota // The node has no checksum, and does not know whether the chunk was written.
	Unchanged                // The node has a checksum, and nothing has written the chunk since.
	Written                  // An application has written the chunk since any checksum was taken.
	GivenUp                  // The operator or a policy has given up this disk's data.

	// Resumed means that the peer has every acknowledged write, and that the applications repeat all others.
	Resumed
	// Interrupted means that the peer has every acknowledged write, and that no application has seen any other.
	Interrupted
	// Unconfirmed means that the chunk may have a write that the peer lacks, and that applications may rely on it.
	Unconfirmed
)

// Source is what is known about the peer's copy of a block.
type Source uint8

// The sources of a repair.
const (
	Unproven Source = iota
	Racing          // A kernel Primary has written the block, and may read it before that write has reached its disk.
	Current         // The disks are in sync, and the peer reads the block after all earlier writes.
	Matching        // The copy matches the checksum.
)

// DefaultLimit is the number of chunks in which the disks may differ before automatic repairs stop.
const DefaultLimit = 8

// Repair is the plan to replace a local block by the peer's copy.
type Repair struct {
	Unreadable bool // The local block cannot be read. Otherwise it does not match the checksum.
	Source     Source
	Own, Peer  History
	// Differing counts the chunks in which readable blocks differ. Bit rot is rare, so a count above Limit has
	// another cause, such as a node that was reverted or a disk that was written directly.
	Differing, Limit uint64
}

// Refusal says why the repair must not be made, or returns "". It decides every automatic repair.
func (r Repair) Refusal() string {
	proven := r.Source == Matching
	switch {
	case r.Own == GivenUp || r.Peer == GivenUp:
		return "the data of one disk has been given up"
	case r.Source == Unproven && r.Unreadable:
		return "no UpToDate peer has delivered it"
	case r.Source == Racing:
		return "the kernel's DRBD on the Primary may still be writing it"
	case r.Differing > r.Limit && (!proven || !r.Unreadable):
		return "the disks differ in too many chunks"
	case r.Unreadable && !proven:
		return ""
	case !proven:
		return "no checksum shows which copy is right"
	case r.Own == Written || r.Peer == Written:
		return "one node has seen a write since the checksum was taken"
	case r.Own != Unchanged && r.Own != Resumed && r.Own != Interrupted:
		return "the node whose copy does not match the checksum cannot rule out a newer write"
	}
	return ""
}
