package views

import (
	"bytes"
	"io"

	"example.org/classicha.git/drbdd/blockdev/export"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
)

// Flags of NBD's base:allocation and of QEMU's qemu:dirty-bitmap.
const (
	stateHole  = 1 << 0
	stateZero  = 1 << 1
	stateDirty = 1 << 0
)

const (
	holeSize   = 1 << 20  // granularity of base:allocation
	sampleSize = 4 << 10  // the part of such a range that is read first
	scanLimit  = 64 << 20 // bytes that one reply covers
)

// allocation reports ranges of zeroes as holes. A plain partition has no allocation map, so it reads them. A range
// with data usually costs only its sample.
func allocation(base io.ReaderAt) export.MetaContext {
	return export.MetaContext{Name: "base:allocation", Extents: func(off, n int64, first bool) (list []export.Extent, err error) {
		buf := make([]byte, min(n, holeSize))
		for end := off + min(n, scanLimit); off < end && (!first || len(list) < 2); {
			length := min(end-off, holeSize-off%holeSize)
			zero, err := readsZero(base, buf[:min(length, sampleSize)], off)
			if zero {
				zero, err = readsZero(base, buf[:length], off)
			}
			if err != nil {
				return nil, err
			}
			var flags uint32
			if zero {
				flags = stateHole | stateZero
			}
			list = extend(list, length, flags)
			off += length
		}
		return list, nil
	}}
}

func readsZero(r io.ReaderAt, buf []byte, off int64) (bool, error) {
	err := readFull(r, buf, off)
	return err == nil && bytes.Count(buf, []byte{0}) == len(buf), err
}

// dirtyBitmap reports the chunks of a volume that were written between two snapshots.
func (s Spec) dirtyBitmap(vol int) export.MetaContext {
	store, shown, since := s.Store, s.Snapshots[0], s.Snapshots[1]
	return export.MetaContext{Name: "qemu:dirty-bitmap:" + s.Since, Extents: func(off, n int64, _ bool) (list []export.Extent, err error) {
		changed, err := store.Changed(since.Name, shown.Name, vol, off, n)
		if err != nil {
			return nil, err
		}
		// After a drop, one of the names may belong to a new snapshot.
		if err := present(store, since, shown); err != nil {
			return nil, err
		}
		if s.Refusal != nil && off == 0 && len(changed) == 0 {
			// An empty increment would read nothing, and so would succeed on the wrong base.
			changed = []snapstore.Extent{{Len: min(n, snapstore.BlockSize)}}
		}
		end := off + n
		for _, e := range changed {
			list = extend(extend(list, e.Off-off, 0), e.Len, stateDirty)
			off = e.Off + e.Len
		}
		return extend(list, end-off, 0), nil
	}}
}

// extend appends a range, and merges it with the last one if their flags are equal.
func extend(list []export.Extent, length int64, flags uint32) []export.Extent {
	switch last := len(list) - 1; {
	case length == 0:
	case last >= 0 && list[last].Flags == flags:
		list[last].Len += length
	default:
		list = append(list, export.Extent{Len: length, Flags: flags})
	}
	return list
}
