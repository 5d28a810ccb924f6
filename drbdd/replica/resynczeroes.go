package replica

import "example.org/classicha.git/drbdd/wire"

// This file keeps zeroes off the wire during a resync. The target asks with P_RS_THIN_REQ, and the source answers with
// P_RS_DEALLOCATED if the whole range is zero. A source never sends that answer unasked, because a kernel discards the range.
//
// The target then makes the range read as zeroes:
//
//	rs-discard-granularity applies    it frees the range: see discard.go
//	its disk's zeroes are unreliable  it writes the zeroes, which allocates the range
//	otherwise                         it overwrites only what is not zero yet, so no space is allocated or freed

// peerReportsZeroes reports whether the peer has agreed to P_RS_THIN_REQ.
func (v *volume) peerReportsZeroes() bool {
	d := v.r.peer.dialect
	return d.Features&wire.FeatThinResync != 0 && d.Version >= 101
}

// gotDeallocated zeroes a range that is zero on the source.
func (v *volume) gotDeallocated(d wire.BlockDesc) {
	if !inside(v, d.Sector, d.Size) {
		v.r.protocolError("P_RS_DEALLOCATED beyond end of local disk: %ds + %d", d.Sector, d.Size)
		return
	}
	disk := Disk{Op: Zero, Sector: d.Sector, Size: d.Size}
	switch t := v.target; {
	case t == nil: // writeSynced refuses it
	case t.thinBlocks() > 0:
		disk = t.disk.freeing(disk, true)
	case t.disk.keepsZeroes():
		disk.Sparse = SparseCompared
	}
	if x := v.target.find(d.Sector, d.Size); x != nil {
		v.target.pace.WereZeroes(x.pages())
	}
	v.writeSynced(disk)
}

// keepsZeroes reports whether a range that reads as zeroes stays so until it is written. With discard-zeroes-if-aligned
// no, the operator says that the disk's unallocated space can read as anything.
func (b *backing) keepsZeroes() bool {
	c := b.discards
	return !c.unreliableZeroes && (c.zeroes || b.opts.DiscardZeroesIfAligned)
}
