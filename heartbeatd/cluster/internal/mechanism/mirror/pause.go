package mirror

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
)

// DaemonLimit is how long a pause may last while drbdd is missing or has not resumed its devices.
const DaemonLimit = 5 * time.Minute

// Pause tracks whether the applications of one group wait for its mirrors, so that restarting them would not help.
type Pause struct {
	active  bool
	giveUp  time.Time // when the wait for drbdd ends; zero if the pause has another cause
	resumed time.Time // when the last pause ended
}

// Update takes the new state of the group's mirrors. A stalled mirror is not a pause: its disk may hang for good, and
// only failed checks move the group away from it.
func (p *Pause) Update(now time.Time, mirrors List) {
	has := func(causes ...model.Suspension) bool {
		return slices.ContainsFunc(mirrors, func(m model.MirrorView) bool { return slices.Contains(causes, m.Suspended) })
	}
	switch {
	case has(model.SuspendedStalled):
		*p = Pause{}
	case has(model.SuspendedNoDaemon, model.SuspendedResuming):
		if p.giveUp.IsZero() {
			*p = Pause{active: true, giveUp: now.Add(DaemonLimit)}
		}
	case has(model.SuspendedFencing, model.SuspendedNoData, model.SuspendedByUser, model.SuspendedByKernel):
		*p = Pause{active: true}
	case p.active:
		*p = Pause{resumed: now}
	}
}

// Active reports whether the applications are waiting.
func (p *Pause) Active(now time.Time) bool { return p.active && !model.Due(now, p.giveUp) }

// Covers reports whether a check that began at that time did so before the last pause had been over for longer than grace.
// As after a start, the grace time ends early with a check that passes; the last such check began at passed.
func (p *Pause) Covers(began, passed time.Time, grace time.Duration) bool {
	return !p.resumed.IsZero() && !passed.After(p.resumed) && !began.After(p.resumed.Add(grace))
}
