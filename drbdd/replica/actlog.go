package replica

import (
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/internal/actlog"
	"example.org/classicha.git/drbdd/replica/internal/sched"
)

// activityLog connects package actlog, which decides which extents are hot, to the disk and its metadata queue.
type activityLog struct {
	actlog.Log
	b     *backing
	off   bool         // al-updates no: nothing is logged
	aging *sched.Timer // It is nil while the log is empty.
}

// openActivityLog starts with an empty log. The room in the metadata limits al-extents, as it does in the kernel.
func (b *backing) openActivityLog() (err error) {
	most := uint32(b.super.MaxExtents())
	if b.opts.ALExtents > most && metadata.Bits(b.usable) > uint64(most)*metadata.ExtentBits {
		b.v.logf(Warn, "al-extents is %d, but the metadata has room for only %d; see THE ACTIVITY LOG in drbdmeta(8)", b.opts.ALExtents, most)
	}
	b.opts.ALExtents = min(b.opts.ALExtents, uint32(b.super.Ring().MaxExtents()))
	b.al = activityLog{b: b, off: !b.opts.ALUpdates}
	b.al.Log, err = actlog.New(&b.super, int(b.opts.ALExtents), b.queueTransaction)
	return err
}

// hold calls run when all extents of the range are hot, which may be at once, and keeps them hot until drop.
func (al *activityLog) hold(sector uint64, size uint32, run func()) {
	switch b := al.b; {
	case b.failed:
		run()
	case al.off && b.super.Flags.Has(metadata.PrimaryInd) && !b.led:
		b.syncSuper(run) // without the log, PRIMARY_IND is all that tells a restart of the writes
	case al.off:
		run()
	default:
		al.Hold(actlog.Range{Sector: sector, Size: size}, run)
	}
}

// holdNow holds the extents if they are hot, which needs no closure. If it returns false, the caller uses hold.
func (al *activityLog) holdNow(sector uint64, size uint32) bool {
	return !al.off && !al.b.failed && al.HoldNow(actlog.Range{Sector: sector, Size: size})
}

// drop gives up the extents that hold got. The write must have ended on this disk, or be marked in the bitmap.
func (al *activityLog) drop(sector uint64, size uint32) {
	if !al.off && !al.b.failed {
		al.Drop(actlog.Range{Sector: sector, Size: size}, al.b.dirtyWrites)
	}
}

// alTransaction is the metadata job that writes a transaction. Its steps report whether they have started I/O.
type alTransaction struct {
	*actlog.Transaction
	b     *backing
	marks []MetaWrite // the bitmap blocks of the evicted extents, if they have changed
}

func (b *backing) queueTransaction() {
	t := &alTransaction{b: b}
	steps := []func() bool{t.plan, t.writeMarks, t.write}
	b.push(&metaJob{log: true, done: []func(){t.done}, stage: func() bool {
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

// plan chooses the extents, and flushes the data if that is needed: for a write to an evicted extent that may still be
// in the cache, or for a bitmap block, whose cleared bits promise stable data. Usually an extent has been idle for so
// long that some flush has covered its writes.
func (t *alTransaction) plan() bool {
	b := t.b
	t.Transaction = b.al.Plan(b.v.sizing.sectors)
	for _, e := range t.Evicted {
		if i := metadata.BlocksOfExtent(e); i < b.bm.Blocks() && b.bm.Dirty(i) {
			t.marks = append(t.marks, b.bitmapWrite(i, 1))
		}
	}
	return (t.Written > b.stableWrites || len(t.marks) > 0) && b.flushData()
}

func (t *alTransaction) writeMarks() bool {
	if len(t.marks) > 0 {
		t.b.writeMeta(t.marks)
	}
	return len(t.marks) > 0
}

// write uses FUA, because all that the transaction depends on is stable by now.
func (t *alTransaction) write() bool {
	block, ok := t.Block()
	if ok {
		b := t.b
		b.v.count.ALWrites++
		b.startMeta(MetaFUA, []MetaWrite{{Off: b.layout.AL + block.Offset, Data: block.Data}})
	}
	return ok
}

func (t *alTransaction) done() {
	if t.b.failed {
		t.b.al.Abandon()
		return
	}
	t.Commit()
	t.b.al.keepAging()
}

func (al *activityLog) keepAging() {
	r := al.b.v.r
	if al.aging != nil || r.retireAfter == 0 || al.Empty() {
		return
	}
	al.aging = r.sched.After(r.retireAfter/actlog.RetireRounds, al.b.scope().do(func() {
		al.aging = nil
		al.Age()
		al.keepAging()
	}))
}
