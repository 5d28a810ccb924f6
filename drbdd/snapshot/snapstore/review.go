package snapstore

import (
	"bytes"
	"time"
)

// A block can go bad long before that is noticed, and a write to its neighbour may copy it meanwhile. So whatever
// becomes known about a block of the disk also holds for each copy that has the same content.

// SetBadBlocks replaces the known defects of a disk, which are not stored. Any write that has ended a defect must have
// passed Preserve. Review then applies the change to the existing copies.
func (s *Store) SetBadBlocks(vol int, bad BadBlocks) error {
	return s.change(func() error {
		found := bad.Suspect.Without(s.bad[vol].Suspect)
		for _, l := range s.index.layers {
			for k := range s.copiesNear(l, vol, found).all() {
				if found.Overlaps(k.chunk()*s.geo.chunk, s.geo.chunk) {
					s.unreviewed[k] = true
				}
			}
			for block := range l.marks[suspect].all() {
				if block.volume() == vol && !bad.Suspect.Overlaps(block.chunk()*BlockSize, BlockSize) {
					s.unreviewed[s.geo.chunkOf(block)] = true
				}
			}
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		s.bad[vol] = bad
		return nil
	})
}

// reviewTime is how long one call of Review may start new work, because writes wait for it.
const reviewTime = 100 * time.Millisecond

// Review does a part of the work that SetBadBlocks has left, and reports whether there is more.
func (s *Store) Review() (more bool, _ error) {
	err := s.change(func() error {
		edit, begun := markEdit{}, time.Now()
		for k := range s.unreviewed {
			if more = time.Since(begun) > reviewTime; more {
				break
			}
			delete(s.unreviewed, k)
			s.eachEqualCopy(k, func(l *layer, off int64, _ []byte) {
				edit.set(l, suspect, k.volume(), off, s.bad[k.volume()].Suspect.Overlaps(off, BlockSize))
			})
		}
		return s.commit(edit.records(s.index)...)
	})
	return more && err == nil, err
}

// eachEqualCopy calls f for each block of a chunk that is readable and equal on the disk and in a layer's copy.
func (s *Store) eachEqualCopy(k key, f func(l *layer, off int64, content []byte)) {
	current, start := oldChunk{key: k}, k.chunk()*s.geo.chunk
	copied := make([]byte, s.geo.chunk)
	for _, l := range s.index.layers {
		if !l.preserved.has(k) {
			continue
		}
		if current.data == nil {
			if current.data = alignedBuffer(s.geo.chunk); s.readOld(&current) != nil {
				return
			}
		}
		clear(copied)
		if ref, ok := l.data[k]; ok && s.geo.readSlot(s.file, ref, copied) != nil {
			continue // A Reader gets the same error.
		}
		for i := int64(0); i < s.geo.chunk; i += BlockSize {
			if block := copied[i:][:BlockSize]; !current.missing.Overlaps(start+i, BlockSize) && bytes.Equal(block, current.data[i:][:BlockSize]) {
				f(l, start+i, block)
			}
		}
	}
}

// BeforeRepair takes the place of Preserve for a write that restores what the disk should have contained. The snapshots
// that read the range from the disk get the new data. No other write may run until this one has completed.
func (s *Store) BeforeRepair(vol int, off int64, good []byte) error {
	return s.change(func() error {
		edit, end := markEdit{}, off+int64(len(good))
		if s.index.newest() == nil {
			return nil
		}
		for at := off / BlockSize * BlockSize; at < end; at += BlockSize {
			edit.set(s.index.newest(), repaired, vol, at, true)
		}
		for chunk := off / s.geo.chunk; chunk*s.geo.chunk < end; chunk++ {
			s.eachEqualCopy(keyOf(vol, chunk), func(l *layer, at int64, old []byte) {
				if from, to := max(at, off), min(at+BlockSize, end); from < to && !bytes.Equal(old[from-at:to-at], good[from-off:to-off]) {
					edit.set(l, suspect, vol, at, true)
				}
			})
		}
		return s.commit(edit.records(s.index)...)
	})
}
