package replica

import (
	"slices"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/wire"
)

// undecided holds the blocks in which an online verify found the disks to differ. Either copy may be the good one, so
// these blocks have no bit in the bitmap and start no resync. The operator chooses the direction: see decision.go.
//
// A resync can still cover such a block, for example because its extent was in the activity log of a crashed Primary. The
// resync skips the block if it is protected on both nodes. A node ends the protection, and persists that, before it writes to
// the block. A skipped block is therefore one that neither node has written since the verify.
type undecided struct {
	blocks metadata.Differences
	// unsaved are ranges that are no longer protected, but may still be so in the super block on disk. Oldest first.
	unsaved []Run
	// found are blocks that become protected after the next flush of the disk, flushing those that wait for the present one.
	found    metadata.Differences
	flushing *metadata.Differences
	// copied counts the blocks that the running resync has made equal.
	copied uint64
	// reconnect is set when the operator disconnects beside a Primary: see Resource.noteDisconnect.
	reconnect bool
}

// loadUndecided reads the blocks from the super block of a disk that is being attached.
func (b *backing) loadUndecided() {
	blocks, err := metadata.ParseDifferences(b.meta.Super().Differences)
	if err != nil {
		b.v.logf(Error, "%v; run drbdadm verify %s again", err, b.v.object())
	}
	b.undecided.blocks = blocks
	b.clipUndecided()
	b.v.logUndecided()
}

// clipUndecided forgets blocks beyond the end of the device.
func (b *backing) clipUndecided() {
	if runs := b.undecided.blocks.Runs(); len(runs) > 0 {
		end := b.meta.Bitmap().Bits()
		b.forget(end, max(end, runs[len(runs)-1].End())-end)
	}
}

// differs records a block in which verify found a difference.
func (b *backing) differs(sector uint64, size uint32) {
	first, n := metadata.Covering(sector, size)
	u := &b.undecided
	if u.blocks.Protects(first, n) {
		return
	}
	u.blocks.Add(metadata.Difference{First: first, N: n})
	b.meta.SyncSuperSoon()
	if b.meta.Bitmap().CountRange(first, n) == 0 {
		u.found.Add(metadata.Difference{First: first, N: n, Protected: true})
		b.protectFound()
	}
}

// protectFound protects what verify has found, once the disk's cache is flushed. A power cut could otherwise undo an earlier
// write to such a block, and the resync that should repair that would skip it.
func (b *backing) protectFound() {
	u := &b.undecided
	if u.flushing != nil || len(u.found.Runs()) == 0 || b.gone() {
		return
	}
	batch := u.found
	u.found, u.flushing = metadata.Differences{}, &batch
	protect := func(ok bool) {
		u.flushing = nil
		for _, d := range batch.Runs() {
			if ok && d.Protected {
				u.blocks.Add(d)
			}
		}
		b.meta.SyncSuperSoon()
		b.protectFound()
	}
	if b.meta.NeedsFlush() {
		b.meta.Flush(protect)
	} else {
		protect(true)
	}
}

// unprotect lets a resync copy the undecided blocks of a range.
func (b *backing) unprotect(first, n uint64) {
	u := &b.undecided
	u.found.Remove(first, n)
	if u.flushing != nil {
		u.flushing.Remove(first, n)
	}
	if !u.blocks.Protects(first, n) {
		return
	}
	u.blocks.Unprotect(first, n)
	u.unsaved = append(u.unsaved, Run{first, n})
	b.v.r.sched.Soon(func() { b.meta.SyncSuper(func() { u.unsaved = u.unsaved[1:] }) })
}

// forget removes blocks that need no decision any more, and returns how many there were.
func (b *backing) forget(first, n uint64) uint64 {
	b.unprotect(first, n)
	removed := b.undecided.blocks.Remove(first, n)
	if removed > 0 {
		b.meta.SyncSuperSoon()
		if len(b.undecided.blocks.Runs()) == 0 {
			b.v.r.changes++
		}
	}
	return removed
}

// forgetAll is for commands that replace a whole disk, or declare both disks to be equal.
func (b *backing) forgetAll() {
	b.forget(0, b.meta.Bitmap().Bits())
	b.sums.ForgetAll()
}

// delaysWrite is called right before a write of an application goes to the disk. If the super block may protect one of
// its blocks, delaysWrite returns true, and the caller uses afterDelay. Otherwise it forgets the blocks that the write
// replaces completely: they will be equal, or the bitmap or the activity log will cover them.
func (b *backing) delaysWrite(sector uint64, size uint32) bool {
	u := &b.undecided
	if len(u.blocks.Runs()) == 0 && len(u.unsaved) == 0 {
		return false
	}
	first, n := metadata.Covering(sector, size)
	b.unprotect(first, n)
	if slices.ContainsFunc(u.unsaved, func(x Run) bool { return x.First < first+n && first < x.First+x.N }) {
		return true
	}
	b.forget(metadata.Inside(sector, size, b.v.sizing.sectors))
	return false
}

