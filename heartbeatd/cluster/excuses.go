package cluster

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/monitor"
)

// This file decides when a failed check is not the fault of its service: the group's mirror is paused, or the cluster
// itself has left the service stopped. Such a check is not counted, and nothing is restarted for it.

// drbddLimit is how long failed checks are excused while drbdd is missing or has not resumed its devices.
const drbddLimit = 5 * time.Minute

// mirrorPause is what the monitors of a group know about suspended I/O on its mirrors.
type mirrorPause struct {
	active  bool
	giveUp  time.Time // when the wait for drbdd ends; zero if the pause has another cause
	resumed time.Time // when the last pause ended
}

// mirrorsChanged takes the new state of the mirrors. A stalled mirror is no pause: its disk may hang for good, and only
// failed checks move the group away from it.
func (n *Node) mirrorsChanged(list []MirrorView) {
	n.mirrors = list
	for g := range n.here {
		mirrors := n.mirrorsOf(func(o int) bool { return o == g })
		has := func(causes ...Suspension) bool {
			return slices.ContainsFunc(mirrors, func(m MirrorView) bool { return slices.Contains(causes, m.Suspended) })
		}
		switch p := &n.here[g].pause; {
		case has(SuspendedStalled):
			*p = mirrorPause{}
		case has(SuspendedNoDaemon, SuspendedResuming):
			if p.giveUp.IsZero() {
				*p = mirrorPause{active: true, giveUp: n.now.Add(drbddLimit)}
			}
		case has(SuspendedFencing, SuspendedNoData, SuspendedByUser, SuspendedByKernel):
			*p = mirrorPause{active: true}
		case p.active:
			*p = mirrorPause{resumed: n.now}
		}
	}
}

// paused reports that the applications of a group wait for a mirror, and that restarting them would not help.
func (n *Node) paused(g int) bool {
	p := &n.here[g].pause
	return p.active && (p.giveUp.IsZero() || n.now.Before(p.giveUp))
}

// excused takes an answer that must not count against the service of its monitor, and reports whether ev is one.
func (n *Node) excused(ev Answered) bool {
	if ev.Answer != monitor.Bad && ev.Answer != monitor.Late && ev.Answer != monitor.Stalled {
		return false
	}
	m, g := &n.services.list[ev.Monitor], n.cfg.Monitors[ev.Monitor].Group
	resumed := n.here[g].pause.resumed
	switch {
	case n.paused(g), !resumed.IsZero() && !m.askedAt.After(resumed.Add(m.Grace)):
		if m.State == monitor.Well {
			name, key := n.serviceName(ev.Monitor)
			n.log(Info, "the check of %s of group %s has failed during or just after a pause of its mirror, and is not counted: %s", name, key, ev.Reason)
		}
		m.Excuse(n.now, ev.Reason, time.Second)
	case ev.Answer != monitor.Stalled && n.leftStopped(ev.Monitor):
		m.Excuse(n.now, ev.Reason, m.Interval)
	default:
		return false
	}
	m.heard, m.stall = n.now, ""
	return true
}

// leftStopped reports that the resource of monitor i is stopped because an earlier one in its group does not start, and
// that the monitor of that one is going to start or move both.
func (n *Node) leftStopped(i int) bool {
	at := n.cfg.Monitors[i]
	return at.Resource >= n.here[at.Group].halted && slices.ContainsFunc(n.monitorsOf(at.Group), func(o int) bool {
		m := &n.services.list[o]
		inCharge := m.State == monitor.Restarting || m.State == monitor.Leaving || m.State == monitor.Failed && !m.RetryAt().IsZero()
		return inCharge && n.cfg.Monitors[o].Resource < at.Resource
	})
}
