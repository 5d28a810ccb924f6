package snapstore

import (
	"errors"
	"slices"
)

// A snapshot has the damage of the place from which it reads a chunk. For the disk, that is what SetBadBlocks was last
// told, so a repair of the disk heals the snapshot. For a copy, it is the marks that were stored with the copy.

// BadBlocks are the known defects of a disk.
type BadBlocks struct {
	Suspect    Ranges // They differ from the peer's, and either copy may be the right one.
	Unreadable Ranges // A read has failed, but may be tried again. They include Lost.
	Lost       Ranges // A read would return old data.
}

// Equal reports whether both list the same blocks.
func (b BadBlocks) Equal(o BadBlocks) bool {
	return slices.Equal(b.Suspect, o.Suspect) && slices.Equal(b.Unreadable, o.Unreadable) && slices.Equal(b.Lost, o.Lost)
}

// Damage is the known damage of one volume of a snapshot.
type Damage struct{ Suspect, Unreadable Ranges }

// Damage returns the damage of a volume by the IDs of the snapshots. It never waits for I/O.
func (s *Store) Damage(vol int) map[uint64]Damage {
	s.mu.RLock()
	defer s.mu.RUnlock()
	all := map[uint64]Damage{}
	d := Damage{s.bad[vol].Suspect, s.bad[vol].Unreadable}
	whole := s.window(vol, 0, maxVolumeSize, maxVolumeSize)
	for _, l := range slices.Backward(s.index.layers) {
		ofLayer := func(newer Ranges, kind markKind) Ranges {
			return newer.Without(whole.extents(s.copiesNear(l, vol, newer))).With(l.marked(kind, whole))
		}
		d = Damage{ofLayer(d.Suspect, suspect), ofLayer(d.Unreadable, unreadable)}
		beyond := Ranges{{l.size(vol), maxVolumeSize}}
		all[l.id] = Damage{d.Suspect.Without(beyond), d.Unreadable.Without(beyond)}
	}
	return all
}

// copiesNear returns the groups of a layer's copies that touch the ranges.
func (s *Store) copiesNear(l *layer, vol int, ranges Ranges) chunkSet {
	found := chunkSet{}
	for _, e := range ranges {
		s.window(vol, e.Off, e.Len, maxVolumeSize).visit(l.preserved, func(group key, mask uint64) { found[group] = mask })
	}
	return found
}

// knownDamage returns the error for a range within one chunk, which the reader gets from a layer, or from the disk if
// from is nil. The caller holds Store.mu.
func (r *Reader) knownDamage(from *layer, off, n int64) error {
	bad := r.store.bad[r.vol]
	if from != nil {
		w := window{vol: r.vol, off: off, end: off + n}
		bad = BadBlocks{Suspect: from.marked(suspect, w), Lost: from.marked(unreadable, w)}
	}
	switch {
	case bad.Lost.Overlaps(off, n):
		return ErrUnreadable
	case !r.AcceptSuspect && (bad.Suspect.Overlaps(off, n) || r.layer.flags&Distrusted != 0):
		return ErrSuspect
	}
	return nil
}

// readOld reads a chunk from the disk, and replaces what is unreadable by zeros. It cannot wait for a repair, because
// the repair may be waiting for the write that needs this copy.
func (s *Store) readOld(c *oldChunk) error {
	vol, start := c.key.volume(), c.key.chunk()*s.geo.chunk
	err := s.disks[vol].read(vol, c.data, start)
	failed := errors.Is(err, ErrUnreadable)
	if err != nil && !failed {
		return err
	}
	for off := start; off < start+s.geo.chunk; off += BlockSize {
		block := c.data[off-start:][:BlockSize]
		missing := s.bad[vol].Lost.Overlaps(off, BlockSize)
		if failed && !missing {
			err := s.disks[vol].read(vol, block, off)
			if missing = errors.Is(err, ErrUnreadable); err != nil && !missing {
				return err
			}
		}
		if missing {
			clear(block)
			c.missing = append(c.missing, Extent{off, BlockSize})
		}
	}
	return nil
}

// marksOfCopies returns the records that must be committed together with the copies, and reports their missing blocks.
func (s *Store) marksOfCopies(chunks []oldChunk) []record {
	edit, l := markEdit{}, s.index.newest()
	for _, c := range chunks {
		vol, start := c.key.volume(), c.key.chunk()*s.geo.chunk
		suspects := s.bad[vol].Suspect
		if len(c.missing)+len(suspects) == 0 || !s.index.needs(c.key) {
			continue
		}
		for off := start; off < start+s.geo.chunk; off += BlockSize {
			missing := c.missing.Overlaps(off, BlockSize)
			edit.set(l, unreadable, vol, off, missing)
			edit.set(l, suspect, vol, off, !missing && suspects.Overlaps(off, BlockSize))
		}
		if len(c.missing) > 0 && s.options.NotCopied != nil {
			off := c.missing[0].Off
			s.options.NotCopied(vol, off, c.missing[len(c.missing)-1].end()-off)
		}
	}
	return edit.records(s.index)
}
