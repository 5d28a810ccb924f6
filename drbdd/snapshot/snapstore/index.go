package snapstore

import (
	"fmt"
	"maps"
	"math/bits"
	"slices"
)

// key identifies a chunk: the volume number is in the top 16 bits, and the chunk number below.
type key uint64

const (
	chunkBits = 48
	groupSize = 64
)

func keyOf(vol int, chunk int64) key { return key(vol)<<chunkBits | key(chunk) }

func (k key) volume() int  { return int(k >> chunkBits) }
func (k key) chunk() int64 { return int64(k & (1<<chunkBits - 1)) }
func (k key) group() key   { return k &^ (groupSize - 1) }
func (k key) bit() uint64  { return 1 << (k % groupSize) }

// chunkSet is a sparse bitmap. It maps the first of 64 neighbouring chunks to a bit for each.
type chunkSet map[key]uint64

func (c chunkSet) has(k key) bool { return c[k.group()]&k.bit() != 0 }

// slotRef says where the copy of a chunk is, and what its checksum must be.
type slotRef struct{ slot, sum uint32 }

// layer is a snapshot with the chunks that were overwritten between it and the next snapshot.
type layer struct {
	createRecord
	uniqueID  string
	source    Source
	flags     Flags
	marks     [markKinds]chunkSet
	protected bool
	preserved chunkSet // It is the union of zero and the keys of data.
	zero      chunkSet
	data      map[key]slotRef

	// Store.mu alone guards these two. They are not stored.
	pins     int
	deleting bool
}

// size returns the size of a volume in the snapshot, or zero if the snapshot lacks the volume.
func (l *layer) size(vol int) int64 {
	for _, v := range l.volumes {
		if v.Number == vol {
			return v.Size
		}
	}
	return 0
}

// index is the state that the records of the log produce. It does no I/O.
type index struct {
	geo        geometry
	layers     []*layer // The oldest comes first.
	slots      slotMap
	zeroGroups int64
	lastID     uint64
	seal       []byte
	warning    warningRecord
}

func newIndex(geo geometry) *index {
	return &index{geo: geo, slots: slotMap{used: make([]uint64, (geo.slots+63)/64)}}
}

func (x *index) newest() *layer {
	if len(x.layers) == 0 {
		return nil
	}
	return x.layers[len(x.layers)-1]
}

func (x *index) byID(id uint64) int {
	return slices.IndexFunc(x.layers, func(l *layer) bool { return l.id == id })
}

func (x *index) byName(name string) (int, error) {
	i := slices.IndexFunc(x.layers, func(l *layer) bool { return l.name == name })
	if i < 0 {
		return 0, fmt.Errorf("%q: %w", name, ErrNotFound)
	}
	return i, nil
}

// firstNeeded returns the first chunk in the range that must be copied before it is written.
// Only the newest snapshot matters: what an older, larger one has beyond it, Resize has preserved.
func (x *index) firstNeeded(vol int, off, end int64) (key, bool) {
	l := x.newest()
	if l == nil {
		return 0, false
	}
	end = min(end, l.size(vol))
	if off >= end {
		return 0, false
	}
	last := keyOf(vol, (end-1)/x.geo.chunk)
	for k := keyOf(vol, off/x.geo.chunk); k <= last; k = k.group() + groupSize {
		if missing := ^l.preserved[k.group()] >> (k % groupSize); missing != 0 {
			k += key(bits.TrailingZeros64(missing))
			return k, k <= last
		}
	}
	return 0, false
}

func (x *index) needs(k key) bool {
	off := k.chunk() * x.geo.chunk
	_, needed := x.firstNeeded(k.volume(), off, off+1)
	return needed
}

func (x *index) apply(records []record) error {
	for _, r := range records {
		if !r.apply(x) {
			return fmt.Errorf("%w: a record of type %d contradicts the index", ErrCorrupt, r.append(nil)[0])
		}
	}
	return nil
}

