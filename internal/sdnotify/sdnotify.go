// Package sdnotify sends messages to systemd (sd_notify(3)) without ever waiting, so that a systemd that hangs cannot
// block a daemon.
package sdnotify

import (
	"os"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// Variable is the environment variable in which systemd names its socket.
const Variable = "NOTIFY_SOCKET"

// Socket is the address of systemd's socket. It is empty without systemd.
type Socket string

// FromEnv returns the socket that the environment names.
func FromEnv() Socket { return Socket(os.Getenv(Variable)) }

// Send reports whether the message was queued.
func (s Socket) Send(message string) bool {
	if s == "" {
		return false
	}
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return false
	}
	defer func() { _ = unix.Close(fd) }()
	return unix.Sendto(fd, []byte(message), 0, &unix.SockaddrUnix{Name: string(s)}) == nil
}

// Watch makes systemd kill this process unless Watch or Unwatch is called again within the timeout. If the operator has
// set WatchdogSec, that time applies instead.
//
// Our units do not set WatchdogSec, because they must also run an earlier release, which does not feed the watchdog.
func (s Socket) Watch(timeout time.Duration) {
	message := "WATCHDOG=1"
	if os.Getenv("WATCHDOG_USEC") == "" {
		message += "\nWATCHDOG_USEC=" + strconv.FormatInt(timeout.Microseconds(), 10)
	}
	s.Send(message)
}

// Unwatch undoes Watch. It sets a very long timeout, because zero may leave the timer of an old systemd running.
func (s Socket) Unwatch() { s.Watch(100 * 365 * 24 * time.Hour) }
