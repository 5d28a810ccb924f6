package ublk

import (
	"context"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/uring"
)

// depth is how many requests the kernel has under way, maxIO the largest of them. Each tag has a buffer of that size, which
// the kernel fills before a write comes, so that is memory: 4 MiB.
const (
	depth = blockdev.QueueDepth
	maxIO = blockdev.QueueRequest
)

// queue serves the requests of one device.
type queue struct {
	fd      int // /dev/ublkcN
	descs   []byte
	memory  []byte // the buffers of all tags, and one more
	backend blockdev.Backend
	ring    *uring.Thread
	log     func(format string, args ...any)
	gate    blockdev.Gate // requests that were taken
	mode    atomic.Int32
	strands atomic.Int32 // buffers that a hanging disk still uses
	refused sync.Once    // told that discards are
	lost    func()       // the kernel has ended the device

	// What follows belongs to the thread.
	tags []tag
	open int           // tags that have not ended
	over chan struct{} // closed when all have
	err  error         // of the first command that failed
}

// Modes of a queue.
const (
	serving int32 = iota
	leaving       // requests stay with the kernel, for a successor
	failing       // they end with EIO
	closing       // the device is being removed by us
)

// tag is a place for one request of the kernel.
type tag struct {
	q     *queue
	nr    uint16
	state atomic.Int32
	op    uring.Op
	req   blockdev.Request
	buf   []byte
}

// States of a tag.
const (
	waiting int32 = iota // for a request
	taken                // the request is being carried out
	kept                 // the request is a successor's
	dropped              // it was answered with EIO; the backend still has the buffer
)

// openQueue takes /dev/ublkcN of a device. Only one may have it at a time: EBUSY.
func openQueue(i info, b blockdev.Backend, opt *Options) (*queue, error) {
	path := charPath(i.dev)
	fd, err := unix.Open(path, unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", path, err)
	}
	q := &queue{fd: uring.CloseEarly(fd), backend: blockdev.Split(b), ring: opt.Ring, log: opt.Log, lost: opt.Lost, over: make(chan struct{})}
	if q.memory, err = unix.Mmap(-1, 0, (int(i.depth)+1)*int(i.maxIO), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE); err != nil {
		_ = unix.Close(q.fd)
		return nil, fmt.Errorf("allocate buffers: %w", err)
	}
	q.tags = make([]tag, i.depth)
	for n := range q.tags {
		q.tags[n].buf = q.memory[n*int(i.maxIO):][:i.maxIO:i.maxIO]
	}
	return q, nil
}

// nobodys is the buffer of requests that are not carried out.
func (q *queue) nobodys() []byte { return q.memory[len(q.memory)-len(q.tags[0].buf):] }

// begin gives all tags to the kernel, in one system call and before anything else: a server that is killed when it has
// mapped the descriptions, or offered some of its tags, gets no successor from Linux 6.12.
func (q *queue) begin() error {
	began := make(chan error, 1)
	q.ring.Post(func() {
		ops := make([]*uring.Op, len(q.tags))
		for i := range q.tags {
			t := &q.tags[i]
			t.q, t.nr = q, uint16(i)
			t.op.Done = func(_ *uring.Op, res int32) { t.came(res) }
			t.op.Await(q.fd, ioFetch, answer(t.nr, 0, t.buf))
			ops[i] = &t.op
		}
		q.open = len(q.tags)
		trust := untrusted()
		err := q.ring.Now(ops)
		trust()
		if err == nil {
			page := os.Getpagesize()
			size := (len(q.tags)*descSize + page - 1) / page * page
			q.descs, err = unix.Mmap(q.fd, 0, size, unix.PROT_READ, unix.MAP_SHARED|unix.MAP_POPULATE)
		}
		if err != nil {
			began <- err
			return
		}
		q.ring.Post(func() { began <- q.err }) // what was refused has ended by then
	})
	if err := <-began; err != nil {
		return fmt.Errorf("cannot register the request queue with the kernel: %w", err)
	}
	return nil
}

// untrusted takes CAP_SYS_ADMIN from the calling thread until the returned function is called: the kernel looks for
// partitions on a device only if a thread that may do everything serves it. A DRBD device has none, and what is on the
// disk of a virtual machine is no concern of its host.
func untrusted() func() {
	head := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var was [2]unix.CapUserData
	if unix.Capget(&head, &was[0]) != nil {
		return func() {}
	}
	less := was
	less[0].Effective &^= 1 << unix.CAP_SYS_ADMIN
	if unix.Capset(&head, &less[0]) != nil {
		return func() {}
	}
	return func() {
		if err := unix.Capset(&head, &was[0]); err != nil {
			panic("ublk: a capability that is permitted cannot be taken back: " + err.Error())
		}
	}
}

