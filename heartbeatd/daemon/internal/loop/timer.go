package loop

import (
	"encoding/binary"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Timer wakes the loop at a time. The runtime's own timers wait in whole milliseconds, round
// them down and wait once more for the rest: a daemon that wakes a few times a second spends
// a third of its processor time on that, and is late by up to a millisecond. The kernel's
// timer does it in one go.
type Timer struct {
	C    chan struct{} // has a token after the time has come; it may be an old one
	f    *os.File
	rc   syscall.RawConn
	done chan struct{}
	at   time.Time // It is zero unless the timer is running.
}

// NewTimer returns a timer that is not running.
func NewTimer() (*Timer, error) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("timerfd_create", err)
	}
	w := &Timer{C: make(chan struct{}, 1), f: os.NewFile(uintptr(fd), "timer"), done: make(chan struct{})}
	if w.rc, err = w.f.SyscallConn(); err != nil {
		_ = w.f.Close()
		return nil, err
	}
	go w.watch()
	return w, nil
}

// watch forwards each expiry to C.
func (w *Timer) watch() {
	defer close(w.done)
	var buf [8]byte
	for {
		if n, err := w.f.Read(buf[:]); err != nil || n != len(buf) || binary.NativeEndian.Uint64(buf[:]) == 0 {
			return // closed
		}
		select {
		case w.C <- struct{}{}:
		default:
		}
	}
}

// Set lets the timer expire once, after d. An earlier expiry stays, because the loop checks the clock itself.
func (w *Timer) Set(now time.Time, d time.Duration) {
	at := now.Add(d)
	if !w.at.IsZero() && w.at.After(now) && !w.at.After(at) {
		return
	}
	w.at = at
	spec := unix.ItimerSpec{Value: unix.NsecToTimespec(int64(max(d, 1)))} // 0 would switch it off
	_ = w.rc.Control(func(fd uintptr) { _ = unix.TimerfdSettime(int(fd), 0, &spec, nil) })
}

// Fired must be called after each receive from C.
func (w *Timer) Fired() { w.at = time.Time{} }

// Close releases the timer and its goroutine.
func (w *Timer) Close() {
	_ = w.f.Close()
	<-w.done
}
