package supervise

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// This file shows the monitors to the operator.

// View lists the monitors of all nodes, those of this node first.
func (s *Supervisor) View() (list []model.CheckView) {
	for i := range s.services {
		if c := s.view(i); c.State != monitor.Off.String() || c.FailCount > 0 {
			list = append(list, c)
		}
	}
	for _, node := range s.Others {
		if s.cluster.Alive(node) {
			list = append(list, s.peers[node].fails...)
		}
	}
	return list
}

const stateMoved = "moved"

func (s *Supervisor) view(i int) model.CheckView {
	m, now := &s.services[i], s.cluster.Now()
	name, key := s.names(i)
	c := model.CheckView{Resource: name, Group: key, Node: s.Node(), State: m.State.String(), RestartsLeft: m.Left(now), Restarts: m.Restarts,
		IntervalMS: m.Interval.Milliseconds(), LastMS: m.took.Milliseconds(), Reason: m.Reason}
	c.FailCount, c.Failed = m.Failures(now)
	switch restarted, restarting := s.cluster.Restarting(s.Monitors[i].Group); {
	case m.State != monitor.Off:
	case s.failsByCarrier(i):
		c.State, c.Reason = monitor.Failed.String(), "its interface is down or has no carrier"
	case restarting && restarted == i:
		c.State = monitor.Restarting.String()
	case s.groups[s.Monitors[i].Group].marked && c.FailCount > 0:
		c.State = stateMoved
	}
	return c
}

// The kinds of troubles about monitored services. The subject is the group.
const (
	KindFailed  = "service_failed"
	KindUnknown = "service_unknown"
	KindBarred  = "group_barred"
)

// overdueSlack is added to the interval and the timeout of a monitor before its answer is overdue.
const overdueSlack = 5 * time.Second

// Troubles returns the problems of the monitored services on this node, the critical ones first. A group has at most
// one of each kind, so that a fault that affects all checks does not crowd out other troubles.
func (s *Supervisor) Troubles() []problem.Trouble {
	var critical, others []problem.Trouble
	seen := map[[2]string]bool{}
	for i := range s.services {
		t := s.trouble(i)
		_, t.Subject = s.names(i)
		key := [2]string{t.Kind, t.Subject}
		if t.Kind == "" || seen[key] {
			continue
		}
		seen[key] = true
		if t.Critical = t.Kind == KindFailed; t.Critical {
			critical = append(critical, t)
		} else {
			others = append(others, t)
		}
	}
	return append(critical, others...)
}

// Barred reports whether a trouble says that group g has left this node after a service failed.
func (s *Supervisor) Barred(g int) bool {
	return slices.ContainsFunc(s.groups[g].monitors, func(i int) bool { return s.trouble(i).Kind == KindBarred })
}

// trouble returns the kind and text of the problem of monitor i. The kind is empty if there is none.
func (s *Supervisor) trouble(i int) problem.Trouble {
	m, g, node, now := &s.services[i], s.Monitors[i].Group, s.Node(), s.cluster.Now()
	failures, _ := m.Failures(now)
	overdue := now.Sub(m.heard) > m.Interval+m.Timeout+overdueSlack
	if quiet := m.State == monitor.Well || m.State == monitor.Off; quiet && !m.failing && failures == 0 && !overdue && m.Warning == "" {
		return problem.Trouble{} // This is the usual case, so it makes no strings.
	}
	name, _ := s.names(i)
	name, label := model.WithoutParameters(name), model.WithoutParameters(s.label(i))
	trouble := func(kind, format string, args ...any) problem.Trouble {
		return problem.Trouble{Kind: kind, Text: fmt.Sprintf(format, args...)}
	}
	left, runs := s.groups[g].marked && failures > 0, s.cluster.Running(g) && !s.cluster.Maintenance()
	const isUnknown = "the health of %s on %s is unknown"
	service := model.OfGroup(name, label)
	switch {
	case m.State == monitor.Failed:
		return trouble(KindFailed, "%s has failed on %s", service, node).Quote(": ", m.Reason)
	case m.State == monitor.Unable:
		return trouble(KindUnknown, isUnknown, service, node).Quote(": ", m.Reason).Advise(problem.InBrackets, "fix the check")
	case m.failing && runs:
		return trouble(KindFailed, "%s fails on %s", service, node).Quote(": ", m.Reason)
	case m.failing && left:
		return trouble(KindFailed, "group %s is leaving %s, since %s failed there", label, node, name).Quote(": ", m.Reason)
	case m.State == monitor.Starting && s.failedElsewhere(i):
		return trouble(KindFailed, "%s has failed on another node, and has not passed a check on %s yet", service, node)
	case left && s.cluster.Stopped(g):
		return trouble(KindBarred, "group %s has left %s, since %s failed there", label, node, name).Quote(": ", m.Reason).Advise(problem.InBrackets, "hb cleanup forgets that")
	case runs && overdue:
		return trouble(KindUnknown, isUnknown, service, node).Quote(": ", cmp.Or(m.stall, "its check is overdue"))
	case m.State == monitor.Recovering:
		return trouble(model.KindRecovering, "%s accepts no clients on %s", service, node).Quote(": ", m.Warning)
	case m.Warning != "":
		return trouble(model.KindDegraded, "%s works on %s, but its check warns", service, node).Quote(": ", m.Warning)
	}
	return problem.Trouble{}
}

// label is what messages call the group of monitor i.
func (s *Supervisor) label(i int) string { return s.Groups[s.Monitors[i].Group].Label() }

// title is what messages call the resource of monitor i.
func (s *Supervisor) title(i int) string {
	name, _ := s.names(i)
	return model.OfGroup(name, s.label(i))
}

// failedElsewhere reports that another node has given up the group of monitor i because that resource failed there,
// and has not seen the group pass its checks since.
func (s *Supervisor) failedElsewhere(i int) bool {
	name, key := s.names(i)
	moved := func(c model.CheckView) bool { return c.Group == key && c.Resource == name && c.State == stateMoved }
	return slices.ContainsFunc(s.Others, func(node int) bool {
		return s.cluster.Alive(node) && !s.Offers(node, s.Monitors[i].Group) && slices.ContainsFunc(s.peers[node].fails, moved)
	})
}
