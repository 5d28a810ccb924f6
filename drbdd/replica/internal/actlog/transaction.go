package actlog

import "example.org/classicha.git/drbdd/metadata"

// Transaction makes extents hot. A crash must find every block that may differ in the log or in the bitmap, so the
// caller makes these stable, one after the other:
//
//  1. the data, at least the first Written writes of the disk
//  2. the bitmap of the Evicted extents
//  3. the Block
//
// It then calls Commit.
type Transaction struct {
	Evicted []uint32 // the extents that leave the log
	Written uint64   // the highest number that Drop was given for one of them

	log     *Log
	fresh   []*slot  // the pending extents
	kept    []*slot  // other extents of the same writes, which must not be evicted meanwhile
	retired []uint16 // the slots that become free
}

// Plan chooses the extents of the transaction that was scheduled. sectors is the size of the device.
func (l *Log) Plan(sectors uint64) *Transaction {
	t := &Transaction{log: l}
	var streams []stream
	for _, w := range l.waiting {
		if !l.fits(w.Range) || len(t.fresh) > 0 && len(t.fresh)+w.extents() > metadata.ALUpdates {
			break
		}
		if s, ok := l.streamOf(w.Range); ok {
			streams = append(streams, s)
		}
		t.add(w.Range)
	}
	t.addAhead(streams, sectors)
	t.retire()
	return t
}

// add takes the extents of a write. One with more cold extents than a transaction holds needs several transactions.
func (t *Transaction) add(r Range) {
	table := &t.log.table
	for e := r.first(); e <= r.last(); e++ {
		if s := table.find(e); s != nil {
			table.hold(s)
			t.kept = append(t.kept, s)
		}
	}
	for e := r.first(); e <= r.last() && !t.full(); e++ {
		if table.find(e) == nil {
			t.assign(e)
		}
	}
}

func (t *Transaction) full() bool { return len(t.fresh)+len(t.retired) == metadata.ALUpdates }

func (t *Transaction) assign(extent uint32) {
	s, old, evicted := t.log.table.assign(extent)
	t.fresh = append(t.fresh, s)
	if evicted {
		t.evict(old)
	}
}

func (t *Transaction) evict(old slot) {
	t.Evicted = append(t.Evicted, old.extent)
	t.Written = max(t.Written, old.written)
}

// Block returns the transaction as it is written to disk, and may be called once. ok is false if there is nothing to
// write, because the waiters have been served or their slots taken since the transaction was scheduled.
func (t *Transaction) Block() (block metadata.LogBlock, ok bool) {
	if len(t.fresh)+len(t.retired) == 0 {
		return block, false
	}
	updates := make([]metadata.SlotUpdate, len(t.fresh))
	for i, s := range t.fresh {
		updates[i] = metadata.SlotUpdate{Slot: s.number, Extent: s.extent}
	}
	for _, number := range t.retired {
		updates = append(updates, metadata.SlotUpdate{Slot: number, Extent: metadata.ALFree})
	}
	block.Data, block.Offset = t.log.disk.Next(nil, updates)
	return block, true
}

// Commit reports that the block is stable, and starts the writes that have waited for it.
func (t *Transaction) Commit() {
	l := t.log
	for _, s := range t.fresh {
		s.pending = false
	}
	l.serveInOrder() // before the transaction lets go of their extents
	for _, s := range append(t.kept, t.fresh...) {
		l.table.release(s)
	}
	l.serveOutOfOrder() // before the next transaction can evict their extents
	l.queued = false
	l.wake()
}
