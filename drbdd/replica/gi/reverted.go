package gi

import "example.org/classicha.git/drbdd/wire"

// Reversion says whether a disk has gone back to an earlier state than it has confirmed to its peer.
type Reversion uint8

// The UUIDs and the bitmap of a reverted disk say nothing about how it differs from the peer's.
const (
	NotReverted        Reversion = iota
	Reverted                     // the peer has received everything that was written to it
	RevertedAndWritten           // it may have writes that the peer never received
	Cloned                       // one of the disks is an image of the other, and either may have the later writes
)

// RevertedSplit reports whether a disk was reverted, and each disk may have writes that the other lacks.
func (in *Input) RevertedSplit() bool {
	both := in.SelfReverted != NotReverted && in.PeerReverted != NotReverted
	return both || max(in.SelfReverted, in.PeerReverted) == RevertedAndWritten
}

// reverted replaces the comparison if a disk was reverted. The result is a full sync, or HardSplitBrain. No after-sb
// policy applies, because they judge by the UUIDs and bitmaps.
func (h *handshake) reverted(disk wire.DiskState) int {
	in := &h.in
	split := in.RevertedSplit()
	if split {
		h.run("initial-split-brain")
	}
	if peer := in.Peer.Flags&discardFlag != 0; in.DiscardMyData != peer {
		h.overruled = revertedAndDiscarded
		return 2 * sign(peer)
	}
	if !split {
		h.overruled = revertedDisk
		if in.SelfReverted == Reverted && in.PeerDisk <= wire.Inconsistent || in.PeerReverted == Reverted && disk <= wire.Inconsistent {
			h.log(Error, "The newer disk is Inconsistent. To continue with the older data of the reverted disk, run drbdadm connect --discard-my-data on the node with the Inconsistent disk.")
		}
		return 2 * sign(in.PeerReverted == Reverted)
	}
	h.log(Error, "Each disk may have writes that the other lacks. Run drbdadm connect --discard-my-data on the node whose data is to be overwritten, and drbdadm connect on its peer.")
	h.unresolved()
	return HardSplitBrain
}
