package snapshots

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"example.org/classicha.git/drbdd/snapshot/snapstore"
)

// session is one period in which the store is open. When it ends, nobody waits for the store any longer, and all I/O
// of the store fails. The file is then as after a crash, and the seals decide whether its snapshots are still valid.
type session struct {
	m      *Manager
	ctx    context.Context // its cause is why the session has ended
	cancel context.CancelCauseFunc
	ending sync.Once
	closed chan struct{} // the file is closed, so none of its I/O hangs

	// These are set once, before the session is used.
	file  storeFile
	store *snapstore.Store

	disks  map[int]*Disk // belongs to the gate's operations
	sizing sync.Mutex    // orders the calls of Store.Resize

	reviewing  sync.Mutex  // orders the changes of unreviewed
	unreviewed atomic.Bool // Store.Review has work left
}

var errClosed = errors.New("the snapshot store was closed")

func (s *session) alive() bool { return s != nil && s.ctx.Err() == nil }

// saved reports whether no snapshot needs what the range holds now. s may be nil.
func (s *session) saved(vol int, off, n int64) bool {
	// A store that has failed needs no copies either, so the order of these tests matters.
	return s.alive() && !s.store.NeedsCopy(vol, off, n) && s.store.Err() == nil && s.alive()
}

// fail ends the session and reports why. s may be nil.
func (s *session) fail(cause error) {
	if s == nil {
		return
	}
	s.ending.Do(func() {
		s.m.storeFailed(cause)
		s.cancel(cause)
	})
}

// close ends the session without a report. s may be nil.
func (s *session) close() {
	if s != nil {
		s.ending.Do(func() { s.cancel(errClosed) })
	}
}

// failAfter fails the session unless stop is called in time. A limit of 0 means no limit.
func (s *session) failAfter(limit time.Duration, cause error) (stop func() bool) {
	if limit == 0 {
		return func() bool { return true }
	}
	return time.AfterFunc(limit, func() { s.fail(cause) }).Stop
}

// call runs f, and waits for it as long as the session lasts.
func (s *session) call(f func() error) error {
	result := make(chan error, 1)
	go func() { result <- f() }()
	select {
	case err := <-result:
		return cmp.Or(context.Cause(s.ctx), err)
	case <-s.ctx.Done():
		return context.Cause(s.ctx)
	}
}

var errHangs = errors.New("its file system does not respond")

// watch runs one system call on the store's file, and fails the session if it hangs.
func (s *session) watch(f func() error) error {
	if !s.alive() {
		return context.Cause(s.ctx)
	}
	defer s.failAfter(s.m.hangLimit(), errHangs)()
	return f()
}

// watchedFile is the file as the store sees it.
type watchedFile struct{ s *session }

func (f watchedFile) ReadAt(p []byte, off int64) (n int, err error) {
	err = f.s.watch(func() error { n, err = f.s.file.ReadAt(p, off); return err })
	return n, err
}

func (f watchedFile) WriteAt(p []byte, off int64) (n int, err error) {
	err = f.s.watch(func() error { n, err = f.s.file.WriteAt(p, off); return err })
	return n, err
}

func (f watchedFile) Sync() error { return f.s.watch(f.s.file.Sync) }

// origin is a disk as the store sees it.
type origin struct {
	s *session
	d *Disk
}

// ReadAt checks after the read that the data cannot be from a write which bypassed the store.
func (o origin) ReadAt(p []byte, off int64) (int, error) {
	n, err := o.d.data.ReadAt(p, off)
	switch {
	case !o.s.alive():
		return 0, context.Cause(o.s.ctx)
	case o.d.sealer.detached.Load():
		return 0, fmt.Errorf("volume %d: %w", o.d.vol, errDetached)
	case err != nil && n < len(p):
		return n, fmt.Errorf("%w: %w", snapstore.ErrUnreadable, err)
	}
	return n, err
}

func (o origin) Sync() error {
	if o.d.m.temporary {
		return nil
	}
	return o.d.data.Sync()
}
