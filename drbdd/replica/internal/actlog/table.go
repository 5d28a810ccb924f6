package actlog

// table is the slots of the log. No operation depends on their number, which can be 65534, and a slot takes memory
// only once it has been used.
type table struct {
	size     int // al-extents
	byExtent map[uint32]*slot
	freed    []uint16 // These slots were used by extents that have retired.
	round    uint32

	// The idle slots are a doubly linked list.
	oldest, newest *slot
	idle           int
}

type slot struct {
	older, newer *slot  // while it is idle
	written      uint64 // as in the latest Drop
	extent       uint32
	idleSince    uint32 // a round
	holds        int32  // by writes, and by the transaction under way
	number       uint16
	pending      bool // the transaction that makes the extent hot is not stable yet
}

func newTable(size int) table { return table{size: size, byExtent: map[uint32]*slot{}} }

// find returns the slot of an extent, or nil if the extent is cold.
func (t *table) find(extent uint32) *slot { return t.byExtent[extent] }

// spare returns the number of slots that are unused or idle.
func (t *table) spare() int { return t.size - len(t.byExtent) + t.idle }

func (t *table) hold(s *slot) {
	if s.holds++; s.holds > 1 {
		return
	}
	if s.older == nil {
		t.oldest = s.newer
	} else {
		s.older.newer = s.newer
	}
	if s.newer == nil {
		t.newest = s.older
	} else {
		s.newer.older = s.older
	}
	s.older, s.newer = nil, nil
	t.idle--
}

func (t *table) release(s *slot) {
	if s.holds--; s.holds > 0 {
		return
	}
	if s.older = t.newest; s.older == nil {
		t.oldest = s
	} else {
		s.older.newer = s
	}
	t.newest, s.idleSince = s, t.round
	t.idle++
}

func (t *table) removeOldest() *slot {
	s := t.oldest
	t.hold(s)
	delete(t.byExtent, s.extent)
	return s
}

// assign gives a cold extent a spare slot, which is then pending and held once. If that slot was in use, evicted is
// true and old is its previous content.
func (t *table) assign(extent uint32) (s *slot, old slot, evicted bool) {
	if evicted = len(t.byExtent) == t.size; evicted {
		s = t.removeOldest()
	} else if last := len(t.freed) - 1; last >= 0 {
		s, t.freed = &slot{number: t.freed[last]}, t.freed[:last]
	} else {
		s = &slot{number: uint16(len(t.byExtent))}
	}
	old, *s = *s, slot{extent: extent, number: s.number, holds: 1, pending: true}
	t.byExtent[extent] = s
	return s, old, evicted
}