// came is the end of a tag's command: there is a request, or an end of the device.
func (t *tag) came(res int32) {
	q := t.q
	if res == 0 {
		t.take()
		return
	}
	if no := unix.Errno(-res); no != unix.ENODEV && q.err == nil {
		q.err = no
	}
	if q.open--; q.open == 0 {
		close(q.over)
		if q.mode.Load() == serving && q.lost != nil {
			q.lost()
		}
	}
}

// take carries out the request of a tag.
func (t *tag) take() {
	q := t.q
	op, flags, off, n := parseDesc(q.descs[int(t.nr)*descSize:])
	switch {
	case q.mode.Load() == leaving:
		t.state.Store(kept)
		return
	case q.mode.Load() == failing:
		t.answer(-int32(unix.EIO), q.nobodys())
		return
	case op == 0:
		t.answer(-int32(unix.EOPNOTSUPP), t.buf)
		return
	case op.HasData() && n > int64(len(t.buf)):
		t.answer(-int32(unix.EINVAL), t.buf)
		return
	}
	t.state.Store(taken)
	q.gate.Enter()
	r := &t.req
	r.ID, r.Op, r.Flags, r.Off, r.Len = uint64(t.nr), op, flags, off, n
	r.Data, r.Lender, r.Done, r.Ctx = nil, t, completed, t
	if op.HasData() {
		r.Data = t.buf[:n]
	}
	r.Start()
	q.backend.Submit(r)
}

// completed answers the kernel. What was read it takes from the buffer.
func completed(r *blockdev.Request, err error) {
	t := r.Ctx.(*tag)
	q := t.q
	res := int32(0)
	switch {
	case err != nil:
		res = -int32(q.errno(r.Op, err))
	case r.Op.HasData():
		res = int32(r.Len)
	}
	if t.state.CompareAndSwap(taken, waiting) { // else it was answered already
		t.answer(res, t.buf) // from here on the tag may have its next request
	}
	q.gate.Leave()
}

// errno is what the kernel is told.
func (q *queue) errno(op blockdev.Op, err error) syscall.Errno {
	no := blockdev.Errno(err)
	if no == syscall.EOPNOTSUPP && op == blockdev.Discard {
		q.refused.Do(func() {
			q.log("a discard was refused: a backing device does not support discards, a snapshot store has no room for them, or the peer's DRBD is too old to receive them. Discards and fstrim work again when the cause is fixed")
		})
	}
	return no
}

// answer ends the request of a tag, which then waits for the next one, with a buffer for it.
func (t *tag) answer(res int32, buf []byte) {
	t.op.Await(t.q.fd, ioAnswer, answer(t.nr, res, buf))
	t.q.ring.Do(&t.op)
}

// in has f called in the thread and waits for its end.
func (q *queue) in(f func()) {
	done := make(chan struct{})
	q.ring.Post(func() {
		f()
		close(done)
	})
	<-done
}

// leave takes no request any more and waits for those that were taken: their answers are with the kernel then. It keeps
// the others for a successor.
func (q *queue) leave(ctx context.Context) error {
	q.in(func() { q.mode.Store(leaving) })
	if err := q.gate.Drain(ctx); err != nil {
		return err
	}
	q.in(func() {}) // answers were given to the ring before this
	return nil
}

// fail answers everything with EIO, now and from now on.
func (q *queue) fail() {
	q.in(func() {
		q.mode.Store(failing)
		for i := range q.tags {
			if t := &q.tags[i]; t.state.CompareAndSwap(taken, dropped) || t.state.CompareAndSwap(kept, dropped) {
				t.answer(-int32(unix.EIO), q.nobodys())
			}
		}
	})
}

// close gives /dev/ublkcN back. No tag is with the kernel any more, and no request with the backend.
func (q *queue) close() {
	if q.descs != nil {
		_ = unix.Munmap(q.descs)
	}
	q.releaseMemory()
	_ = unix.Close(q.fd)
}

// ended waits until the kernel has given all tags back.
func (q *queue) ended(limit time.Duration) error {
	select {
	case <-q.over:
		return nil
	case <-time.After(limit):
		return fmt.Errorf("the kernel has not released %d requests", len(q.tags))
	}
}
