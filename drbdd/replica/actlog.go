package replica

import (
	"slices"

	"example.org/classicha.git/drbdd/metadata"
)

// activityLog decides which extents of 4 MiB may be written to without a
// metadata update (drbd-metadata 5). A write holds its extents until both
// nodes have it for good; extents that nobody holds stay hot until their slot
// is wanted, the one that was used longest ago first.
//
// Order, for a slot that is given to another extent: what was written is made
// stable, the bits of the old extent are written, then the transaction, then
// writes to the new extent may start.
type activityLog struct {
	b      *backing
	log    *metadata.Log
	slots  map[uint32]*alSlot
	free   []int
	lru    []*alSlot // nobody holds these, oldest use first
	want   []*alWait // in order
	queued bool      // a job is in the metadata queue
	off    bool      // al-updates no: nothing is logged
}

type alSlot struct {
	extent uint32
	slot   int
	refs   int
	ready  bool // the transaction is stable
}

type alWait struct {
	first, last uint32
	run         func()
}

func newActivityLog(b *backing) (activityLog, error) {
	n := int(b.opts.ALExtents)
	ring := b.super.Ring()
	l, err := metadata.NewLog(ring, n)
	if err != nil {
		return activityLog{}, err
	}
	al := activityLog{b: b, log: l, slots: map[uint32]*alSlot{}, off: !b.opts.ALUpdates}
	for i := range n {
		al.free = append(al.free, i)
	}
	return al, nil
}

// extentsOf are the first and last extent of a range.
func extentsOf(sector uint64, size uint32) (first, last uint32) {
	return uint32(sector >> 13), uint32((sector + uint64(size+511)/512 - 1) >> 13)
}

// hold calls run when all extents of the range are hot, and keeps them so until
// drop. It does that at once if it can.
func (al *activityLog) hold(sector uint64, size uint32, run func()) {
	first, last := extentsOf(sector, size)
	switch b := al.b; {
	case b.failed:
		run()
	case al.off && b.super.Flags.Has(metadata.PrimaryInd) && !b.led:
		b.syncSuper(run) // without the log, PRIMARY_IND is all that tells a restart of the writes
	case al.off || (len(al.want) == 0 && al.take(first, last)):
		run()
	default:
		al.want = append(al.want, &alWait{first, last, run})
		al.wake()
	}
}

// take holds extents that are hot already.
func (al *activityLog) take(first, last uint32) bool {
	for e := first; e <= last; e++ {
		if s := al.slots[e]; s == nil || !s.ready {
			return false
		}
	}
	for e := first; e <= last; e++ {
		al.ref(al.slots[e])
	}
	return true
}

func (al *activityLog) ref(s *alSlot) {
	if s.refs == 0 {
		al.lru = slices.DeleteFunc(al.lru, func(o *alSlot) bool { return o == s })
	}
	s.refs++
}

func (al *activityLog) unref(s *alSlot) {
	if s.refs--; s.refs == 0 {
		al.lru = append(al.lru, s)
	}
}

// drop gives the extents of a range up that hold got.
func (al *activityLog) drop(sector uint64, size uint32) {
	if al.off || al.b.failed {
		return
	}
	first, last := extentsOf(sector, size)
	for e := first; e <= last; e++ {
		if s := al.slots[e]; s != nil && s.refs > 0 {
			al.unref(s)
		}
	}
	if len(al.want) > 0 {
		al.wake()
	}
}

// active is the number of extents that somebody holds.
func (al *activityLog) active() int { return len(al.slots) - len(al.lru) }

// serve lets those go on, in order, whose extents are hot.
func (al *activityLog) serve() {
	for len(al.want) > 0 && al.take(al.want[0].first, al.want[0].last) {
		w := al.want[0]
		al.want = al.want[1:]
		w.run()
	}
}

