package replica

import (
	"slices"
	"time"

	"example.org/classicha.git/drbdd/metadata"
)

// metaQueue writes metadata of one disk, one job after the other. A job goes
// through stages; each is a flush of the data or a Meta action, and the next
// begins when it is stable. That is how orders are kept that a crash must not
// break: data, then bitmap, then activity log, then what refers to them.
type metaQueue struct {
	jobs    []*metaJob
	busy    bool
	writing uint64        // ID of the Meta action under way, or 0
	since   time.Time     // when that action began
	filling *bitmapWriter // of the latest setAll, until it has ended
}

// metaJob is one job. stage starts the I/O of the next stage; it returns false when there are no more.
type metaJob struct {
	super bool          // writes the super block and nothing else
	log   bool          // is a transaction of the activity log
	bits  *bitmapWriter // not nil if the job writes the bitmap: other jobs may run between its pieces
	began bool
	stage func() bool
	done  []func()
}

// push adds a job.
func (b *backing) push(j *metaJob) {
	b.meta.jobs = append(b.meta.jobs, j)
	b.pump()
}

// pump runs the first job until it waits for I/O.
func (b *backing) pump() {
	q := &b.meta
	for !q.busy && len(q.jobs) > 0 {
		if b.gone() {
			b.dropJobs()
			return
		}
		b.letOthersPass()
		j := q.jobs[0]
		q.busy, j.began = true, true
		if j.stage() {
			continue // the stage's I/O calls back
		}
		q.busy = false
		q.jobs = q.jobs[1:]
		for _, f := range j.done {
			f()
		}
	}
}

// letOthersPass reorders the queue when a bitmap job is between two pieces, because the whole bitmap of a large disk
// takes seconds to write. Nothing depends on the job of setAll, so it goes to the end of the queue. Any other lets one
// transaction of the activity log pass, for which applications wait; but not before PRIMARY_IND is on disk, because a
// restart would ignore the activity log until then.
func (b *backing) letOthersPass() {
	jobs := b.meta.jobs
	first := jobs[0]
	if first.bits == nil || !first.bits.between {
		return
	}
	first.bits.between = false
	if first.bits == b.meta.filling {
		b.meta.jobs = append(jobs[1:], first)
		return
	}
	if i := slices.IndexFunc(jobs, func(j *metaJob) bool { return j.log }); i > 0 && b.led {
		t := jobs[i]
		copy(jobs[1:i+1], jobs[:i])
		jobs[0] = t
	}
}

// step goes on with the job after a stage.
func (b *backing) step() {
	b.meta.busy = false
	b.pump()
}

// dropJobs ends all jobs of a disk that is gone: what waits for them goes on and
// finds that out.
func (b *backing) dropJobs() {
	jobs := b.meta.jobs
	b.meta.jobs = nil
	b.v.r.sched.Soon(func() {
		for _, j := range jobs {
			for _, f := range j.done {
				f()
			}
		}
	})
}

// writeMeta starts a Meta action as a stage.
func (b *backing) writeMeta(ws []MetaWrite) { b.startMeta(MetaFlush, ws) }

// startMeta is writeMeta with a choice of how the writes become stable.
func (b *backing) startMeta(sync MetaSync, ws []MetaWrite) {
	if !b.opts.MDFlushes {
		sync = MetaNoFlush
	}
	v, r := b.v, b.v.r
	id, late := r.id(), b.watchIO()
	b.pending++
	b.meta.writing, b.meta.since = id, r.sched.Now()
	r.metas[id] = func(ok bool) {
		late.Stop()
		b.pending--
		b.meta.writing = 0
		if !ok {
			b.v.metaFailed(b)
		}
		v.record.metaEnded(ok)
		b.step()
		b.idle()
	}
	r.do(Meta{Vol: v.nr, ID: id, Writes: ws, Sync: sync})
}

// superWrite is the super block as it stands now, and its record block. They need no order.
func (b *backing) superWrite() []MetaWrite {
	b.superDirty = false
	flags := b.super.Flags
	if b.moving { // a disk that is given up meanwhile
		flags = flags.Unreliable()
	}
	return b.superWith(flags)
}

// superWith is the super block with other flags. It knows of new storage when the marks of that are on
// disk: what else writes it may come first.
func (b *backing) superWith(flags metadata.Flags) []MetaWrite {
	s := b.super
	s.Flags, s.LaSizeSect = flags, min(s.LaSizeSect, b.marked)
	s.Differences, _ = b.undecided.blocks.Encode()
	s.Lost, s.Health = b.media.lost.encode(), b.health().encode()
	b.v.record.writingSuper(&s)
	if b.moving {
		s.RecordTag = 0 // It holds the records itself until the log has moved.
	}
	ws := []MetaWrite{{Off: b.layout.Super, Data: s.Append(make([]byte, 0, metadata.SuperSize))}}
	if s.RecordTag != 0 {
		ws = append(ws, MetaWrite{Off: b.layout.RecordBlockOffset(), Data: s.RecordBlock()})
	}
	return ws
}

