package probe

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
)

// steadyTime is how long a service must run for its end not to be part of a restart loop.
const steadyTime = time.Minute

// restartWatch finds a service that passes its checks only because Restart= starts it again and again. That is a warning
// and no failure, because some services end on purpose to be restarted.
type restartWatch struct {
	sync.Mutex
	units map[string]watchedUnit // It is nil before the first look.
}

type watchedUnit struct {
	systemd.Unit           // This is how it has last been seen running.
	loopsUntil   time.Time // Its last restart has followed a short run.
}

// warnOfRestarts asks systemd only after a main process has ended.
func (p *Prober) warnOfRestarts(ctx context.Context, q Question, r Result) Result {
	if r.Answer != monitor.Good {
		return r
	}
	w := &p.history(q.Turn).restarts
	w.Lock()
	defer w.Unlock()
	if w.outdated() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), systemdLag)
		defer cancel()
		var units []systemd.Unit
		how, err := p.runner.Question(ctx, q.Resource)
		if how.Unit != "" {
			_, _, units, err = p.runner.InspectUnit(ctx, how.Unit)
		}
		if err == nil {
			w.see(time.Now(), units)
		}
	}
	if unit := w.looping(time.Now()); unit != "" {
		r.Answer, r.Reason = monitor.Degraded, "systemd has restarted "+unit+", which had run for less than a minute; see journalctl -u "+unit
	}
	return r
}

func (w *restartWatch) outdated() bool {
	for _, u := range w.units {
		if u.Moving() || u.MainPID > 0 && errors.Is(unix.Kill(u.MainPID, 0), unix.ESRCH) {
			return true
		}
	}
	return w.units == nil
}

func (w *restartWatch) see(now time.Time, units []systemd.Unit) {
	seen := map[string]watchedUnit{}
	for _, u := range units {
		last, known := w.units[u.ID]
		switch restarts := u.Restarts - last.Restarts; {
		case !known, !last.Running(), restarts < 0:
			last = watchedUnit{Unit: u}
		case !u.Running():
		case restarts > 0 && u.Since(last.Unit) < time.Duration(restarts)*steadyTime:
			last = watchedUnit{u, now.Add(steadyTime)}
		default:
			last.Unit = u
		}
		seen[u.ID] = last
	}
	w.units = seen
}

// looping returns a unit that is in a restart loop, or "".
func (w *restartWatch) looping(now time.Time) string {
	for _, id := range slices.Sorted(maps.Keys(w.units)) {
		if now.Before(w.units[id].loopsUntil) {
			return id
		}
	}
	return ""
}
