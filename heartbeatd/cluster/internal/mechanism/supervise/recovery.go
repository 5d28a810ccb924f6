package supervise

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

// This file handles a service that has failed: it is restarted, its group fails over, or it stays failed.

// failed records a failure that affects the resources of the group from the index from on.
func (s *Supervisor) failed(i, from int, reason string) {
	m, now := &s.services[i], s.cluster.Now()
	m.from, m.failing, m.scope = from, true, WithLaterResources
	s.out.Logf(model.Error, "%s has failed: %s", s.title(i), reason)
	switch want := m.Fail(now, reason); {
	case want == monitor.Again:
		m.Hold(monitor.Restarting, now)
	case want == monitor.Away && s.failOver(i):
	case want == monitor.Away:
		s.out.Logf(model.Warn, "group %s cannot fail over: %s", s.label(i), s.obstacle(i))
		s.stayFailed(i)
	default:
		s.stayFailed(i)
	}
}

func (s *Supervisor) stayFailed(i int) {
	m, now := &s.services[i], s.cluster.Now()
	m.Settle(now)
	if m.Action == monitor.Alert && s.InPart(s.Monitors[i].Group) {
		m.TryAgain(now) // The service has not ended: its start is still to be completed.
	}
	if at := m.RetryAt(); !at.IsZero() {
		s.out.Logf(model.Error, "%s has failed for good and does not fail over: it stays on this node and will be restarted in %s", s.title(i), at.Sub(now))
	}
}

// recover takes the next step for a failed service as soon as that is possible.
func (s *Supervisor) recover(i int) {
	m, g, now := &s.services[i], s.Monitors[i].Group, s.cluster.Now()
	switch m.State {
	case monitor.Restarting:
		if s.cluster.MayRestart(g) && !s.groups[g].pause.Active(now) {
			s.restart(i)
		}
	case monitor.Leaving:
		if model.Due(now, m.leaveBy) {
			s.out.Logf(model.Warn, "no other node has taken over group %s", s.Groups[g].Label())
			s.groups[g].marked = false
			// The random part keeps two nodes that have asked each other at the same time from doing so again.
			m.leaveAfter = now.Add(LeaveAgain + time.Duration(s.dice.Intn(int(LeaveAgain))))
			s.stayFailed(i)
		}
	case monitor.Failed:
		switch {
		case m.Action == monitor.Failover && s.failOver(i):
		case m.Retry(now), s.retriesEarly(i):
			m.Hold(monitor.Restarting, now)
			s.recover(i)
		}
	}
}

// restart restarts a service and, unless that is a spare restart, all resources after it in its group.
func (s *Supervisor) restart(i int) {
	at, scope := &s.Monitors[i], s.services[i].scope
	s.out.Logf(model.Info, "restarting %s", s.title(i))
	for _, o := range s.groups[at.Group].monitors { // A resource can have several monitors.
		switch {
		case s.Monitors[o].Resource != at.Resource:
		case scope == ItselfOnly:
			s.services[o].spareAt = s.cluster.Now()
		default:
			s.services[o].Started(s.cluster.Now())
		}
	}
	from := at.Resource
	if scope == WithLaterResources {
		from = s.firstFailed(i)
		s.groups[at.Group].device.Reopened()
	}
	s.out.Restart(i, from, scope)
}

// firstFailed returns the resource at which the restart for monitor i begins. An earlier resource whose last check has
// failed is the likely cause, even if its monitor has not counted enough failed checks yet, or waits for its next restart.
func (s *Supervisor) firstFailed(i int) int {
	g := s.Monitors[i].Group
	from := min(s.services[i].from, s.groups[g].halted)
	if index, lost := s.lostDevice(g); lost {
		from = min(from, index)
	}
	if index, found := s.promoter(g, s.groups[g].device.Repaired()); found {
		from = min(from, index) // A file system that has seen I/O errors must be mounted again.
	}
	for _, o := range s.groups[g].monitors {
		if m := &s.services[o]; (m.State == monitor.Doubt || m.State == monitor.Failed) && m.down && m.Action != monitor.Alert {
			from = min(from, s.Monitors[o].Resource)
		}
	}
	if remount := s.services[i].remount; remount > 0 {
		from = min(from, remount-1)
	}
	return from
}

