package replica

import (
	"time"

	"example.org/classicha.git/drbdd/replica/internal/currency"
	"example.org/classicha.git/drbdd/replica/internal/metastore"
	"example.org/classicha.git/drbdd/replica/internal/sched"
	"example.org/classicha.git/drbdd/replica/internal/sumcache"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// backing is an attached disk.
type backing struct {
	v      *volume
	opts   DiskOptions
	meta   *metastore.Store
	metaIO metaDevice
	size   uint64 // sectors of the backing device
	usable uint64 // sectors that could be mirrored
	limits wire.QueueLimits
	maxBio uint32
	name   string
	grace  *sched.Timer // not nil once disk-timeout or detach --force has given the disk up: see hang.go

	discards discards
	unwanted bool // a command is detaching it, so it is not readmitted

	writeThrough bool // see Attach.WriteThrough

	undecided undecided
	media     media
	scrub     scrub
	sums      *sumcache.Cache
	confirmer confirmer

	shrunk  *Capacity // what is left of the disk: its metadata may be cut off
	pending int       // Disk and Meta actions under way
	failed  bool      // no I/O is begun any more
	ioError bool      // the data could not be read or written
	metaBad bool      // metadata cannot be written

	settling               bool // the peer is not looked for before a flush is over
	degraded               bool // at attach: was a Primary without its peer
	attachDisk, attachPdsk wire.DiskState
	drained                []func() // when nothing is under way
}

// gone tells that the disk takes no I/O any more.
func (b *backing) gone() bool { return b == nil || b.failed }

// draining reports whether the disk has failed, and is closed when its outstanding I/O has ended.
func (b *backing) draining() bool { return b != nil && b.failed && b.pending > 0 }

// submit starts I/O on the data. f runs in any case, also for a disk that has
// failed meanwhile.
func (b *backing) submit(d Disk, f func(DiskDone)) { b.submitFor(diskFunc(f), d) }

// diskUser waits for the end of a Disk action. Requests implement it themselves, which saves a closure for each.
type diskUser interface {
	diskEnded(b *backing, done DiskDone)
}

type diskFunc func(DiskDone)

func (f diskFunc) diskEnded(_ *backing, done DiskDone) { f(done) }

// submitFor is submit for a diskUser.
func (b *backing) submitFor(user diskUser, d Disk) {
	v, r := b.v, b.v.r
	user = b.media.watch(user, &d)
	d.Vol, d.ID = v.nr, r.id()
	b.pending++
	v.count.Local++
	r.disks[d.ID] = diskIO{b: b, op: d.Op, fua: d.FUA, size: d.Size, late: b.watchIO(), user: user, since: r.sched.Now()}
	r.do(d)
}

// diskIO is a Disk action under way.
type diskIO struct {
	b     *backing
	op    Op
	fua   bool
	size  uint32
	late  *sched.Timer // disk-timeout
	user  diskUser
	since time.Time
}

func (io *diskIO) ended(done DiskDone) {
	b, v := io.b, io.b.v
	io.late.Stop()
	b.pending--
	v.count.Local--
	switch io.op {
	case Read:
		if done.OK {
			v.count.ReadKiB += uint64(io.size) / 1024
		}
	case Write, Discard, Zero:
		if done.OK {
			b.media.writeErrors = 0
			v.count.WrittenKiB += uint64(io.size) / 1024
		}
		if !io.fua || !done.OK { // of a failed write a part may be in the cache
			b.meta.NoteCachedWrite()
		}
	}
	v.r.evict.local.Completed(io.size)
	b.noteDiscard(done)
	io.user.diskEnded(b, done)
	b.idle()
}

// idle ends what waits for the disk to be quiet.
func (b *backing) idle() {
	if b.pending > 0 {
		return
	}
	for len(b.drained) > 0 && b.pending == 0 {
		f := b.drained[0]
		b.drained = b.drained[1:]
		f()
	}
}

// whenIdle runs f when no I/O is under way.
func (b *backing) whenIdle(f func()) {
	b.drained = append(b.drained, f)
	b.idle()
}

// diskFailed is an error of the data of the disk: on-io-error says what it means
// (section 16).
func (v *volume) diskFailed(b *backing, what string, sector uint64, size uint32) {
	if b.failed {
		return
	}
	if size > 0 {
		v.logf(Error, "local %s IO error sector %d+%d on %s", what, sector, size/512, b.name)
	}
	switch b.opts.OnIOError {
	case PassOn:
		v.logf(Error, "Local IO failed in %s.", what)
		if v.st.Disk > wire.Inconsistent {
			if v.st.InSync() {
				v.record.begin()
			}
			v.data.DiskDegraded(v.situation())
			v.apply(state.SetDisk(wire.Inconsistent), true)
			v.held.untilErrorOnDisk(b)
		}
		if v.st.Disk <= wire.Inconsistent || b.failed {
			return
		}
		// The source of a resync cannot be less than good: it gives up being one.
	case Panic:
		v.r.do(Emergency{Reason: "drbd: local IO error on " + b.name})
	}
	v.logf(Error, "Local IO failed in %s. Detaching...", what)
	b.ioError = true
	v.fail(b)
}

// metaFailed is an error of the metadata: it always ends in a detach.
func (v *volume) metaFailed(b *backing) {
	if b.failed {
		return
	}
	v.logf(Error, "meta data update failed! Detaching...")
	b.metaBad = true
	v.fail(b)
}

// fail takes the disk out of use; when its I/O has ended it is Diskless.
func (v *volume) fail(b *backing) {
	if b.grace == nil {
		b.noteFault("has I/O errors")
	}
	v.apply(state.SetDisk(wire.Failed), true)
	if !b.failed {
		v.discardDisk(b)
	}
}

// discardDisk stops new I/O on a disk that is Failed and leaves it once it is
// quiet. It is called from the change of the state.
func (v *volume) discardDisk(b *backing) {
	if b.ioError && b.grace == nil {
		b.noteFault("has I/O errors")
	}
	b.failed = true
	r := v.r
	r.sched.Soon(r.settled)
	if b.ioError && b.opts.OnIOError == CallLocalIOError {
		r.helper("local-io-error", v.nr, nil)
	}
	v.data.DiskFailed(v.situation(), b.meta.PossibleFlags(), !b.metaBad)
	v.held.untilPeerHasNewUUID()
	b.meta.CancelJobs()
	r.sched.Soon(func() {
		b.meta.CancelHolds()
		b.whenIdle(func() { v.leaveFailed(b) })
	})
}

// leaveFailed makes the failed and quiet disk b Diskless, after a last write if it has something to record.
func (v *volume) leaveFailed(b *backing) {
	old := v.data.Holds(currency.FailureNotOnDisk)
	leave := func() {
		if old {
			v.held.release(currency.FailureNotOnDisk)
		}
		if v.dsk == b {
			v.apply(state.SetDisk(wire.Diskless), true)
		}
	}
	if !old || b.metaBad {
		leave()
		return
	}
	b.deriveFlags()
	b.meta.WriteLastSuper()
	if b.grace != nil {
		b.startGrace()
	}
	b.whenIdle(leave)
}

// closeDisk is the end of a disk that nothing uses any more.
func (v *volume) closeDisk() {
	b := v.dsk
	if b == nil {
		return
	}
	b.failed = true
	b.grace.Stop()
	b.sums.Close()
	b.taint(0, b.meta.Bitmap().Bits()) // what is acknowledged late says nothing of the marks of the next disk
	v.dsk = nil
	v.data.DiskClosed()
	v.rs, v.source, v.target, v.ov = nil, nil, nil, nil
	v.readmitLater(b)
	v.r.do(CloseDisk{Vol: v.nr})
	for _, f := range v.whenClosed {
		f()
	}
	v.whenClosed = nil
}
