package replica

import (
	"time"

	"example.org/classicha.git/drbdd/wire"
)

// This file decides what becomes of a discard. A discard frees space or is refused, it does not allocate, and both
// disks read zeroes afterwards.
//
// A loop device sends the same request for a discard and for zeroes that may be unmapped. That request is called a
// hole here: it is refused wherever a discard is, and it must read as zeroes whatever the disk does with discards.
//
//	disk                                 discard         hole, P_RS_DEALLOCATED   the Primary
//	unmaps, and guarantees zeroes        Discard         Zero, Unmap              accepts
//	discards, discard-zeroes-if-aligned  SparseTrusted   SparseChecked            accepts
//	any other                            SparseCompared  SparseCompared           refuses
//
// P_RS_DEALLOCATED frees space only with rs-discard-granularity: see resynczeroes.go.

// Sparse says how a Zero action avoids allocating space on a disk that cannot zero by unmapping.
type Sparse uint8

// The ways to zero a range.
const (
	NotSparse      Sparse = iota // write zeroes if the disk has no faster way
	SparseCompared               // read the range, and write zeroes only over what is not zero
	SparseChecked                // discard the aligned part, then do the same as SparseCompared
	SparseTrusted                // discard the aligned part, and compare only the edges
)

// minThinChunk is the smallest chunk size of dm-thin, in bytes.
const minThinChunk = 64 << 10

// discards describes how a backing disk frees space.
type discards struct {
	supported   bool   // the disk accepts discards
	zeroes      bool   // it guarantees that a discarded range reads as zeroes
	leavesData  bool   // a checked discard did not read as zeroes, so discard-zeroes-if-aligned is wrong for it
	granularity uint32 // bytes of the smallest range that it frees; 0 if unknown

	unreliableZeroes bool // see Attach.UnreliableZeroes
}

func newDiscards(d Attach) discards {
	return discards{supported: d.CanDiscard, zeroes: d.DiscardZeroes, granularity: d.DiscardGranularity, unreliableZeroes: d.UnreliableZeroes}
}

// announcedLimits are the queue limits for P_SIZES. A disk that accepts discards always announces that they read as
// zeroes, because the receiving side sees to that without allocating.
func announcedLimits(d Attach) wire.QueueLimits {
	l := d.Limits
	if d.CanDiscard {
		l.Discard, l.DiscardZeroes = 1, 1
	}
	return l
}

// noDiscards says why discards are not sent to this disk; it is empty if they are.
func (b *backing) noDiscards() string {
	switch c := b.discards; {
	case !c.supported:
		return "the backing device does not support discards (see lsblk -D)"
	case c.zeroes:
		return ""
	case !b.opts.DiscardZeroesIfAligned:
		return "the backing device does not guarantee zeroes after a discard, and discard-zeroes-if-aligned is no " +
			"(change it with drbdadm disk-options --discard-zeroes-if-aligned=yes)"
	case c.leavesData:
		return "the backing device did not read as zeroes after a discard (set discard-zeroes-if-aligned no on both nodes)"
	}
	return ""
}

// peerNoDiscards says why a discard would allocate space on the peer's disk; it is empty if it would not.
func (v *volume) peerNoDiscards() string {
	p, s := &v.r.peer, v.peer.sizes
	switch {
	case !v.connected():
		return ""
	case !v.r.canSend(Discard):
		return "the peer's protocol version does not support discards (upgrade the peer)"
	case !s.HasLimits || s.DSize == 0 || v.st.PDisk < wire.Inconsistent:
		return ""
	case s.Limits.Discard == 0:
		return "the peer's backing device does not support discards (see lsblk -D on the peer)"
	case p.dialect.Ordered && s.Limits.DiscardZeroes == 0:
		return "the peer's release of drbdd would write zeroes instead (upgrade the peer)"
	}
	return ""
}

// noDiscards says why the device refuses discards at the moment; it is empty if it accepts them.
func (v *volume) noDiscards() string {
	if b := v.dsk; !b.gone() {
		if why := b.noDiscards(); why != "" {
			return why
		}
	}
	return v.peerNoDiscards()
}

