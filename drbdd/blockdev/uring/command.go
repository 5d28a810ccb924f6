package uring

import (
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

// CommandSize is how many bytes the argument of a Command has.
const CommandSize = 80

// Command has a driver carry out one command that needs the large entries of a ring (URING_CMD with
// IORING_SETUP_SQE128), and waits for its end. It makes a ring of its own: this is for what is rare. What the
// argument points to is the caller's to keep. A command that does not end within limit is given up: the kernel is
// told so, and may still carry it out.
func Command(fd int, command uint32, arg [CommandSize]byte, limit time.Duration) (int32, error) {
	r, err := makeRing(1, 2, setupLarge)
	if err != nil {
		return 0, fmt.Errorf("io_uring: %w", err)
	}
	defer r.close()
	e := r.next()
	*e = sqe{opcode: opCommand, fd: int32(fd), off: commandWord(command, bigEndian)}
	copy(r.entries[entryArg:], arg[:])
	if err := r.enter(false); err != nil {
		return 0, fmt.Errorf("io_uring: %w", err)
	}
	for end := time.Now().Add(limit); !r.ready(); {
		left := time.Until(end).Milliseconds()
		if left <= 0 {
			return 0, fmt.Errorf("no answer within %s: %w", limit, unix.ETIMEDOUT)
		}
		if _, err := unix.Poll([]unix.PollFd{{Fd: int32(r.fd), Events: unix.POLLIN}}, int(left)); err != nil && err != unix.EINTR {
			return 0, fmt.Errorf("io_uring: %w", err)
		}
	}
	c, _ := r.reap()
	return c.res, nil
}

// entryArg is where the argument begins in an entry.
const entryArg = 48
