package snapstore

import "math/bits"

// slotMap records which slots of the file hold a chunk.
type slotMap struct {
	used  []uint64
	count int64
	full  int // The words of used before this one have no free slot.
}

// claim marks a slot as used, and reports whether it was free.
func (m *slotMap) claim(slot uint32) bool {
	if m.used[slot/64]&(1<<(slot%64)) != 0 {
		return false
	}
	m.used[slot/64] |= 1 << (slot % 64)
	m.count++
	for m.full < len(m.used) && ^m.used[m.full] == 0 {
		m.full++
	}
	return true
}

func (m *slotMap) release(slot uint32) {
	m.used[slot/64] &^= 1 << (slot % 64)
	m.count--
	m.full = min(m.full, int(slot/64))
}

// lowestFree returns n free slots, which must exist. The lowest are preferred because a file
// system flushes blocks that were written before without updating its own metadata.
func (m *slotMap) lowestFree(n int) []uint32 {
	slots := make([]uint32, 0, n)
	for i := m.full; len(slots) < n; i++ {
		for free := ^m.used[i]; free != 0 && len(slots) < n; free &= free - 1 {
			slots = append(slots, uint32(i*64+bits.TrailingZeros64(free)))
		}
	}
	return slots
}