// syncSuper writes the super block and calls f when it is stable. Jobs that did
// not begin yet are shared.
func (b *backing) syncSuper(f func()) {
	q := &b.meta
	if n := len(q.jobs); n > 0 && q.jobs[n-1].super && !q.jobs[n-1].began {
		if f != nil {
			q.jobs[n-1].done = append(q.jobs[n-1].done, f)
		}
		return
	}
	j := &metaJob{super: true}
	if f != nil {
		j.done = append(j.done, f)
	}
	marks := b.logMarks()
	over, led := false, false
	j.stage = func() bool {
		if marks() {
			return true
		}
		if over {
			b.led, b.replaced = led, 0
			return false
		}
		over, led = true, b.super.Flags.Has(metadata.PrimaryInd)
		b.replaced, b.recorded = b.recorded, b.super.Flags
		b.writeMeta(b.superWrite())
		return true
	}
	b.push(j)
}

// logMarks makes the stages before PRIMARY_IND goes, without which the activity log does not count. They write the marks
// of what the log covers, also those that come while the disk is flushed for the others.
func (b *backing) logMarks() func() bool {
	goes := func() bool { return b.recorded.Has(metadata.PrimaryInd) && !b.super.Flags.Has(metadata.PrimaryInd) }
	var w *bitmapWriter
	upto := b.logged + 1 // nothing is written yet
	return func() bool {
		for w != nil || goes() && upto != b.logged {
			if w == nil {
				w, upto = &bitmapWriter{b: b}, b.logged
			}
			if w.next() {
				return true
			}
			w = nil
		}
		return false
	}
}

// bitmapRoom is how many bitmap blocks one Meta action takes: 4 MiB, the bitmap of 128 GiB.
const bitmapRoom = 1024

// bitmapWrites takes up to bitmapRoom changed blocks from block i on, and joins neighbours into one write. next is -1
// when there are no more.
func (b *backing) bitmapWrites(i int) (ws []MetaWrite, next int) {
	for room := bitmapRoom; room > 0; {
		if i = b.bm.NextDirty(i); i < 0 {
			return ws, -1
		}
		n := 1
		for n < room && i+n < b.bm.Blocks() && b.bm.Dirty(i+n) {
			n++
		}
		ws = append(ws, b.bitmapWrite(i, n))
		i, room = i+n, room-n
	}
	return ws, i
}

// bitmapWrite takes n blocks of the bitmap from block first on.
func (b *backing) bitmapWrite(first, n int) MetaWrite {
	data := make([]byte, 0, n*metadata.BlockSize)
	for i := first; i < first+n; i++ {
		b.bm.MarkWritten(i)
		b.v.count.BMWrites++
		data = b.bm.AppendBlock(data, i)
	}
	return MetaWrite{Off: b.layout.BM + int64(first)*metadata.BlockSize, Data: data}
}

// syncBitmap writes all of the bitmap that changed and calls f when it is
// stable. What was written to the disk is made stable first: a cleared bit
// promises it.
func (b *backing) syncBitmap(f func()) {
	w := bitmapWriter{b: b}
	j := &metaJob{stage: w.next, bits: &w}
	if f != nil {
		j.done = append(j.done, f)
	}
	b.push(j)
}

// bitmapWriter writes what changed of the bitmap, piece by piece. The bytes of a
// piece are taken before the disk is flushed for it: a bit that is cleared later
// is not covered by that flush. The disk is flushed also when nothing changed.
// Who begins one has to end it: a piece counts as written once it is taken.
type bitmapWriter struct {
	b     *backing
	at    int // next block, -1 at the end
	ws    []MetaWrite
	taken bool // ws is what the last flush covers

	between bool // the last stage wrote a piece, and more may follow
}

// next starts the next stage; it returns false when nothing is left.
func (w *bitmapWriter) next() bool {
	w.between = false
	if !w.taken {
		if w.at < 0 {
			return false
		}
		w.ws, w.at = w.b.bitmapWrites(w.at)
		w.taken = true
		if w.b.flushData() {
			return true
		}
	}
	w.taken = false
	if len(w.ws) == 0 {
		return w.next()
	}
	w.between = w.at >= 0
	w.b.writeMeta(w.ws)
	return true
}

// setAll marks the whole disk as out of sync, and calls f when that is on disk. The flag FULL_SYNC in the super block
// is enough for that, so the bitmap follows in the background, and the flag is cleared when it is complete.
func (b *backing) setAll(f func()) {
	b.sums.forgetAll() // an operator may have changed the backing disk, and wants that copied
	b.markAll(f)
}

// markAll is setAll for a disk whose checksums stay valid.
func (b *backing) markAll(f func()) {
	b.bm.SetAll()
	b.taint(0, b.bm.Bits())
	b.super.Flags |= metadata.FullSync
	b.syncSuper(f)
	w := &bitmapWriter{b: b}
	b.meta.filling = w
	b.push(&metaJob{stage: w.next, bits: w, done: []func(){func() { b.filled(w) }}})
}

// filled ends a setAll, unless a later one has taken its place.
func (b *backing) filled(w *bitmapWriter) {
	if b.meta.filling != w {
		return
	}
	b.meta.filling = nil
	// This writes the blocks that have changed again since w passed them. The last write of a failed disk must keep the flag.
	b.syncBitmap(b.scope().do(func() {
		if b.meta.filling == nil {
			b.super.Flags &^= metadata.FullSync
			b.syncSuper(nil)
		}
	}))
}

// syncMarks calls f when the super block and all bits that are set now are on disk. While FULL_SYNC stands for them it
// does not wait for the bitmap.
func (b *backing) syncMarks(f func()) {
	if b.meta.filling == nil {
		b.syncBitmap(nil)
	}
	b.syncSuper(f)
}
