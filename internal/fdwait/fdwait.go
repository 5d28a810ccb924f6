// Package fdwait waits for an event on one file descriptor.
//
// A signal makes poll(2) fail with EINTR even if its timeout is zero, and the Go runtime sends signals to its own threads.
// A caller that draws a conclusion from a single poll must therefore use Ready.
package fdwait

import (
	"errors"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// Forever is a timeout that never expires.
const Forever time.Duration = -1

// Ready reports whether one of the events of poll(2), an error or a hang-up occurs on fd within the timeout.
func Ready(fd int, events int16, timeout time.Duration) (bool, error) {
	var left *unix.Timespec // Linux subtracts the time that has passed.
	if timeout != Forever {
		limit := unix.NsecToTimespec(max(0, timeout.Nanoseconds()))
		left = &limit
	}
	for {
		n, err := unix.Ppoll([]unix.PollFd{{Fd: int32(fd), Events: events}}, left, nil)
		if !errors.Is(err, unix.EINTR) {
			return n > 0, os.NewSyscallError("poll", err)
		}
	}
}
