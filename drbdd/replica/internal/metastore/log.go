package metastore

import (
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/internal/actlog"
)

// This file writes the activity log. Package actlog decides which extents are in it.

// Log is the part of actlog.Log that changes nothing.
type Log interface {
	Held() int
	Waiting() bool
	Starving() bool
}

// Log returns the activity log in memory.
func (s *Store) Log() Log { return &s.log }

// Hold calls start when a restart would resync the range, which may be at once. That stays so until Release.
func (s *Store) Hold(sector uint64, size uint32, start func()) {
	switch {
	case s.device.Failed():
		start()
	case s.logEnabled:
		s.log.Hold(actlog.Range{Sector: sector, Size: size}, start)
	case s.super.Flags.Has(metadata.PrimaryInd) && !s.written.primaryStable:
		s.SyncSuper(start) // Without the log, only PRIMARY_IND shows a restart that there were writes.
	default:
		start()
	}
}

// HoldNow is Hold for a range that is in the log already, and needs no closure. If it returns false, it holds nothing.
func (s *Store) HoldNow(sector uint64, size uint32) bool {
	return s.logEnabled && !s.device.Failed() && s.log.HoldNow(actlog.Range{Sector: sector, Size: size})
}

// Release ends a Hold. The write must have completed on this disk and be stable on the peer's, or have its bits set.
func (s *Store) Release(sector uint64, size uint32) {
	if s.logEnabled && !s.device.Failed() {
		s.log.Drop(actlog.Range{Sector: sector, Size: size}, s.data.completed)
	}
}

// CancelHolds calls the start functions that wait for the log of a disk that has failed.
func (s *Store) CancelHolds() { s.log.Abandon() }

// transaction is the job that adds extents to the log, and evicts others. Each step reports whether it has started I/O.
type transaction struct {
	*actlog.Transaction
	store  *Store
	steps  int     // So many have run.
	bitmap []Write // These are the changed bitmap blocks of the evicted extents.
}

func (s *Store) queueTransaction() {
	t := &transaction{store: s}
	s.enqueue((&job{kind: transactionJob, stage: t.stage}).whenDone(t.end))
}

func (t *transaction) stage() bool {
	steps := [...]func(*transaction) bool{(*transaction).planAndFlush, (*transaction).writeBitmap, (*transaction).writeLog}
	for t.steps < len(steps) {
		t.steps++
		if steps[t.steps-1](t) {
			return true
		}
	}
	return false
}

// planAndFlush chooses the extents. It flushes the data for a write to an evicted extent that may still be in the
// cache, and for a bitmap block, whose cleared bits promise stable data. Usually an extent has been idle for so long
// that some flush has covered its writes.
func (t *transaction) planAndFlush() bool {
	s := t.store
	t.Transaction = s.log.Plan(s.device.Sectors())
	for _, extent := range t.Evicted {
		if i := metadata.BlocksOfExtent(extent); i < s.bitmap.Blocks() && s.bitmap.Dirty(i) {
			t.bitmap = append(t.bitmap, s.copyBlocks(i, 1))
		}
	}
	return (t.Written > s.data.stable || len(t.bitmap) > 0) && s.flushStage()
}

func (t *transaction) writeBitmap() bool {
	if len(t.bitmap) == 0 {
		return false
	}
	t.store.write(t.bitmap...)
	return true
}

// writeLog uses FUA, because all that the transaction depends on is stable by now.
func (t *transaction) writeLog() bool {
	block, ok := t.Block()
	if ok {
		s := t.store
		s.stats.LogWrites++
		s.device.WriteMeta([]Write{{Off: s.place.layout.AL + block.Offset, Data: block.Data}}, ByFUA, s.resume)
	}
	return ok
}

func (t *transaction) end() {
	if t.store.device.Failed() {
		t.store.CancelHolds()
		return
	}
	t.Commit()
	t.store.keepAging()
}

// keepAging lets idle extents retire, so that a crash resyncs less.
func (s *Store) keepAging() {
	if s.aging != nil || s.retireAfter == 0 || s.log.Empty() {
		return
	}
	s.aging = s.sched.After(s.retireAfter/actlog.RetireRounds, func() {
		if s.device.Failed() {
			return
		}
		s.aging = nil
		s.log.Age()
		s.keepAging()
	})
}
