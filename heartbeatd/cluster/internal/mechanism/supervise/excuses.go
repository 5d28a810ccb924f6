package supervise

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

// This file decides when a failed check is not the fault of its service: the group's mirror is paused, its file system
// is full or frozen, an operator restarts the service, or the cluster has left it stopped. Such a check is not counted,
// and nothing is restarted for it. The exception is the spare restart.

// blockedPause is the longest time between two checks of a service that waits for its file system.
const blockedPause = 5 * time.Second

// excuse takes an answer that must not count against the service of monitor i, and reports whether this is one.
func (s *Supervisor) excuse(i int, answer monitor.Answer, reason string) bool {
	blocked := answer == monitor.Blocked || answer == monitor.Vanished
	if !isDown(answer) && answer != monitor.Late && answer != monitor.Stalled && !blocked {
		return false
	}
	m, pause, now := &s.services[i], &s.groups[s.Monitors[i].Group].pause, s.cluster.Now()
	if answer == monitor.InRestart && m.restartAt.IsZero() {
		m.restartAt = now
	}
	switch {
	case answer == monitor.Vanished && s.hasSpareRestart(i):
		s.out.Logf(model.Warn, "%s has ended, and gets one restart that is not counted, because %s", s.title(i), reason)
		m.Hold(monitor.Restarting, now)
		m.Reason, m.scope = reason, ItselfOnly
	case blocked:
		if m.State == monitor.Well {
			name, _ := s.names(i)
			s.out.Logf(model.Warn, "%s has failed a check, and is not restarted because %s", name, reason)
		}
		m.Excuse(now, reason, min(m.Interval, blockedPause))
	case answer == monitor.InRestart && now.Sub(m.restartAt) < m.Grace:
		m.Excuse(now, "systemd is restarting it: "+reason, time.Second)
	case pause.Active(now), answer != monitor.Crashed && answer != monitor.StalePID && pause.Covers(m.askedAt, m.passedAt, m.Grace):
		if m.State == monitor.Well {
			s.out.Logf(model.Info, "the check of %s has failed during or just after a pause of its mirror, and is not counted: %s", s.title(i), reason)
		}
		m.Excuse(now, reason, time.Second)
	case answer != monitor.Stalled && s.leftStopped(i):
		m.Excuse(now, reason, m.Interval)
	default:
		return false
	}
	m.heard, m.stall = now, ""
	return true
}

// hasSpareRestart reports whether a service that has ended may be restarted although its file system is full: it may have
// crashed for another reason. That happens once, and again only if the service has worked since and its window has passed.
func (s *Supervisor) hasSpareRestart(i int) bool {
	m, at, now := &s.services[i], &s.Monitors[i], s.cluster.Now()
	if m.Action == monitor.Alert || m.State == monitor.Failed || m.InGrace(now) || at.Resource >= s.groups[at.Group].halted {
		return false
	}
	return m.spareAt.IsZero() || m.passedAt.After(m.spareAt) && now.Sub(m.spareAt) >= m.Within
}

// leftStopped reports that the resource of monitor i is stopped because an earlier one in its group does not start, and
// that the monitor of that one is going to start or move both.
func (s *Supervisor) leftStopped(i int) bool {
	at := &s.Monitors[i]
	g := &s.groups[at.Group]
	return at.Resource >= g.halted && slices.ContainsFunc(g.monitors, func(o int) bool {
		return s.Monitors[o].Resource < at.Resource && s.services[o].beingRecovered()
	})
}

// beingRecovered reports whether a restart or a failover is under way or planned.
func (m *service) beingRecovered() bool {
	if m.State == monitor.Failed {
		return !m.RetryAt().IsZero()
	}
	return m.State == monitor.Restarting || m.State == monitor.Leaving
}

// isDown reports whether a check has failed, and not by a timeout.
func isDown(a monitor.Answer) bool {
	return a == monitor.Bad || a == monitor.Crashed || a == monitor.StalePID || a == monitor.InRestart
}
