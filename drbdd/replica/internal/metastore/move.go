package metastore

import "example.org/classicha.git/drbdd/metadata"

// place is where the metadata is on its device.
type place struct {
	layout      metadata.Layout
	diskSectors uint64           // The layout was made for a disk of this size.
	incomplete  bool             // The superblock is at this place, but the bitmap and the log are not yet.
	planned     *metadata.Layout // The disk has been resized, and the metadata has yet to move here.
}

// Layout returns where the metadata is written now.
func (s *Store) Layout() metadata.Layout { return s.place.layout }

// PlanMove notes where the metadata belongs on a resized disk. Nothing is written until Move.
func (s *Store) PlanMove(to metadata.Layout) {
	if to != s.place.layout {
		s.place.planned = &to
	}
}

// DropPlannedMove undoes PlanMove.
func (s *Store) DropPlannedMove() { s.place.planned = nil }

// PlannedMove returns the layout of PlanMove until a Move has reached it.
func (s *Store) PlannedMove() (to metadata.Layout, ok bool) {
	if s.place.planned == nil {
		return to, false
	}
	return *s.place.planned, true
}

// Move brings all metadata to the place for a disk of another size, which may overlap the old place. It is one job. A
// power cut at any point leaves a superblock that can be trusted, and a remembered size that leads to it however the
// disk grows before the next start. The stages are:
//
//  1. Remember both sizes.
//  2. Write the superblock at the new place. It says that the bitmap and the log do not count.
//  3. Remember both sizes, with the new one first.
//  4. Write zeroes over the old place.
//  5. Write the log and the bitmap at the new place.
//  6. Write the superblock, which says that they count.
//  7. Remember only the new size.
//
// External metadata stays where it is and only gets larger, so it needs just the stages 2, 5 and 6.
func (s *Store) Move(to metadata.Layout, diskSectors uint64, done func()) {
	m := &move{store: s, to: place{layout: to, diskSectors: diskSectors}, bitmap: bitmapWriter{store: s}}
	s.enqueue((&job{bitmap: &m.bitmap, stage: m.stage}).whenDone(done))
}

type move struct {
	store    *Store
	from, to place
	steps    []func() bool // The first one is called until it starts no more I/O. The list is nil before the job begins.
	wiped    int64         // The old place is zeroed up to this offset.
	hot      []metadata.LogBlock
	bitmap   bitmapWriter
	primary  metadata.Flags // This is PRIMARY_IND, if that was written before the move.
}

func (m *move) stage() bool {
	if m.steps == nil {
		m.plan()
	}
	for ; len(m.steps) > 0; m.steps = m.steps[1:] {
		if m.steps[0]() {
			return true
		}
	}
	return false
}

func (m *move) plan() {
	s := m.store
	m.from, m.wiped = s.place, s.place.layout.BM
	remember := func(sectors, also uint64) func() bool {
		return once(func() { s.device.RememberSize(sectors, also, s.resume) })
	}
	markBitmap := func() bool {
		s.bitmap.MarkAllDirty()
		return false
	}
	switch oldSize, newSize := m.from.diskSectors, m.to.diskSectors; {
	case m.to.layout == m.from.layout: // An earlier job has made the same move.
	case m.to.layout.Index == metadata.Internal:
		m.steps = []func() bool{
			remember(oldSize, newSize), once(m.announce), remember(newSize, oldSize), m.wipe,
			once(m.blankLog), m.writeHotExtents, markBitmap, m.bitmap.stage, once(m.complete), remember(newSize, 0),
		}
	default:
		m.steps = []func() bool{once(m.announce), once(m.blankLog), m.writeHotExtents, markBitmap, m.bitmap.stage, once(m.complete)}
	}
}

// once makes a step of a function that starts one I/O.
func once(start func()) func() bool {
	started := false
	return func() bool {
		if started {
			return false
		}
		started = true
		start()
		return true
	}
}

func (m *move) announce() {
	s, to := m.store, m.to.layout
	m.primary = s.written.latest & metadata.PrimaryInd
	s.place.layout, s.place.diskSectors, s.place.incomplete = to, m.to.diskSectors, true
	if planned, ok := s.PlannedMove(); ok && planned == to {
		s.DropPlannedMove()
	}
	s.super.MdSizeSect, s.super.ALOffset, s.super.BMOffset = to.MdSizeSect, to.ALOffset, to.BMOffset
	m.writeSuper((s.super.Flags | m.primary).Unreliable())
}

// complete keeps PRIMARY_IND if it was written, because a bit may have been set behind the pass over the bitmap.
func (m *move) complete() {
	m.store.place.incomplete = false
	m.writeSuper(m.store.super.Flags | m.primary)
}

func (m *move) writeSuper(flags metadata.Flags) {
	m.store.written.latest = flags
	m.store.writeSuper(flags)
}

// wipe zeroes the old place as far as it is on the disk, except for the new superblock. An old superblock would be found
// again when the disk has that size, or where that size is remembered. Added storage that the operator declares clean
// must not contain any of it either.
func (m *move) wipe() bool {
	newSuper := m.to.layout.Super
	end := min(m.from.layout.Super+metadata.SuperSize, int64(m.to.diskSectors)*metadata.SectorSize)
	if m.wiped == newSuper {
		m.wiped += metadata.SuperSize
	}
	n := min(pieceBlocks*metadata.BlockSize, end-m.wiped) &^ (metadata.BlockSize - 1)
	if m.wiped < newSuper {
		n = min(n, newSuper-m.wiped)
	}
	if n <= 0 {
		return false
	}
	m.store.write(Write{Off: m.wiped, Data: make([]byte, n)})
	m.wiped += n
	return true
}

// blankLog initializes all blocks of the log at its new place. The last one is the record block, if the disk has one.
func (m *move) blankLog() {
	s, to := m.store, m.to.layout
	var writes []Write
	blank := metadata.InitTransaction().Append(nil)
	for off := int64(0); off < to.ALSize; off += metadata.ALBlockSize {
		writes = append(writes, Write{Off: to.AL + off, Data: blank})
	}
	if super := s.super; super.RecordTag != 0 {
		super.Health = s.device.Health()
		writes[len(writes)-1].Data = super.RecordBlock()
	}
	m.hot = s.log.Restart()
	s.write(writes...)
}

// writeHotExtents writes, one after the other, the transactions that name the extents in the log.
func (m *move) writeHotExtents() bool {
	if len(m.hot) == 0 {
		return false
	}
	block := m.hot[0]
	m.hot = m.hot[1:]
	m.store.write(Write{Off: m.to.layout.AL + block.Offset, Data: block.Data})
	return true
}