func (r createRecord) apply(x *index) bool {
	if _, err := x.byName(r.name); err == nil || CheckName(r.name) != nil {
		return false
	}
	impossible := func(v Volume) bool { return v.check() != nil }
	if r.id <= x.lastID || len(x.layers) >= MaxSnapshots || slices.ContainsFunc(r.volumes, impossible) {
		return false
	}
	x.lastID = r.id
	l := &layer{createRecord: r, preserved: chunkSet{}, zero: chunkSet{}, data: map[key]slotRef{}, marks: [markKinds]chunkSet{{}, {}, {}}}
	l.identify()
	x.layers = append(x.layers, l)
	return true
}

// apply passes the chunks that the previous snapshot lacks to that snapshot, and frees the rest.
// No slot that a remaining snapshot reads is freed or moved; readers rely on that.
func (r deleteRecord) apply(x *index) bool {
	i := x.byID(uint64(r))
	if i < 0 {
		return false
	}
	l := x.layers[i]
	x.layers = slices.Delete(x.layers, i, i+1)
	x.zeroGroups -= int64(len(l.zero))
	if i > 0 {
		x.inheritMarks(x.layers[i-1], l)
	}
	for k, ref := range l.data {
		if i == 0 || x.layers[i-1].preserved.has(k) {
			x.slots.release(ref.slot)
		} else {
			x.layers[i-1].addData(k, ref)
		}
	}
	if i > 0 {
		for group, mask := range l.zero {
			x.addZero(x.layers[i-1], group, mask&^x.layers[i-1].preserved[group])
		}
	}
	l.preserved, l.zero, l.data = nil, nil, nil // A reader may keep l alive.
	return true
}

func (r protectRecord) apply(x *index) bool {
	i := x.byID(r.id)
	if i >= 0 {
		x.layers[i].protected = r.on
	}
	return i >= 0
}

func (r dataRecord) apply(x *index) bool {
	l := x.newest()
	if l == nil || l.preserved.has(r.key) {
		return false
	}
	if int64(r.slot) >= x.geo.slots || !x.slots.claim(r.slot) {
		return false
	}
	l.addData(r.key, r.slotRef)
	return true
}

func (r zeroRecord) apply(x *index) bool {
	l := x.newest()
	if l == nil || r.group != r.group.group() || l.preserved[r.group]&r.mask != 0 {
		return false
	}
	x.addZero(l, r.group, r.mask)
	return x.zeroGroups <= x.geo.zeroGroups
}

func (r sealRecord) apply(x *index) bool {
	x.seal = append([]byte(nil), r...)
	return true
}

func (r lastIDRecord) apply(x *index) bool {
	x.lastID = max(x.lastID, uint64(r))
	return true
}

func (l *layer) addData(k key, ref slotRef) {
	l.data[k] = ref
	l.preserved[k.group()] |= k.bit()
}

func (x *index) addZero(l *layer, group key, mask uint64) {
	if mask == 0 {
		return
	}
	if l.zero[group] == 0 {
		x.zeroGroups++
	}
	l.zero[group] |= mask
	l.preserved[group] |= mask
}

// dump emits the records that produce this index from an empty one.
func (x *index) dump(emit func(record)) {
	for _, l := range x.layers {
		emit(l.createRecord)
		if l.source.Node+l.source.State != "" {
			emit(sourceRecord(l.source))
		}
		if l.flags != 0 {
			emit(flagsRecord{l.id, l.flags})
		}
		l.dumpMarks(emit)
		if l.protected {
			emit(protectRecord{l.id, true})
		}
		for _, group := range slices.Sorted(maps.Keys(l.preserved)) {
			zero := l.zero[group]
			if zero != 0 {
				emit(zeroRecord{group, zero})
			}
			for mask := l.preserved[group] &^ zero; mask != 0; mask &= mask - 1 {
				k := group + key(bits.TrailingZeros64(mask))
				emit(dataRecord{k, l.data[k]})
			}
		}
	}
	if x.warning.text != "" {
		emit(x.warning)
	}
	emit(sealRecord(x.seal))
	emit(lastIDRecord(x.lastID))
}
