package replica

import (
	"slices"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// Run is a row of 4 KiB blocks.
type Run struct{ First, N uint64 }

// OutOfSync appends to runs what of the volume is marked as out of sync from a block
// on, in ascending order, until runs has no more capacity.
func (r *Resource) OutOfSync(vol int, from uint64, runs []Run) []Run {
	v := r.volume(vol)
	if v == nil || v.dsk.gone() {
		return runs
	}
	bm, undecided := v.dsk.meta.Bitmap(), &v.dsk.undecided.blocks
	for len(runs) < cap(runs) && from < bm.Bits() {
		first := bm.NextSet(from)
		if d := undecided.Within(from, first-from); len(d) > 0 {
			first = max(from, d[0].First)
			from = d[0].End()
		} else if from = bm.NextClear(first); first >= bm.Bits() {
			break
		}
		runs = append(runs, Run{first, from - first})
	}
	return runs
}

// Undecided returns the blocks in which a verify has found the disks to differ, and which nothing has replaced yet.
func (r *Resource) Undecided(vol int) (runs []Run) {
	if v := r.volume(vol); v != nil && !v.dsk.gone() {
		for _, d := range v.dsk.undecided.blocks.Runs() {
			runs = append(runs, Run{d.First, d.N})
		}
	}
	return runs
}

// oos marks a range as out of sync.
func (b *backing) oos(sector uint64, size uint32) {
	first, n := metadata.Covering(sector, size)
	b.meta.MarkWrite(first, n)
	b.taint(first, n)
	if s := b.v.source; s != nil {
		s.remarked += n
	}
}

// setAll marks the whole disk as out of sync, and calls f when that is on disk.
func (b *backing) setAll(f func()) {
	b.sums.ForgetAll() // an operator may have changed the backing disk, and wants that copied
	b.markAll(f)
}

// markAll is setAll for a disk whose checksums stay valid.
func (b *backing) markAll(f func()) {
	b.taint(0, b.meta.Bitmap().Bits())
	b.meta.SetAll(f)
}

// clearing are blocks on their way whose marks go when they have arrived, but for what is marked meanwhile.
type clearing struct {
	sent   []*rsBlock // to the target of a resync, which did not acknowledge them yet
	writes []*rsBlock // of applications, to both disks
}

// bits is a run of bits.
type bits struct{ first, n uint64 }

// taint keeps the bits of a range set even if a block of it is on its way: what
// is written or sent at the moment is older than the mark.
func (b *backing) taint(first, n uint64) {
	each := func(blocks []*rsBlock) {
		for _, x := range blocks {
			if f, m := metadata.Covering(x.sector, x.size); f < first+n && first < f+m {
				x.kept = append(x.kept, bits{first, n})
			}
		}
	}
	if t := b.v.target; t != nil {
		each(t.blocks)
	}
	each(b.v.clearing.sent)
	each(b.v.clearing.writes)
}

// writesClearBits reports whether a write that reaches both disks clears the out-of-sync bits of its blocks.
func writesClearBits(s state.State) bool { return s.Resyncing() || s.Verifying() }

// willClear notes a write that is going to clear the bits of its blocks on both
// nodes.
func (v *volume) willClear(sector uint64, size uint32) *rsBlock {
	x := &rsBlock{sector: sector, size: size}
	v.clearing.writes = append(v.clearing.writes, x)
	return x
}

// cleared forgets such a write; if ok its blocks are in sync now.
func (v *volume) cleared(x *rsBlock, ok bool) {
	if i := slices.Index(v.clearing.writes, x); i >= 0 {
		v.clearing.writes = slices.Delete(v.clearing.writes, i, i+1)
	}
	if !ok || v.dsk.gone() {
		return
	}
	if v.dsk.clear(x) > 0 && v.rs != nil {
		v.r.sched.Soon(func() { // these may have been the last blocks of the resync
			v.source.checkEnd()
			v.target.checkEnd()
		})
	}
}

// clear clears the bits of a block that both nodes have, but for those that were
// marked since it was sent.
func (b *backing) clear(x *rsBlock) (cleared uint64) {
	first, n := metadata.Inside(x.sector, x.size, b.v.sizing.sectors)
	if b.v.source == nil { // the peer may have changed the block where this node could not see it
		b.sums.NoteResync(x.sector, x.size)
	}
	if !x.skipped {
		b.undecided.copied += b.forget(first, n)
	}
	if len(x.kept) == 0 {
		return b.meta.Clear(first, n)
	}
next:
	for i := first; i < first+n; i++ {
		for _, k := range x.kept {
			if i >= k.first && i < k.first+k.n {
				continue next
			}
		}
		cleared += b.meta.Clear(i, 1)
	}
	return cleared
}

// gotOutOfSync marks what the peer changed without sending it.
func (v *volume) gotOutOfSync(d wire.BlockDesc) {
	if !inside(v, d.Sector, d.Size) {
		v.r.protocolError("P_OUT_OF_SYNC beyond end of local disk: %ds + %d", d.Sector, d.Size)
		return
	}
	if b := v.dsk; !b.gone() {
		b.oos(d.Sector, d.Size)
		b.unprotect(metadata.Covering(d.Sector, d.Size))
	}
}
