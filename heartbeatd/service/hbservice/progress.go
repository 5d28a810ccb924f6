package hbservice

import (
	"time"

	"golang.org/x/sys/unix"
)

// A server that rejects its clients may make no progress for so long.
const (
	idleLimit    = 15 * time.Second
	commandLimit = time.Minute
	busyLimit    = 15 * time.Minute
)

// work is a sample of a start or a shutdown.
type work struct {
	Worker  int    // This PID changes if the work begins again, which is no progress.
	Done    string // This changes with any progress.
	Command bool   // A worker waits for restore_command or archive_command.
	Busy    bool   // A worker computes or waits for a disk.
}

// progress follows the samples. Its times are those of uptime.
type progress struct {
	Last             work
	Advanced, Active time.Duration
}

// add takes a sample. It returns the time since the last progress, and whether that is too long.
func (p *progress) add(now time.Duration, w work) (idle time.Duration, stalled bool) {
	switch same := w.Worker == p.Last.Worker; {
	case p.Advanced == 0, same && w.Done != p.Last.Done:
		p.Advanced, p.Active = now, now
	case same && w.Busy:
		p.Active = now
	}
	p.Last = w
	limit := idleLimit
	if w.Command {
		limit = commandLimit
	}
	return now - p.Advanced, now-p.Active >= limit || now-p.Advanced >= busyLimit
}

// uptime is a clock that all checks share, and that nobody can set.
func uptime() time.Duration {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) // It cannot fail for this clock.
	return time.Duration(now.Nano())
}
