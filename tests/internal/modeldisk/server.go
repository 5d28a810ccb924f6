package modeldisk

import (
	"encoding/binary"
	"errors"
	"fmt"
	"runtime"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The FUSE operations that the server handles (include/uapi/linux/fuse.h).
const (
	opForget      = 2
	opGetattr     = 3
	opOpen        = 14
	opRead        = 15
	opWrite       = 16
	opStatfs      = 17
	opRelease     = 18
	opFsync       = 20
	opFlush       = 25
	opInit        = 26
	opInterrupt   = 36
	opBatchForget = 42
	opFallocate   = 43
)

const (
	inHeaderSize  = 40
	outHeaderSize = 16
	writeInSize   = 40
)

var native = binary.NativeEndian

// answer is a request that waits for its completion time.
type answer struct {
	due    time.Time
	unique uint64
	op     uint32
	off, n int64
}

// server answers the requests of one FUSE connection on one thread. It makes raw system calls, because the
// Go scheduler would add delays and thread switches of the same size as the latency that it models.
type server struct {
	fd      int
	store   store
	channel channel
	waiting []answer // in the order of arrival

	header [outHeaderSize]byte
	iov    [3]unix.Iovec
}

// serve returns when the file system is gone.
func (s *server) serve() error {
	runtime.LockOSThread()
	if err := unix.Prctl(unix.PR_SET_TIMERSLACK, 1, 0, 0, 0); err != nil {
		return err
	}
	buf := make([]byte, maxIO+2*block)
	for {
		s.answerDue()
		_, _, errno := unix.RawSyscall(unix.SYS_READ, uintptr(s.fd), uintptr(unsafe.Pointer(&buf[0])), uintptr(len(buf)))
		switch {
		case errno == 0:
			s.receive(buf)
		case errors.Is(errno, unix.EAGAIN):
			s.wait()
		case errors.Is(errno, unix.ENODEV), errors.Is(errno, unix.ECONNABORTED): // The second means an unmount during the read.
			return nil
		case !errors.Is(errno, unix.EINTR) && !errors.Is(errno, unix.ENOENT):
			return fmt.Errorf("read /dev/fuse: %w", errno)
		}
	}
}

// receive performs a request at once, and queues its answer.
func (s *server) receive(request []byte) {
	arg := request[inHeaderSize:]
	a := answer{op: native.Uint32(request[4:]), unique: native.Uint64(request[8:])}
	a.off, a.n = int64(native.Uint64(arg[8:])), int64(native.Uint32(arg[16:]))
	if a.op == opFallocate {
		a.n = int64(native.Uint64(arg[16:]))
	}
	ranged := a.op == opRead || a.op == opWrite || a.op == opFallocate
	if ranged && (a.off < 0 || a.n < 0 || a.n > s.store.Size-a.off) {
		s.reply(a.unique, unix.EIO, nil, nil)
		return
	}
	now := time.Now()
	switch a.op {
	case opRead:
		a.due = s.channel.read(now, int(a.n))
	case opWrite:
		a.due = s.channel.write(now, int(a.n))
		s.store.write(a.off, arg[writeInSize:][:a.n])
	case opFallocate:
		a.due = s.channel.write(now, 0)
		s.store.zero(a.off, a.n)
	case opFsync:
		a.due = s.channel.flush(now)
	case opForget, opBatchForget, opInterrupt:
		return
	default:
		out, errno := s.describe(a.op)
		s.reply(a.unique, errno, out, nil)
		return
	}
	s.waiting = append(s.waiting, a)
}

func (s *server) answerDue() {
	done := 0
	for _, a := range s.waiting {
		if a.due.After(time.Now()) {
			break
		}
		done++
		switch a.op {
		case opRead:
			folded, full := s.store.pieces(a.off, a.n)
			s.reply(a.unique, 0, folded, full)
		case opWrite:
			var out [8]byte
			native.PutUint32(out[:], uint32(a.n))
			s.reply(a.unique, 0, out[:], nil)
		default:
			s.reply(a.unique, 0, nil, nil)
		}
	}
	s.waiting = s.waiting[:copy(s.waiting, s.waiting[done:])]
}

// wait sleeps until a request arrives or the next answer is due.
func (s *server) wait() {
	fds := [1]unix.PollFd{{Fd: int32(s.fd), Events: unix.POLLIN}}
	if len(s.waiting) == 0 {
		_, _ = unix.Ppoll(fds[:], nil, nil) // The next read reports any error.
		return
	}
	t := unix.NsecToTimespec(max(0, int64(time.Until(s.waiting[0].due))))
	_, _, _ = unix.RawSyscall6(unix.SYS_PPOLL, uintptr(unsafe.Pointer(&fds)), 1, uintptr(unsafe.Pointer(&t)), 0, 0, 0)
}

// describe answers the requests that do not reach the disk.
func (s *server) describe(op uint32) ([]byte, unix.Errno) {
	out := make([]byte, 104)
	switch op {
	case opInit:
		native.PutUint32(out, 7) // protocol 7.31
		native.PutUint32(out[4:], 31)
		native.PutUint32(out[12:], 1<<0|1<<5|1<<15|1<<22) // ASYNC_READ, BIG_WRITES, ASYNC_DIO, MAX_PAGES
		native.PutUint16(out[16:], 256)                   // max_background
		native.PutUint16(out[18:], 192)                   // congestion_threshold
		native.PutUint32(out[20:], maxIO)                 // max_write
		native.PutUint16(out[28:], uint16(maxIO/unix.Getpagesize()))
		return out[:64], 0
	case opGetattr:
		native.PutUint64(out, 3600)   // seconds for which the answer is valid
		native.PutUint64(out[16:], 1) // inode
		native.PutUint64(out[24:], uint64(s.store.Size))
		native.PutUint32(out[76:], unix.S_IFREG|0o600)
		native.PutUint32(out[80:], 1) // links
		return out, 0
	case opOpen:
		native.PutUint32(out[8:], 1<<0|1<<5|1<<6) // DIRECT_IO, NOFLUSH, PARALLEL_DIRECT_WRITES
		return out[:16], 0
	case opStatfs:
		native.PutUint32(out[40:], block)
		return out[:80], 0
	case opRelease, opFlush:
		return nil, 0
	}
	return nil, unix.ENOSYS
}

func (s *server) reply(unique uint64, errno unix.Errno, data, more []byte) {
	native.PutUint32(s.header[:], uint32(outHeaderSize+len(data)+len(more)))
	native.PutUint32(s.header[4:], uint32(-int32(errno)))
	native.PutUint64(s.header[8:], unique)
	for i, p := range [...][]byte{s.header[:], data, more} {
		s.iov[i].Base = unsafe.SliceData(p)
		s.iov[i].SetLen(len(p))
	}
	// This fails only if the request or the connection is gone.
	_, _, _ = unix.RawSyscall(unix.SYS_WRITEV, uintptr(s.fd), uintptr(unsafe.Pointer(&s.iov)), uintptr(len(s.iov)))
}
