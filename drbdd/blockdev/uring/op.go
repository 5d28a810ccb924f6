package uring

import (
	"encoding/binary"
	"math/bits"
	"unsafe"
)

// Op is one operation. It may be used again once Done was called. A method says what it is;
// then Thread.Do begins it.
type Op struct {
	// Done is called in the thread with a count of bytes, 0, or a negative errno.
	Done func(op *Op, res int32)

	e    sqe
	mem  []byte // keeps the memory alive
	more func(res int32, last bool)
	idle bool // waits for something that may never come: no work that is under way
}

// Read fills b from off.
func (o *Op) Read(fd int, b []byte, off int64) { o.data(opRead, fd, b, off, 0) }

// Write stores b at off; flags are those of pwritev2 (RWF_DSYNC).
func (o *Op) Write(fd int, b []byte, off int64, flags uint32) { o.data(opWrite, fd, b, off, flags) }

func (o *Op) data(code uint8, fd int, b []byte, off int64, flags uint32) {
	o.mem, o.idle = b, false
	o.e = sqe{
		opcode: code, fd: int32(fd), off: uint64(off), rw: flags,
		addr: uint64(uintptr(unsafe.Pointer(unsafe.SliceData(b)))), length: uint32(len(b)),
	}
}

// Datasync is fdatasync.
func (o *Op) Datasync(fd int) {
	o.mem, o.idle, o.e = nil, false, sqe{opcode: opFsync, fd: int32(fd), rw: fsyncDatasync}
}

// Fallocate is fallocate.
func (o *Op) Fallocate(fd int, mode uint32, off, n int64) {
	o.mem, o.idle, o.e = nil, false, sqe{opcode: opFallocate, fd: int32(fd), off: uint64(off), addr: uint64(n), length: mode}
}

// Await is a command of a driver (URING_CMD) that ends when the driver has something to tell, and
// that may be never: Stop waits for it, and whoever counts what is under way does not. Submitting the command must not
// block, unless it is given to Now.
func (o *Op) Await(fd int, command uint32, arg [2]uint64) {
	o.mem, o.idle, o.e = nil, true, sqe{opcode: opCommand, fd: int32(fd), off: commandWord(command, bigEndian), arg: arg}
}

// commandWord is a command where the kernel looks for it: in the first half of a word.
func commandWord(command uint32, big bool) uint64 {
	if big {
		return uint64(command) << 32
	}
	return uint64(command)
}

func (o *Op) poll(fd int, events uint32) {
	o.mem, o.e = nil, sqe{opcode: opPollAdd, fd: int32(fd), rw: pollMask(events, bigEndian), length: pollMulti}
}

// bigEndian: the machine stores the upper half of a word first.
var bigEndian = binary.NativeEndian.Uint16([]byte{0, 1}) == 1

// pollMask is how the kernel wants the events of a poll: their field once had 16 bits, which are at its beginning
// still. What comes back is as it should be.
func pollMask(events uint32, big bool) uint32 {
	if big {
		return bits.RotateLeft32(events, 16)
	}
	return events
}

func (o *Op) pollRemove(user uint64) {
	o.mem, o.e = nil, sqe{opcode: opPollRemove, fd: -1, addr: user}
}
