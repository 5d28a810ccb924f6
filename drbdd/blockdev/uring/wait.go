package uring

import (
	"runtime"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// A busy thread waits for completions in a raw system call, which the Go runtime takes for running code. During an
// ordinary system call of some milliseconds the runtime takes the thread's P away, and its monitor thread then wakes
// about 60 times: more thread switches than the request itself needs. A raw system call is safe under these rules
// (block-device 8):
//
//   - It submits no read or write. Those run the code of file systems and drivers, which can hang together with a disk.
//     In a raw system call that would stop the next garbage collection, and with it every resource of the daemon.
//   - It ends at the signal with which the runtime preempts a goroutine, and otherwise after shortWait.
//   - Each thread adds a P to the runtime (see processors), so timers and other goroutines always find one.
//   - An idle thread waits in an ordinary system call, so that the runtime can sleep too.
const (
	shortWait = 50 * time.Millisecond
	// busyAfter is how many groups of completions in a row make a thread busy. A keep-alive packet and its answer do not.
	busyAfter = 8
	// yieldAfter is less than the 10 ms after which the runtime preempts a goroutine.
	yieldAfter = 6 * time.Millisecond
)

// activity decides whether a thread is busy.
type activity struct {
	last   time.Time // of the latest group of completions
	streak int       // groups with less than shortWait between them, up to busyAfter
}

// completed records a group of completions.
func (a *activity) completed(now time.Time) {
	a.expire(now)
	a.last, a.streak = now, min(a.streak+1, busyAfter)
}

// expire ends the streak if nothing has completed for shortWait.
func (a *activity) expire(now time.Time) {
	if now.Sub(a.last) >= shortWait {
		a.streak = 0
	}
}

func (a *activity) busy() bool { return a.streak == busyAfter }

// enter submits what is queued and collects completions. If wait is set, it waits for one, but may return without.
func (t *Thread) enter(wait bool) error {
	r := t.ring
	if wait && !t.activity.busy() {
		return r.enter(true)
	}
	if r.mayBlock() {
		t.yield()
		if err := r.enter(false); err != nil || !wait || r.ready() || r.queued() > 0 {
			return err
		}
	}
	return r.enterRaw(wait)
}

// yield starts a new time slice if the current one may end during the next ordinary system call. The runtime would then
// take the thread's P away, however short the call is.
func (t *Thread) yield() {
	if now := t.activity.last; now.Sub(t.yielded) >= yieldAfter {
		t.yielded = now
		runtime.Gosched()
	}
}

// noteActivity follows each attempt to collect completions.
func (t *Thread) noteActivity() {
	if now := time.Now(); t.ring.ready() {
		t.activity.completed(now)
	} else {
		t.activity.expire(now)
	}
}

// waitLimit is the timeout of a wait (struct io_uring_getevents_arg), and the time that it points to.
type waitLimit struct {
	arg     [3]uint64
	timeout [2]int64 // struct __kernel_timespec
}

// mayBlock reports whether submitting the queued entries can make the thread wait for a disk.
func (r *ring) mayBlock() bool {
	for i := atomic.LoadUint32(r.sqHead); i != r.tail; i++ {
		switch r.sqes[(i&r.sqMask)*r.slots].opcode {
		case opFsync, opFallocate: // the kernel always passes them to a worker
		case opPollAdd, opPollRemove, opCommand: // no disk is involved
		default:
			return true
		}
	}
	return false
}

// enterRaw is enter as a raw system call, which waits for shortWait at most.
func (r *ring) enterRaw(wait bool) error {
	atomic.StoreUint32(r.sqTail, r.tail)
	least := uintptr(0)
	if wait {
		least = 1
	}
	l := &r.limit // on the heap, so its address is stable
	l.timeout[1], l.arg[2] = int64(shortWait), uint64(uintptr(unsafe.Pointer(&l.timeout)))
	_, _, no := syscall.RawSyscall6(unix.SYS_IO_URING_ENTER, uintptr(r.fd), uintptr(r.queued()), least, enterGetEvents|enterExtArg,
		uintptr(unsafe.Pointer(&l.arg)), unsafe.Sizeof(l.arg))
	if no != 0 && no != unix.ETIME {
		return no
	}
	return nil
}
