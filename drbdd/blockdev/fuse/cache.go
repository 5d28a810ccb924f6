package fuse

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev/internal/child"
)

// The kernel writes back the page cache of a block device when its last user closes it. We and the keeper
// hold the loop device open, so that never happens to it, and Close has to do the writeback instead.

// Flow says whether the backend carries out requests.
type Flow int

const (
	// Flowing means that requests complete, with or without an error.
	Flowing Flow = iota
	// Paused means that the operator has suspended I/O. Close refuses to lose cached writes.
	Paused
	// Frozen means that requests wait for a disk or for fencing. Close discards cached writes.
	Frozen
)

// ErrPaused is why Close leaves a device in place whose cached writes wait for the operator.
var ErrPaused = errors.New("I/O is suspended, and the page cache holds writes that would be lost")

var errFrozen = errors.New("I/O is frozen")

// flowInterval is how often a wait for the backend checks whether it has been suspended.
const flowInterval = 100 * time.Millisecond

// WriteBack passes the writes that wait in the page cache on to the backend. It does not wait for
// suspended I/O. Writes that fail are logged, and are no error.
func (d *Device) WriteBack(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.lp == nil {
		return nil
	}
	return d.writeBack(ctx)
}

func (d *Device) writeBack(ctx context.Context) error {
	if d.writing != nil { // left from an earlier call; it does not cover later writes
		if err := d.awaitWriteBack(ctx); err != nil {
			return err
		}
	}
	if dirty, known := d.lp.dirty(); known && !dirty {
		return nil
	}
	d.writing = child.WriteBack(d.lp.f)
	return d.awaitWriteBack(ctx)
}

func (d *Device) awaitWriteBack(ctx context.Context) error {
	tick := time.NewTicker(flowInterval)
	defer tick.Stop()
	for {
		select {
		case <-d.writing.Done():
			err := d.writing.Wait(context.Background())
			d.writing = nil
			if errno := unix.Errno(0); errors.As(err, &errno) && !errors.Is(err, child.ErrStart) {
				d.opt.Log(lostWrites, d.st.Node, err) // the kernel does not try these pages again
				return nil
			}
			return err
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
		if d.s.gate.InFlight() == 0 {
			continue // the child is starting, or has nothing to write
		}
		switch d.opt.Flow() {
		case Paused:
			return ErrPaused
		case Frozen:
			return errFrozen
		case Flowing:
		}
	}
}

// dirty reports whether the page cache has writes that are not complete. Linux knows since 6.5.
func (l *loop) dirty() (dirty, known bool) {
	var st unix.Cachestat_t
	err := unix.Cachestat(uint(l.f.Fd()), &unix.CachestatRange{}, &st, 0)
	return st.Dirty+st.Writeback > 0, err == nil
}