// Killable returns the monitors of these groups that have failed and have the option kill.
func (s *Supervisor) Killable(groups []int) (monitors []int) {
	for i := range s.services {
		if m := &s.services[i]; m.failing && m.Kill > 0 && slices.Contains(groups, s.Monitors[i].Group) {
			monitors = append(monitors, i)
		}
	}
	return monitors
}

// BesideFailed returns the monitors of these groups that have the option kill, and whose resource has failed only another monitor.
func (s *Supervisor) BesideFailed(groups []int) (monitors []int) {
	for i, m := range s.Monitors {
		hasFailed := func(o int) bool {
			return s.Monitors[o].Resource == m.Resource && s.services[o].failing && s.services[o].Action != monitor.Alert
		}
		if m.Kill > 0 && !s.services[i].failing && slices.Contains(groups, m.Group) && slices.ContainsFunc(s.groups[m.Group].monitors, hasFailed) {
			monitors = append(monitors, i)
		}
	}
	return monitors
}

// Restarted takes the result of a restart. After a successful one the checks begin again, with their grace period.
func (s *Supervisor) Restarted(i, from int, ok bool, reason string) {
	m, g := &s.services[i], s.Monitors[i].Group
	switch {
	case m.scope == ItselfOnly && ok:
	case m.scope == ItselfOnly:
		s.out.Logf(model.Warn, "%s does not start, and waits for free space: %s", s.title(i), reason)
		m.Begin(s.cluster.Now(), 0)
		m.State, m.Reason = monitor.Doubt, reason
	case ok:
		s.Completed(g)
	default:
		s.groups[g].halted = min(s.groups[g].halted, from)
		m.Begin(s.cluster.Now(), 0)
		s.failed(i, from, reason)
	}
}

// StartedInPart records that a group runs except for its resources from the index from on. The nearest monitor takes
// care of those.
func (s *Supervisor) StartedInPart(g, from int, reason string) {
	s.groups[g].halted = from
	for _, i := range s.groups[g].monitors {
		if s.Monitors[i].Resource >= from || i == slices.Max(s.groups[g].monitors) {
			s.services[i].Begin(s.cluster.Now(), 0)
			s.failed(i, from, reason)
			return
		}
	}
}

// obstacle says why the group of a failed service cannot fail over now. It returns "" if it can.
func (s *Supervisor) obstacle(i int) string {
	switch g, now := s.Monitors[i].Group, s.cluster.Now(); {
	case s.groups[g].pause.Active(now):
		return "its monitors are paused"
	case now.Before(s.services[i].leaveAfter):
		return "no other node took it over at the last attempt"
	default:
		return s.cluster.FailoverObstacle(g)
	}
}

// failOver requests the failover of the group of a failed service, and reports whether another node can take it now.
func (s *Supervisor) failOver(i int) bool {
	m, g, now := &s.services[i], s.Monitors[i].Group, s.cluster.Now()
	if s.obstacle(i) != "" {
		return false
	}
	name, _ := s.names(i)
	s.out.Logf(model.Warn, "group %s must fail over to another node, because %s has failed here: %s", s.label(i), name, m.Reason)
	s.mark(g, i)
	m.Hold(monitor.Leaving, now)
	m.leaveBy = now.Add(s.leaveLimit)
	s.out.Leave(g)
	return true
}

// Forget is hb_cleanup: it clears the failures and marks of the resources that the operator means.
func (s *Supervisor) Forget(typed string) (list []model.Forgotten) {
	for i := range s.services {
		name, _ := s.names(i)
		if !model.Means(typed, name) {
			continue
		}
		g := &s.groups[s.Monitors[i].Group]
		s.services[i].spareAt = time.Time{}
		if count := s.services[i].Forget(s.cluster.Now()); count > 0 || g.marked {
			s.out.Logf(model.Info, "the failures of %s have been cleared", s.title(i))
			list = append(list, model.Forgotten{Resource: name, Node: s.Node(), Failures: count})
		}
		g.marked = false
	}
	return list
}

// ForgetReported clears the failures of those resources that the peers have reported.
func (s *Supervisor) ForgetReported(typed string) (list []model.Forgotten) {
	for _, node := range s.Others {
		s.peers[node].fails = slices.DeleteFunc(s.peers[node].fails, func(c model.CheckView) bool {
			meant := model.Means(typed, c.Resource)
			if meant {
				list = append(list, model.Forgotten{Resource: c.Resource, Node: s.Nodes[node], Failures: c.FailCount})
			}
			return meant
		})
	}
	return list
}
