package uring

import (
	"testing"

	"golang.org/x/sys/unix"
)

// TestPollMask: on a machine like s390x the kernel looks for the events in the other half of the word.
func TestPollMask(t *testing.T) {
	if got := pollMask(unix.POLLIN|unix.POLLRDHUP, false); got != 0x2001 {
		t.Errorf("little endian: %#x", got)
	}
	if got := pollMask(unix.POLLIN|unix.POLLRDHUP, true); got != 0x20010000 {
		t.Errorf("big endian: %#x", got)
	}
	if bigEndian != (pollMask(1, bigEndian) != 1) {
		t.Error("this machine's order")
	}
}
