// Package actlog decides which extents of 4 MiB are hot: in the activity log on disk, so that they can be written
// without a metadata update (drbd-metadata 5). It is pure, and knows nothing of the disk or the peer.
//
// A write holds its extents until both nodes have it on stable storage, or the bitmap marks it. An extent that no write
// holds is idle. It stays hot until it retires or its slot is needed, and the one that has been idle longest goes first.
//
//	          Plan             Commit            Hold
//	cold -----------> pending --------> idle <----------> held
//	  ^                                  |       Drop
//	  +----------------------------------+ Plan gives its slot to another extent, or retires it
//
// One transaction is under way at a time. See Transaction for what its caller must do.
package actlog

import (
	"slices"

	"example.org/classicha.git/drbdd/metadata"
)

// extentSectors is the size of an extent.
const extentSectors = 8192

// Range is the sectors of a write.
type Range struct {
	Sector uint64
	Size   uint32 // bytes, not 0
}

func (r Range) end() uint64           { return r.Sector + (uint64(r.Size)+511)/512 }
func (r Range) first() uint32         { return uint32(r.Sector / extentSectors) }
func (r Range) last() uint32          { return uint32((r.end() - 1) / extentSectors) }
func (r Range) extents() int          { return int(r.last()-r.first()) + 1 }
func (r Range) overlaps(o Range) bool { return r.Sector < o.end() && o.Sector < r.end() }

// Log is the activity log of one disk.
type Log struct {
	disk     *metadata.Log
	table    table
	waiting  []waiter // in the order of their arrival
	queued   bool     // schedule was called, and Commit not yet
	schedule func()
}

// waiter is a write that cannot start yet.
type waiter struct {
	Range
	run func()
}

// New returns an empty log with up to that many slots. The log calls schedule when it needs a transaction, and the caller
// then calls Plan as soon as it can write metadata.
func New(super *metadata.Superblock, slots int, schedule func()) (Log, error) {
	disk, err := metadata.NewLogFor(super, slots)
	if err != nil {
		return Log{}, err
	}
	return Log{disk: disk, table: newTable(disk.Slots()), schedule: schedule}, nil
}

// Hold calls run when all extents of r are hot, which may be at once, and keeps them hot until Drop.
// Writes that overlap start in the order of their calls.
func (l *Log) Hold(r Range, run func()) {
	if l.HoldNow(r) {
		run()
		return
	}
	l.waiting = append(l.waiting, waiter{r, run})
	l.wake()
}

// HoldNow is Hold for a write that need not wait. If it returns false, it has held nothing.
func (l *Log) HoldNow(r Range) bool { return l.mayPass(r, l.waiting) && l.take(r) }

// Drop gives up the extents of a write. written is the number of writes that the disk has completed by now; see
// Transaction.Written.
func (l *Log) Drop(r Range, written uint64) {
	for e := r.first(); e <= r.last(); e++ {
		if s := l.table.find(e); s != nil && s.holds > 0 {
			s.written = written
			l.table.release(s)
		}
	}
	l.wake()
}

// Held returns the number of extents that are held or pending.
func (l *Log) Held() int { return l.table.size - l.table.spare() }

// Waiting reports whether a write waits.
func (l *Log) Waiting() bool { return len(l.waiting) > 0 }

// Starving reports whether a write waits for other writes to drop their extents.
func (l *Log) Starving() bool { return l.Waiting() && !l.queued }

// Abandon runs all waiting writes although their extents are not hot. It is for a disk that has failed, and so takes
// no more writes.
func (l *Log) Abandon() {
	waiting := l.waiting
	l.waiting = nil
	for _, w := range waiting {
		w.run()
	}
}

// mayPass reports whether a write may start before the earlier ones that wait. It must not overlap any of them, and it
// must leave enough spare slots for the first: otherwise writes to hot extents could starve that one for ever.
func (l *Log) mayPass(r Range, earlier []waiter) bool {
	if len(earlier) == 0 {
		return true
	}
	return l.table.spare() >= r.extents()+earlier[0].extents() &&
		!slices.ContainsFunc(earlier, func(w waiter) bool { return w.overlaps(r) })
}

func (l *Log) isHot(r Range) bool {
	for e := r.first(); e <= r.last(); e++ {
		if s := l.table.find(e); s == nil || s.pending {
			return false
		}
	}
	return true
}

// take holds the extents of r if all are hot.
func (l *Log) take(r Range) bool {
	if !l.isHot(r) {
		return false
	}
	for e := r.first(); e <= r.last(); e++ {
		l.table.hold(l.table.find(e))
	}
	return true
}

// start runs the waiter at index i, whose extents have been taken. run may call Hold and Drop.
func (l *Log) start(i int) {
	w := l.waiting[i]
	l.waiting = slices.Delete(l.waiting, i, i+1)
	w.run()
}

// serveInOrder starts waiters up to the first one whose extents are not hot.
func (l *Log) serveInOrder() {
	for l.Waiting() && l.take(l.waiting[0].Range) {
		l.start(0)
	}
}

// serveOutOfOrder starts the waiters whose extents are hot, and that may pass the others.
func (l *Log) serveOutOfOrder() {
	for i := 0; i < len(l.waiting); {
		if r := l.waiting[i].Range; l.isHot(r) && l.mayPass(r, l.waiting[:i]) && l.take(r) {
			l.start(i)
		} else {
			i++
		}
	}
}

// wake serves the waiters, and schedules a transaction if there are slots for the first one that is left, or if an
// extent is due to retire.
func (l *Log) wake() {
	l.serveInOrder()
	if l.Starving() && l.fits(l.waiting[0].Range) || !l.queued && l.table.hasExpired() {
		l.queued = true
		l.schedule()
	}
}

// fits reports whether there are slots for all extents of r.
func (l *Log) fits(r Range) bool {
	need := 0
	for e := r.first(); e <= r.last(); e++ {
		if s := l.table.find(e); s == nil || s.holds == 0 {
			need++
		}
	}
	return need <= l.table.spare()
}

// Restart begins the log again on a ring that has just been initialized. It returns the transactions that make the
// same extents hot there, to be written one after the other. No transaction may be under way.
func (l *Log) Restart() []metadata.LogBlock { return l.disk.Restart() }
