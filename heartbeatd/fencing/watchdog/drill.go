package watchdog

import (
	"errors"
	"fmt"
	"time"

	"example.org/classicha.git/internal/hlog"
)

// This file is the part of hb drill --watchdog that runs on the tested node.

// DrillState is the progress of a drill. It is empty before one, and after one that was cancelled.
type DrillState string

// These are the other states.
const (
	DrillRunning  DrillState = "running"  // The configured device is not fed.
	DrillSurvived DrillState = "survived" // The device has not reset the machine, and is fed again.
)

// Info describes the configured device.
type Info struct {
	Path, Driver string
	Timeout      time.Duration // The daemon expects the reset this long after a feed.
	Backstop     bool
	Drill        DrillState
}

type drill struct {
	state   DrillState
	until   time.Time
	endedAt time.Time
}

// update ends a drill whose time is over, and one on a node that has a deadline.
func (d *drill) update(next feed, log Logger) {
	switch {
	case d.state != DrillRunning:
	case next.within > 0:
		d.state, d.endedAt = "", next.at
	case next.at.After(d.until):
		d.state, d.endedAt = DrillSurvived, next.at
		log.Log(hlog.Error, "the watchdog has not reset this machine in the drill, and is fed again")
	}
}

// Info fails unless the device is open and accepts writes.
func (f *Feeder) Info() (Info, error) {
	switch {
	case !f.Armed() || f.ending:
		return Info{}, errors.New(`no watchdog is open; ha.cf needs a watchdog line, and "hb check" tests the device`)
	case f.Stalled():
		return Info{}, errors.New(writesFail)
	}
	d := f.main.device()
	seconds := d.granted
	if seconds == 0 {
		seconds = d.wanted
	}
	return Info{Path: d.path, Driver: d.identity, Timeout: d.resetAfter(seconds), Backstop: f.backstop.device().Armed(), Drill: f.drill.state}, nil
}

// BeginDrill feeds the configured device once more, and then leaves it unfed for that long. The backstop is still fed.
// Info must have succeeded. The result waits until that last feed is written, and reports whether it was.
func (f *Feeder) BeginDrill(length time.Duration) (awaitFeed func() bool) {
	f.o.Log.Log(hlog.Warn, fmt.Sprintf("%s is not fed for %s, so that it resets this machine (hb drill --watchdog)", f.o.Path, length))
	now, main := time.Now(), f.main
	f.drill = drill{state: DrillRunning, until: now.Add(length)}
	offer(main.feeds, feed{at: now})
	return func() bool { return main.awaitFeed(now) }
}

// EndDrill cancels any drill. The result waits until the device has been fed again, but not for a driver that hangs.
func (f *Feeder) EndDrill() (awaitFeed func()) {
	if f == nil || f.main == nil {
		return func() {}
	}
	if f.drill.state == DrillRunning {
		f.o.Log.Log(hlog.Warn, "the watchdog drill is cancelled")
		f.drill = drill{endedAt: time.Now()}
		offer(f.main.feeds, feed{at: f.drill.endedAt})
	}
	main, at := f.main, f.drill.endedAt
	return func() { main.awaitFeed(at) }
}
