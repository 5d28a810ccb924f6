package snapstore

import (
	"maps"
	"math/bits"
	"slices"
)

// Extent is a range of a volume.
type Extent struct{ Off, Len int64 }

// Changed returns the parts of the range that were written between two snapshots, which may be
// given in either order. An empty to means now. The extents are sorted and merged, and consist of
// whole chunks as far as the range allows. What only one of the two sizes covers counts as changed.
// So does a block that was repaired after from, because an image of that snapshot may have its bad content.
func (s *Store) Changed(from, to string, vol int, off, n int64) ([]Extent, error) {
	s.mu.RLock()
	layers, smallest, largest, err := s.between(from, to, vol)
	w := s.window(vol, off, n, largest)
	changed := chunkSet{}
	for _, l := range layers {
		w.visit(l.preserved, func(group key, mask uint64) { changed[group] |= mask })
	}
	if i, missing := s.index.byName(from); missing == nil && to != "" {
		for _, l := range s.index.layers[i:] {
			for block := range l.marks[repaired].all() {
				if block.volume() == vol {
					changed.add(s.geo.chunkOf(block))
				}
			}
		}
	}
	s.mu.RUnlock()
	if err != nil {
		return nil, err
	}
	common := w
	common.end = min(w.end, smallest)
	return w.add(common.extents(changed), smallest, largest), nil
}

// between returns the layers that hold the changes between two snapshots, and the two sizes.
func (s *Store) between(from, to string, vol int) (layers []*layer, smallest, largest int64, err error) {
	if s.err != nil {
		return nil, 0, 0, s.err
	}
	all := s.index.layers
	i, err := s.index.byName(from)
	if err != nil {
		return nil, 0, 0, err
	}
	j, size := len(all), s.disks[vol].size
	if to != "" {
		if j, err = s.index.byName(to); err != nil {
			return nil, 0, 0, err
		}
		size = all[j].size(vol)
	} else if s.disks[vol].disk == nil {
		return nil, 0, 0, notAttached(vol)
	}
	return all[min(i, j):max(i, j)], min(size, all[i].size(vol)), max(size, all[i].size(vol)), nil
}

// Zeroes returns the parts of the range that the index knows to be zero. It does no I/O, so it
// does not list zero chunks that are still on the disk.
func (r *Reader) Zeroes(off, n int64) ([]Extent, error) {
	w := r.store.window(r.vol, off, n, r.Size())
	zero, decided := chunkSet{}, chunkSet{}
	r.store.mu.RLock()
	layers, err := r.layers()
	for _, l := range layers {
		w.visit(l.preserved, func(group key, mask uint64) {
			zero[group] |= l.zero[group] &^ decided[group]
			decided[group] |= mask
		})
	}
	r.store.mu.RUnlock()
	return w.extents(zero), err
}

// window is the range of a volume that a query covers.
type window struct {
	vol             int
	off, end, chunk int64
}

func (s *Store) window(vol int, off, n, size int64) window {
	off = max(0, min(off, size))
	return window{vol: vol, off: off, end: off + min(n, size-off), chunk: s.geo.chunk}
}

// visit calls f for the groups of set that touch the window. It walks the smaller of the two.
func (w window) visit(set chunkSet, f func(group key, mask uint64)) {
	if w.off >= w.end {
		return
	}
	first, last := keyOf(w.vol, w.off/w.chunk).group(), keyOf(w.vol, (w.end-1)/w.chunk)
	if (last-first)/groupSize < key(len(set)) {
		for group := first; group <= last; group += groupSize {
			if mask := set[group]; mask != 0 {
				f(group, mask)
			}
		}
		return
	}
	for group, mask := range set {
		if first <= group && group <= last {
			f(group, mask)
		}
	}
}

func (w window) extents(set chunkSet) []Extent {
	var list []Extent
	for _, group := range slices.Sorted(maps.Keys(set)) {
		for mask := set[group]; mask != 0; mask &= mask - 1 {
			off := (group.chunk() + int64(bits.TrailingZeros64(mask))) * w.chunk
			list = w.add(list, off, off+w.chunk)
		}
	}
	return list
}

// add appends the part of a range that is in the window, and merges it with the last extent.
func (w window) add(list []Extent, off, end int64) []Extent {
	off, end = max(off, w.off), min(end, w.end)
	if off >= end {
		return list
	}
	if i := len(list) - 1; i >= 0 && list[i].Off+list[i].Len == off {
		list[i].Len += end - off
		return list
	}
	return append(list, Extent{off, end - off})
}