// refusesDiscard reports whether q is a discard or a hole that a disk could only carry out by writing, or for which a
// snapshot store has no room. A request that was issued before is never refused, because one disk may have carried it
// out already.
func (q *appReq) refusesDiscard() bool {
	v := q.v
	if q.Op != Discard && !q.Hole || q.issued {
		return false
	}
	why := v.noDiscards()
	if why == "" {
		why = v.claimDiscardRoom(q.Size)
	}
	if why != "" && (why != v.discardsRefused || v.r.sched.Now().Sub(v.refusalLogged) > 24*time.Hour) {
		v.discardsRefused, v.refusalLogged = why, v.r.sched.Now()
		v.logf(Info, "discards are refused: %s", why)
	}
	return why != ""
}

// freeing turns d into the action that frees its range on this disk. With exact, the range reads as zeroes even if
// discard-zeroes-if-aligned is wrong for the disk.
func (b *backing) freeing(d Disk, exact bool) Disk {
	d.Op, d.Unmap = Zero, true
	switch {
	case b.noDiscards() != "":
		d.Sparse = SparseCompared
	case b.discards.zeroes && !exact:
		d.Op = Discard
	case b.discards.zeroes:
	case exact:
		d.Sparse = SparseChecked
	default:
		d.Sparse = SparseTrusted
	}
	return d
}

// diskAction is the local part of a write, a discard or zeroes.
func (q *appReq) diskAction(b *backing) Disk {
	d := Disk{Op: q.Op, Sector: q.Sector, Size: q.Size, FUA: q.FUA, Unmap: q.Unmap, Buf: q.Buf}
	if q.Op == Discard || q.Hole {
		return b.freeing(d, q.Hole)
	}
	return d
}

// trimsHole reports whether q is a hole that is sent as P_TRIM, and with which additional flags.
//
// drbdd is told by DP_ZEROES that the range must read as zeroes. The kernel has no such request: it fills a thin volume
// for P_ZEROES, and for P_TRIM it relies on its discard-zeroes-if-aligned, which is on by default even for disks that
// ignore discards. So the kernel gets P_TRIM only if its disk may be a thin volume, which always announces an optimal
// I/O size of at least one chunk, and only if the hole is large enough to free a chunk.
func (q *appReq) trimsHole() (wire.DPFlags, bool) {
	switch {
	case !q.Hole:
		return 0, false
	case q.v.r.peer.dialect.Ordered:
		return wire.DPZeroes, true
	}
	return 0, q.v.peer.sizes.Limits.IOOpt >= minThinChunk && q.Size >= minThinChunk
}

// peerDiscard is the action for a P_TRIM. A peer without P_ZEROES sends P_TRIM for zeroes, too.
func (w *peerWrite) peerDiscard(flags wire.DPFlags) Disk {
	exact := flags&wire.DPZeroes != 0 || w.v.r.peer.dialect.Features&wire.FeatWZeroes == 0
	return w.b.freeing(w.disk, exact)
}

// noteDiscard stops the use of discards on a disk on which one left data behind. Otherwise each later hole would be
// discarded and then written again.
func (b *backing) noteDiscard(done DiskDone) {
	if !done.DiscardLeftData || b.discards.leavesData {
		return
	}
	b.discards.leavesData = true
	b.v.r.changes++
	b.v.logf(Warn, "discards are disabled until the next attach: %s", b.noDiscards())
}

// thinBlocks is rs-discard-granularity in blocks of 4 KiB, rounded up to a multiple of the disk's discard granularity.
// It is 0 if the option is off, or if the disk or the peer cannot use it.
func (t *syncTarget) thinBlocks() uint64 {
	b := t.disk
	if b.opts.RSDiscard == 0 || b.noDiscards() != "" || !t.v.peerReportsZeroes() {
		return 0
	}
	unit := max(1, (uint64(b.discards.granularity)+4095)/4096)
	blocks := (uint64(b.opts.RSDiscard) + 4095) / 4096
	return (blocks + unit - 1) / unit * unit
}
