package mdio

import (
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/drbdd/metadata"
)

// Applied is the outcome of ApplyAL.
type Applied struct {
	Replay  metadata.Replay
	Reason  error  // why the log could not be read (metadata.ApplyRule)
	Marked  uint64 // bits set that were clear
	Changed bool   // anything was written
}

// Text is what drbdmeta prints on standard error, empty if nothing is to be told.
func (a Applied) Text() string {
	var b strings.Builder
	for _, x := range a.Replay.BadSlots {
		fmt.Fprintf(&b, "slot number out of range: tr:%d slot:%d\n", x.Transaction, x.Slot)
	}
	if n := a.Replay.Corrupt; n > 0 && a.Reason != metadata.ErrALUnusable {
		old := a.Replay.Format == metadata.AL83
		if old {
			fmt.Fprintf(&b, "%d corrupt or uninitialized AL transactions found\n"+
				"You can safely ignore this if this node was cleanly stopped (no crash).\n", n)
		} else {
			fmt.Fprintf(&b, "%d corrupt AL transactions found\n", n)
		}
	}
	if a.Reason != nil {
		fmt.Fprintln(&b, a.Reason)
		if a.Changed {
			fmt.Fprintln(&b, "Error ignored, no need to apply the AL")
		}
	}
	if a.Marked > 0 {
		fmt.Fprintf(&b, "Marked additional %s as out-of-sync based on AL.\n", metadata.HumanKiB(a.Marked*(metadata.BlockSize/1024)))
	}
	return b.String()
}

// ApplyAL replays the activity log into the on-disk bitmap, initializes the log and
// marks the super block clean, in this order and each stable before the next
// (section 5.2). An error of metadata.ApplyRule also stands in Reason; then nothing
// was written.
func (s *Store) ApplyAL() (Applied, error) {
	return s.applyAL(s.markExtents, func() error { return s.WriteSuper(s.Super.Applied()) })
}

// applyAL is ApplyAL for any format: mark sets the bits of hot extents, finish writes the super block.
func (s *Store) applyAL(mark func([]uint32) (uint64, error), finish func() error) (Applied, error) {
	var a Applied
	var err error
	if a.Replay, err = s.ReadLog(); err != nil {
		return a, err
	}
	hot, ignored, err := metadata.ApplyRule(&s.Super, a.Replay)
	if a.Reason = err; err != nil && !ignored {
		return a, err
	}
	if hot {
		if a.Marked, err = mark(a.Replay.Extents); err != nil {
			return a, err
		}
		if err := s.sync(); err != nil {
			return a, err
		}
	}
	a.Changed = a.Marked > 0
	if a.Replay.Format != metadata.ALInitialized || a.Replay.Corrupt > 0 {
		a.Changed = true
		if err := s.InitLog(); err != nil {
			return a, err
		}
		if err := s.sync(); err != nil {
			return a, err
		}
	}
	if !s.Super.NeedApplyAL() {
		return a, nil
	}
	a.Changed = true
	return a, finish()
}

// markExtents sets the bits of hot extents on disk. It takes the bitmap in pieces of up to one chunk, because a large log
// can touch 65534 blocks, and the resource cannot start before this has ended.
func (s *Store) markExtents(extents []uint32) (marked uint64, err error) {
	size := min(metadata.BitmapBytes(s.Super.LaSizeSect), s.Layout.BMSize)
	blockAt := func(i int) int64 { return int64(metadata.BlocksOfExtent(extents[i])) * metadata.BlockSize }
	var piece []byte
	for len(extents) > 0 && blockAt(0) < size { // ascending: the rest lies behind the device as well
		off, n := blockAt(0), 1
		for n < len(extents) && blockAt(n) < min(off+chunk, size) {
			n++
		}
		length := int(min(blockAt(n-1)+metadata.BlockSize, size) - off)
		piece = slices.Grow(piece[:0], length)[:length]
		if _, err := s.Dev.ReadAt(piece, s.Layout.BM+off); err != nil {
			return marked, fmt.Errorf("read bitmap: %w", err)
		}
		if m := metadata.MarkExtents(piece, off, extents[:n]); m > 0 {
			marked += m
			if _, err := s.Dev.WriteAt(piece, s.Layout.BM+off); err != nil {
				return marked, fmt.Errorf("write bitmap: %w", err)
			}
		}
		extents = extents[n:]
	}
	return marked, nil
}