// wake serves those who wait, and starts a transaction for the first of them
// that needs one.
func (al *activityLog) wake() {
	al.serve()
	if len(al.want) == 0 || al.queued || !al.canServe(al.want[0]) {
		return
	}
	al.queued = true
	t := &alTransaction{al: al}
	steps := []func() bool{t.plan, t.writeMarks, t.write}
	al.b.push(&metaJob{log: true, done: []func(){t.done}, stage: func() bool {
		for len(steps) > 0 {
			step := steps[0]
			steps = steps[1:]
			if step() {
				return true
			}
		}
		return false
	}})
}

// canServe tells whether there are slots for all extents of a waiter.
func (al *activityLog) canServe(w *alWait) bool {
	need, idle := 0, len(al.free)+len(al.lru)
	for e := w.first; e <= w.last; e++ {
		if s := al.slots[e]; s == nil {
			need++
		} else if s.refs == 0 {
			idle-- // must not be taken for another extent
		}
	}
	return need <= idle
}

// release lets everybody go on: the disk is gone, nothing will be written to it.
func (al *activityLog) release() {
	ws := al.want
	al.want = nil
	for _, w := range ws {
		w.run()
	}
}

// alTransaction makes extents of those who wait hot. Its steps tell whether they have started I/O.
type alTransaction struct {
	al    *activityLog
	held  []*alSlot   // hot extents of those who wait, kept from being replaced
	fresh []*alSlot   // not hot yet
	marks []MetaWrite // the bitmap of those that are replaced
}

// plan chooses the extents, and has the data made stable if others leave the log for them.
func (t *alTransaction) plan() bool {
	al, replaces := t.al, false
	for _, w := range al.want {
		if len(t.fresh)+int(w.last-w.first)+1 > metadata.ALUpdates && len(t.fresh) > 0 || !al.canServe(w) {
			break
		}
		for e := w.first; e <= w.last; e++ {
			if s := al.slots[e]; s != nil {
				al.ref(s)
				t.held = append(t.held, s)
			} else if len(t.fresh) < metadata.ALUpdates {
				replaces = t.place(e) || replaces
			}
		}
	}
	return replaces && al.b.flushData()
}

// place gives an extent a free slot, or that of the extent which was used longest ago.
func (t *alTransaction) place(e uint32) (replaces bool) {
	al, s := t.al, &alSlot{extent: e, refs: 1}
	if n := len(al.free); n > 0 {
		s.slot, al.free = al.free[n-1], al.free[:n-1]
	} else {
		old := al.lru[0]
		al.lru = al.lru[1:]
		delete(al.slots, old.extent)
		s.slot, replaces = old.slot, true
		if i := metadata.BlocksOfExtent(old.extent); i < al.b.bm.Blocks() && al.b.bm.Dirty(i) {
			t.marks = append(t.marks, al.b.bitmapWrite(i, 1))
		}
	}
	al.slots[e] = s
	t.fresh = append(t.fresh, s)
	return replaces
}

func (t *alTransaction) writeMarks() bool {
	if len(t.marks) > 0 {
		t.al.b.writeMeta(t.marks)
	}
	return len(t.marks) > 0
}

func (t *alTransaction) write() bool {
	if len(t.fresh) == 0 {
		return false
	}
	al, b := t.al, t.al.b
	ups := make([]metadata.SlotUpdate, len(t.fresh))
	for i, s := range t.fresh {
		ups[i] = metadata.SlotUpdate{Slot: uint16(s.slot), Extent: s.extent}
	}
	block, off := al.log.Next(nil, ups)
	b.v.count.ALWrites++
	b.writeMeta([]MetaWrite{{Off: b.layout.AL + off, Data: block}})
	return true
}

func (t *alTransaction) done() {
	al := t.al
	al.queued = false
	if al.b.failed {
		al.release()
		return
	}
	for _, s := range t.fresh {
		s.ready = true
	}
	// Those who wait take their own hold; ours only kept the extents in place.
	al.serve()
	for _, s := range append(t.held, t.fresh...) {
		al.unref(s)
	}
	al.wake()
}
