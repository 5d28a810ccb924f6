package replica

import (
	"slices"
	"time"
)

// timers is a short list of what happens at a time, the earliest first: each Step looks at it twice.
type timers struct{ list []*timer }

type timer struct {
	in      *timers
	at      time.Time
	f       func()
	stopped bool
}

func (t *timer) stop() {
	if t == nil || t.stopped {
		return
	}
	t.stopped = true
	i := slices.Index(t.in.list, t)
	t.in.list = slices.Delete(t.in.list, i, i+1)
}

// after runs f once when d has passed.
func (r *Resource) after(d time.Duration, f func()) *timer {
	ts := &r.timers
	t := &timer{in: ts, at: r.now.Add(d), f: f}
	i := len(ts.list)
	for i > 0 && t.at.Before(ts.list[i-1].at) {
		i--
	}
	ts.list = slices.Insert(ts.list, i, t)
	return t
}

// run runs what is due.
func (ts *timers) run(now time.Time) {
	for len(ts.list) > 0 && !ts.list[0].at.After(now) {
		due := ts.list[0]
		due.stop()
		due.f()
	}
}

func (ts *timers) next() time.Time {
	if len(ts.list) == 0 {
		return time.Time{}
	}
	return ts.list[0].at
}
