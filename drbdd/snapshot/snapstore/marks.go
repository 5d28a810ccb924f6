package snapstore

import (
	"iter"
	"maps"
	"math/bits"
	"slices"
)

// BlockSize is the unit of damage.
const BlockSize = page

// markKind is a fact about a block in a layer. The values are stored. The key of a mark counts blocks, not chunks.
type markKind uint8

const (
	unreadable markKind = iota // The layer's copy has zeros in place of the block.
	suspect                    // The layer's copy has content that differed from the peer's.
	repaired                   // The block was repaired on the disk before the next snapshot.
	markKinds
)

// markRecord replaces the marks of one kind for a group of 64 blocks.
type markRecord struct {
	id    uint64
	kind  markKind
	group key
	mask  uint64
}

func (r markRecord) append(b []byte) []byte {
	b = append(be.AppendUint64(append(b, typeMark), r.id), byte(r.kind))
	return be.AppendUint64(be.AppendUint64(b, uint64(r.group)), r.mask)
}

func (r markRecord) apply(x *index) bool {
	i := x.byID(r.id)
	if i < 0 || r.kind >= markKinds || r.group != r.group.group() {
		return false
	}
	if set := x.layers[i].marks[r.kind]; r.mask == 0 {
		delete(set, r.group)
	} else {
		set[r.group] = r.mask
	}
	return true
}

func (c chunkSet) add(k key) { c[k.group()] |= k.bit() }

// all returns the members in any order.
func (c chunkSet) all() iter.Seq[key] {
	return func(yield func(key) bool) {
		for group, mask := range c {
			for ; mask != 0; mask &= mask - 1 {
				if !yield(group + key(bits.TrailingZeros64(mask))) {
					return
				}
			}
		}
	}
}

func (g geometry) chunkOf(block key) key {
	return keyOf(block.volume(), block.chunk()*BlockSize/g.chunk)
}

// markLimit is the number of mark records that fit into the spare half of a log area.
func (g geometry) markLimit() int { return int(min((g.slots+g.zeroGroups)/4, 1<<14)) }

// inheritMarks gives the marks of a deleted layer to the previous one, before that layer gets the copies.
func (x *index) inheritMarks(to, from *layer) {
	for kind := range markKinds {
		for block := range from.marks[kind].all() {
			if kind == repaired || !to.preserved.has(x.geo.chunkOf(block)) {
				to.marks[kind].add(block)
			}
		}
	}
}

func (l *layer) dumpMarks(emit func(record)) {
	for kind := range markKinds {
		for _, group := range slices.Sorted(maps.Keys(l.marks[kind])) {
			emit(markRecord{l.id, kind, group, l.marks[kind][group]})
		}
	}
}

// markEdit collects new masks for one commit.
type markEdit map[markGroup]uint64

type markGroup struct {
	layer *layer
	kind  markKind
	group key
}

func (e markEdit) set(l *layer, kind markKind, vol int, off int64, on bool) {
	block := keyOf(vol, off/BlockSize)
	g := markGroup{l, kind, block.group()}
	mask, edited := e[g]
	if !edited {
		mask = l.marks[kind][g.group]
	}
	if (mask&block.bit() != 0) != on {
		e[g] = mask ^ block.bit()
	}
}

// records returns the records of the edit. If the index has no room for them, all snapshots become Distrusted instead.
func (e markEdit) records(x *index) (records []record) {
	if len(e) == 0 {
		return nil
	}
	count := 0
	for _, l := range x.layers {
		for _, set := range l.marks {
			count += len(set)
		}
	}
	for g, mask := range e {
		if g.layer.marks[g.kind][g.group] == 0 {
			count++
		}
		records = append(records, markRecord{g.layer.id, g.kind, g.group, mask})
	}
	if count > x.geo.markLimit() {
		return x.flagRecords(func(_ uint64, old Flags) Flags { return old | Distrusted })
	}
	return records
}

// marked returns the marked blocks in a window.
func (l *layer) marked(kind markKind, w window) Ranges {
	w.chunk = BlockSize
	found := chunkSet{}
	w.visit(l.marks[kind], func(group key, mask uint64) { found[group] = mask })
	return w.extents(found)
}
