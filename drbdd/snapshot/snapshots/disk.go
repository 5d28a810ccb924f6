package snapshots

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
)

// Device is a backing device or a metadata device.
type Device interface {
	io.ReaderAt
	io.WriterAt
	Sync() error
	Info() blockdev.Info
}

// Disk is the copy-before-write wrapper of one attached disk.
type Disk struct {
	m      *Manager
	vol    int
	lower  blockdev.Backend
	data   Device
	sealer *sealer

	attachedConsistent bool // according to the super block
	unreliableZeroes   bool // see replica.Attach

	session atomic.Pointer[session] // the last one that accepted the seal, or nil
	size    atomic.Int64            // bytes of the mirrored device
	extent  atomic.Int64            // the largest size that it has had
	timeout atomic.Int64            // disk-timeout

	syncTarget atomic.Bool
}

var errSlow = errors.New("a write took more than half of disk-timeout")

// Info implements blockdev.Backend.
func (d *Disk) Info() blockdev.Info { return d.lower.Info() }

// delayLimit is how long the store may delay a write without getting the disk detached. 0 means no limit.
func (d *Disk) delayLimit() time.Duration {
	limit := time.Duration(d.timeout.Load()) / 2
	if d.m.temporary {
		return min(cmp.Or(limit, temporaryDelay), temporaryDelay)
	}
	return limit
}

// Submit implements blockdev.Backend.
func (d *Disk) Submit(q *blockdev.Request) {
	if !q.Op.Changes() {
		d.lower.Submit(q)
		return
	}
	d.m.noticeRollback(q)
	if q.Flags&blockdev.Repair != 0 && (!d.m.temporary || d.session.Load().alive()) {
		defer d.isolateRepair(q)()
	}
	done := q.Done
	q.Done = func(q *blockdev.Request, err error) {
		q.Done = done
		d.m.gate.leave(d)
		done(q, err)
	}
	if d.m.gate.enter(d, q) {
		d.start(q)
	}
}

// start begins a write that has passed the gate. It does not wait.
func (d *Disk) start(q *blockdev.Request) {
	s := d.session.Load()
	if q.Flags&blockdev.Resync != 0 && s.alive() && s.store.AnyHas(snapstore.Unchecked) {
		go d.checkResync(s, q)
		return
	}
	if q.Flags&blockdev.Repair != 0 && s.alive() || s.saved(d.vol, q.Off, q.Len) || !s.alive() && d.sealer.erased.Load() {
		d.lower.Submit(q)
		return
	}
	go func() {
		q, preserve := d.plan(s, q)
		err := d.save(s, preserve)
		for errors.Is(err, snapstore.ErrFull) {
			if d.m.hold() {
				q.Complete(nil) // it is never acknowledged, so the next resync brings it again
				return
			}
			err = d.save(s, preserve)
		}
		if err != nil {
			q.Complete(err)
			return
		}
		d.lower.Submit(q)
	}()
}

// resyncCopies keeps a resync from allocating as much memory as it writes.
var resyncCopies = sync.Pool{New: func() any { return new([]byte) }}

// zeroes is never changed.
var zeroes = sync.OnceValue(func() []byte { return blockdev.Aligned(blockdev.DefaultMaxIO) })

// plan returns the request to submit in place of q, and the call that saves what it overwrites. Most of an fstrim, and of
// a resync after a crash, changes nothing, and would fill the store if it were not compared with the disk.
//
// The call may outlive q if the store hangs, so it must not use q or its buffer.
func (d *Disk) plan(s *session, q *blockdev.Request) (*blockdev.Request, func() error) {
	off, n := q.Off, q.Len
	everything := func() error { return s.store.Preserve(d.vol, off, n) }
	switch {
	case q.Op != blockdev.Write:
		if d.unreliableZeroes && (q.Op == blockdev.Discard || q.Flags&blockdev.Unmap != 0) {
			return q, everything // once they are unmapped, the zeroes can change without a write
		}
	case bytes.HasPrefix(zeroes(), q.Data):
		q = withStableZeroes(q)
	case d.syncTarget.Load():
		data := resyncCopies.Get().(*[]byte)
		*data = append((*data)[:0], q.Data...)
		return q, func() error {
			err := s.store.PreserveChanges(d.vol, off, n, *data)
			if err == nil { // otherwise the call may be repeated
				resyncCopies.Put(data)
			}
			return err
		}
	default:
		return q, everything
	}
	return q, func() error { return s.store.PreserveChanges(d.vol, off, n, nil) }
}

// withStableZeroes replaces a write of zeroes by one whose buffer the application cannot change.
func withStableZeroes(q *blockdev.Request) *blockdev.Request {
	z := &blockdev.Request{
		ID: q.ID, Op: q.Op, Flags: q.Flags, Off: q.Off, Len: q.Len, Data: zeroes()[:q.Len],
		Done: func(_ *blockdev.Request, err error) { q.Complete(err) },
	}
	z.Start()
	return z
}

// save makes it safe to overwrite a range: either its old data is in the store, or the seal is erased.
// An error is ErrFull, or one of the disk itself.
func (d *Disk) save(s *session, preserve func() error) error {
	if s.alive() {
		stop := s.failAfter(d.delayLimit(), errSlow)
		err := s.call(preserve)
		stop()
		if err == nil || errors.Is(err, snapstore.ErrFull) {
			return err
		}
		s.fail(err)
	}
	return d.sealer.erase()
}

// WriteMeta prepares the writes of a Meta action, and calls write with them. Transactions of the activity log may
// bypass it, because they only overwrite the log. d may be nil.
func (d *Disk) WriteMeta(ws []replica.MetaWrite, write func([]replica.MetaWrite) error) error {
	if d == nil || d.m.temporary {
		return write(ws)
	}
	for _, w := range ws {
		s, n := d.session.Load(), int64(len(w.Data))
		if d.sealer.dev != d.data || w.Off >= d.extent.Load() || s.saved(d.vol, w.Off, n) {
			continue
		}
		// Internal metadata moves into what was data before the device shrank.
		err := d.save(s, func() error { return s.store.Preserve(d.vol, w.Off, n) })
		if errors.Is(err, snapstore.ErrFull) {
			s.fail(err)
			err = d.sealer.erase()
		}
		if err != nil {
			return err
		}
	}
	return d.sealer.stamp(ws, write)
}

// Abandon is called when the core stops waiting for a disk that hangs. The store may be waiting for it too, and must
// not delay the other volumes. d may be nil.
func (d *Disk) Abandon() {
	if d == nil {
		return
	}
	if s := d.session.Load(); s != nil {
		s.fail(errors.New("a backing disk does not respond"))
	}
	d.m.gate.remove(d)
}

// Detach ends the use of the disk without waiting. It may be called again, and d may be nil.
func (d *Disk) Detach() {
	if d != nil && !d.sealer.detached.Swap(true) {
		d.m.detach(d)
	}
}