// afterDelay calls retry when a write that delaysWrite has delayed may try again.
func (b *backing) afterDelay(retry func()) { b.v.r.sched.Soon(func() { b.meta.SyncSuper(retry) }) }

// isUndecided reports whether a range has a block in which the disks are known to differ.
func (b *backing) isUndecided(sector uint64, size uint32) bool {
	return len(b.undecided.blocks.Within(metadata.Covering(sector, size))) > 0
}

// countUndecided returns how many blocks wait for the operator, and how many blocks of the set have no bit in the bitmap.
// A block with a bit and without protection does not wait: the next resync copies it.
func (b *backing) countUndecided() (waiting, withoutBit uint64) {
	for _, d := range b.undecided.blocks.Runs() {
		n := d.N - b.meta.Bitmap().CountRange(d.First, d.N)
		withoutBit += n
		if d.Protected {
			n = d.N
		}
		waiting += n
	}
	return waiting, withoutBit
}

// offersToKeep reports whether this node, as the target of a resync, asks the source to skip a block.
func (t *syncTarget) offersToKeep(bit uint64) bool {
	return t.v.peer.extended && t.disk.undecided.blocks.Protects(bit, 1)
}

// beforeOffer shortens a resync request of size bytes, so that each block which this node offers to keep has a request of its own.
func (t *syncTarget) beforeOffer(bit uint64, size uint32) uint32 {
	for _, d := range t.disk.undecided.blocks.Within(metadata.Covering(bit*8, size)) {
		if d.Protected && t.v.peer.extended {
			return min(size, uint32(max(d.First, bit+1)-bit)*metadata.BlockSize)
		}
	}
	return size
}

// agreesToKeep reports whether the source skips the block that the target has offered to keep.
func (x *syncRead) agreesToKeep() bool {
	b := x.v.dsk
	return x.offered && !b.gone() && x.block.size <= metadata.BlockSize && b.undecided.blocks.Protects(x.block.sector/8, 1)
}

// logUndecided tells the operator that a decision is pending.
func (v *volume) logUndecided() {
	if v.dsk.gone() {
		return
	}
	n, _ := v.dsk.countUndecided()
	if n == 0 {
		return
	}
	v.r.changes++
	v.logf(Warn, "verify found %d KiB that differ; they are not copied until you choose the good copy. To keep this node's copy: %s. To keep the peer's copy: %s",
		n*4, KeepLocalCommand(v.object()), KeepPeerCommand(v.object()))
	if _, exact := v.dsk.undecided.blocks.Encode(); !exact {
		v.logf(Warn, "The metadata cannot list every block that verify found to differ: after a restart the list includes equal blocks, "+
			"and the resync after a crash of the Primary may copy differing blocks before you choose")
	}
}

// logUnprotected warns at the start of a resync that copies undecided blocks because the peer cannot skip them.
func (rs *resync) logUnprotected() {
	v := rs.v
	b, n := rs.disk, uint64(0)
	for _, d := range b.undecided.blocks.Runs() {
		if d.Protected {
			n += b.meta.Bitmap().CountRange(d.First, d.N)
		}
	}
	if n > 0 && !v.peer.extended {
		v.logf(Warn, "This resync also copies %d KiB that verify found to differ, %s: the peer runs DRBD, "+
			"which cannot distinguish them from written blocks", n*4, direction(rs.isSource()))
	}
}

// logCopied reports at the end of a resync what became of the undecided blocks.
func (rs *resync) logCopied() {
	v := rs.v
	u := &rs.disk.undecided
	if u.copied > 0 {
		v.logf(Info, "%d KiB that verify found to differ were copied %s", u.copied*4, direction(rs.isSource()))
	}
	u.copied = 0
	v.logUndecided()
}

func direction(fromHere bool) string {
	if fromHere {
		return "from this node to the peer"
	}
	return "from the peer to this node"
}

// ownUUIDFlags are the extensions that P_UUIDS announces. DRBD gets none.
func (v *volume) ownUUIDFlags(flags uint64) uint64 {
	if v.r.peer.dialect.Ordered {
		return flags | wire.UUIDKeepsUndecided | wire.UUIDMedia | uuidHistories
	}
	return flags &^ wire.UUIDDecided
}

// takeUUIDFlags notes the extensions in the peer's P_UUIDS, and returns the packet as DRBD would have sent it.
func (v *volume) takeUUIDFlags(u wire.UUIDs) wire.UUIDs {
	if v.r.peer.dialect.Ordered {
		v.peer.extended, v.peer.decided = true, u.Flags&wire.UUIDDecided != 0
		u.Flags &^= wire.UUIDKeepsUndecided | wire.UUIDDecided | wire.UUIDMedia | uuidHistories
	}
	return u
}
