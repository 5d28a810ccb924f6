package metastore

import (
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/wire"
)

// Bitmap is the part of metadata.Bitmap that changes nothing. A set bit is a block of 4 KiB that is out of sync.
type Bitmap interface {
	wire.BitSource
	Count() uint64
	CountRange(first, n uint64) uint64
	Test(bit uint64) bool
}

// Bitmap returns the bitmap in memory.
func (s *Store) Bitmap() Bitmap { return s.bitmap }

// MarkWrite sets the bits of a write that has missed one of the disks. On a node with PRIMARY_IND the activity log
// covers them, and the Store writes them before that ends.
func (s *Store) MarkWrite(first, n uint64) {
	s.bitmap.Set(first, n)
	if s.super.Flags.Has(metadata.PrimaryInd) {
		s.loggedBits++
	}
}

// MarkFound sets the bits of blocks that were found to differ. They survive a power cut only after SyncBitmap.
func (s *Store) MarkFound(first, n uint64) { s.bitmap.Set(first, n) }

// MergePeerBitmap returns a receiver that sets the bits of the peer's bitmap, as MarkFound does.
func (s *Store) MergePeerBitmap(d wire.Dialect) *wire.BitmapReceiver {
	return wire.NewBitmapReceiver(d, s.bitmap)
}

// Clear clears the bits of blocks that both disks have now, and returns how many were set. The local write must have
// completed, but need not be stable.
func (s *Store) Clear(first, n uint64) uint64 { return s.bitmap.Clear(first, n) }

// ClearAll clears all bits, for an operator who declares the disks equal.
func (s *Store) ClearAll() { s.bitmap.ClearAll() }

// SetAll marks the whole disk as out of sync, and calls done, which may be nil, when that is stable. FULL_SYNC in the
// superblock is enough for that. The bitmap follows in the background, and the flag is removed when it is complete.
func (s *Store) SetAll(done func()) {
	s.bitmap.SetAll()
	s.super.Flags |= metadata.FullSync
	s.SyncSuper(done)
	w := &bitmapWriter{store: s}
	s.filling = w
	s.enqueue((&job{stage: w.stage, bitmap: w}).whenDone(func() { s.endFullSyncFlag(w) }))
}

// endFullSyncFlag follows the pass of a SetAll, unless a later one has replaced it. A second pass writes the blocks that
// have changed behind the first. The last superblock of a failed disk must keep the flag.
func (s *Store) endFullSyncFlag(w *bitmapWriter) {
	if s.filling != w {
		return
	}
	s.filling = nil
	s.SyncBitmap(func() {
		if s.filling == nil && !s.device.Failed() {
			s.super.Flags &^= metadata.FullSync
			s.SyncSuper(nil)
		}
	})
}

// SyncBitmap makes the completed data writes stable, and then the changes of the bitmap. done may be nil.
func (s *Store) SyncBitmap(done func()) {
	w := &bitmapWriter{store: s}
	s.enqueue((&job{stage: w.stage, bitmap: w}).whenDone(done))
}

// SyncSetBits calls done when the superblock and all bits that are set now are stable. While FULL_SYNC stands for those
// bits, it does not wait for the bitmap.
func (s *Store) SyncSetBits(done func()) {
	if s.filling == nil {
		s.SyncBitmap(nil)
	}
	s.SyncSuper(done)
}

// pieceBlocks is the number of blocks that one stage writes: 4 MiB, which is the bitmap of 128 GiB.
const pieceBlocks = 1024

// bitmapWriter makes one pass over the changed blocks of the bitmap. For each piece it copies the blocks, flushes the
// data, and writes the copy. The copy comes first because the flush does not cover the data of a bit that is cleared
// later. The data is flushed even if no block has changed.
//
// A block counts as written once it is copied, so a pass that has begun must be finished.
type bitmapWriter struct {
	store         *Store
	next          int // This is the next block to look at, or -1 at the end.
	piece         []Write
	copied        bool // The piece is waiting for its flush.
	betweenPieces bool // The last stage has written a piece, and more may follow.
}

func (w *bitmapWriter) stage() bool {
	w.betweenPieces = false
	if !w.copied {
		if w.next < 0 {
			return false
		}
		w.piece, w.next = w.store.copyPiece(w.next)
		w.copied = true
		if w.store.flushStage() {
			return true
		}
	}
	w.copied = false
	if len(w.piece) == 0 {
		return w.stage()
	}
	w.betweenPieces = w.next >= 0
	w.store.write(w.piece...)
	return true
}

// copyPiece takes up to pieceBlocks changed blocks from block i on, and joins neighbours into one write. next is -1 if
// there are no more.
func (s *Store) copyPiece(i int) (piece []Write, next int) {
	for room := pieceBlocks; room > 0; {
		if i = s.bitmap.NextDirty(i); i < 0 {
			return piece, -1
		}
		n := 1
		for n < room && i+n < s.bitmap.Blocks() && s.bitmap.Dirty(i+n) {
			n++
		}
		piece = append(piece, s.copyBlocks(i, n))
		i, room = i+n, room-n
	}
	return piece, i
}

func (s *Store) copyBlocks(first, n int) Write {
	data := make([]byte, 0, n*metadata.BlockSize)
	for i := first; i < first+n; i++ {
		s.bitmap.MarkWritten(i)
		s.stats.BitmapWrites++
		data = s.bitmap.AppendBlock(data, i)
	}
	return Write{Off: s.place.layout.BM + int64(first)*metadata.BlockSize, Data: data}
}
