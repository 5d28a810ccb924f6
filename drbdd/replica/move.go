package replica

import "example.org/classicha.git/drbdd/metadata"

// moving brings all metadata of a disk to another place, which may overlap the old one. It
// is one job of the metadata queue: nothing else is written meanwhile. A power cut at any point
// leaves a super block that may be trusted, and a record that leads to it however the disk grows
// before the next start:
//
//	the record names both places
//	the super block at the new place, which says that bitmap and log do not count
//	the record, again: the new place is the one to look at first
//	zeroes over the old place
//	activity log and bitmap at the new one
//	the super block, which says that they count
//	the record names the new place only
type moving struct {
	b        *backing
	to       metadata.Layout
	size     uint64 // sectors of the disk that the new place is for
	old      metadata.Layout
	oldSize  uint64
	wiped    int64 // the old place is zeroed up to here
	log      []MetaWrite
	hot      []metadata.LogBlock
	bits     bitmapWriter
	primary  metadata.Flags // PRIMARY_IND, if it is on record
	finished bool
}

// moveMeta moves the metadata and then calls then, also if the disk fails meanwhile.
func (b *backing) moveMeta(to metadata.Layout, size uint64, then func()) {
	m := &moving{b: b, to: to, size: size}
	steps := []func() bool{m.begin, m.announce, m.settle, m.wipe, m.writeLog, m.writeBitmap, m.complete, m.forget}
	if to.Index != metadata.Internal { // it stays where it is and gets larger; nobody has to look for it
		steps = []func() bool{m.announce, m.writeLog, m.writeBitmap, m.complete}
	}
	total := len(steps)
	b.push(&metaJob{bits: &m.bits, done: []func(){then}, stage: func() bool {
		if !m.finished && m.to == b.layout && len(steps) == total {
			return false // it is there: it was wanted twice
		}
		for len(steps) > 0 {
			if steps[0]() {
				return true
			}
			steps = steps[1:]
		}
		return false
	}})
}

// once makes a step that starts one action of a step that is called until it starts none.
func (m *moving) once(f func()) bool {
	if m.finished = !m.finished; m.finished {
		f()
	}
	return m.finished
}

func (m *moving) begin() bool {
	return m.once(func() {
		m.old, m.oldSize = m.b.layout, m.b.place
		m.b.remember(m.oldSize, m.size)
	})
}

func (m *moving) announce() bool {
	return m.once(func() {
		b := m.b
		m.primary, b.moving = b.recorded&metadata.PrimaryInd, true
		b.layout, b.place = m.to, m.size
		if b.grown != nil && *b.grown == m.to {
			b.grown = nil
		}
		b.super.MdSizeSect, b.super.ALOffset, b.super.BMOffset = m.to.MdSizeSect, m.to.ALOffset, m.to.BMOffset
		m.writeSuper((b.super.Flags | m.primary).Unreliable())
	})
}

// writeSuper writes the super block at its new place.
func (m *moving) writeSuper(flags metadata.Flags) {
	m.b.recorded = flags
	m.b.writeMeta(m.b.superWith(flags))
}

func (m *moving) settle() bool {
	return m.once(func() { m.b.remember(m.size, m.oldSize) })
}

// wipe zeroes the old place as far as it is on the disk. A super block that stays there would be
// found again once the disk has that size, or where somebody remembers it; new storage that is
// assumed to be clean has no rest of it either.
func (m *moving) wipe() bool {
	if m.wiped == 0 {
		m.wiped = m.old.BM
	}
	end := min(m.old.Super+metadata.SuperSize, int64(m.size)*metadata.SectorSize)
	if m.wiped == m.to.Super {
		m.wiped += metadata.SuperSize
	}
	n := min(bitmapRoom*metadata.BlockSize, end-m.wiped) &^ (metadata.BlockSize - 1)
	if m.wiped < m.to.Super {
		n = min(n, m.to.Super-m.wiped)
	}
	if n <= 0 {
		return false
	}
	m.b.writeMeta([]MetaWrite{{Off: m.wiped, Data: make([]byte, n)}})
	m.wiped += n
	return true
}

// writeLog begins the activity log anew at its new place: all its blocks, and as the last those that
// say which extents are hot.
func (m *moving) writeLog() bool {
	b := m.b
	if m.log == nil {
		blank := metadata.InitTransaction().Append(nil)
		for off := int64(0); off < m.to.ALSize; off += metadata.ALBlockSize {
			m.log = append(m.log, MetaWrite{Off: m.to.AL + off, Data: blank})
		}
		if s := b.super; s.RecordTag != 0 {
			s.Health = b.health().encode()
			m.log[len(m.log)-1].Data = s.RecordBlock()
		}
		m.hot = b.al.Restart()
		b.writeMeta(m.log)
		return true
	}
	if len(m.hot) == 0 {
		return false
	}
	block := m.hot[0]
	m.hot = m.hot[1:]
	b.writeMeta([]MetaWrite{{Off: m.to.AL + block.Offset, Data: block.Data}})
	return true
}

func (m *moving) writeBitmap() bool {
	if m.bits.b == nil {
		m.bits.b = m.b
		m.b.bm.MarkAllDirty()
	}
	return m.bits.next()
}

func (m *moving) complete() bool {
	// PRIMARY_IND stays on record if it was: what the log covers is marked before it goes, see syncSuper.
	return m.once(func() {
		m.b.moving = false
		m.writeSuper(m.b.super.Flags | m.primary)
	})
}

func (m *moving) forget() bool {
	return m.once(func() { m.b.remember(m.size, 0) })
}

// remember records for which size of the disk the metadata was placed, as a stage. Without the
// record only a disk that is resized while it is not in use loses its metadata: the shell tells
// that it failed, and it has no other consequence.
func (b *backing) remember(size, also uint64) {
	v, r := b.v, b.v.r
	id := r.id()
	b.pending++
	r.metas[id] = func(bool) {
		b.pending--
		b.step()
		b.idle()
	}
	r.do(Remember{Vol: v.nr, ID: id, Sectors: size, Also: also})
}
