package supervise

import (
	"container/heap"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

// This file handles the checks of healthy services without a look at any other monitor. Nearly all events of a large
// cluster are of this kind.

// agenda is a heap of the next checks of healthy services.
type agenda []appointment

type appointment struct {
	at      time.Time
	monitor int
}

func (a *agenda) Len() int      { return len(*a) }
func (a *agenda) Swap(i, j int) { (*a)[i], (*a)[j] = (*a)[j], (*a)[i] }
func (a *agenda) Push(x any)    { *a = append(*a, x.(appointment)) }

func (a *agenda) Less(i, j int) bool {
	x, y := (*a)[i], (*a)[j]
	return x.at.Before(y.at) || x.at.Equal(y.at) && x.monitor < y.monitor
}

func (a *agenda) Pop() any {
	last := (*a)[len(*a)-1]
	*a = (*a)[:len(*a)-1]
	return last
}

func (s *Supervisor) healthy(i int) bool {
	m := &s.services[i]
	return m.State == monitor.Well && !m.failing && m.Warning == "" && m.RetryAt().IsZero() && !s.InPart(s.Monitors[i].Group)
}

// Plan schedules the routine checks, and returns when Timers has to be called for anything else, or the zero time.
// It must be called after each change that was not routine.
func (s *Supervisor) Plan() (at time.Time) {
	s.agenda = s.agenda[:0]
	for i := range s.services {
		if !s.cluster.Watched(s.Monitors[i].Group) {
			continue
		}
		m := &s.services[i]
		if s.healthy(i) && !m.Next().IsZero() {
			s.agenda = append(s.agenda, appointment{m.Next(), i})
			continue
		}
		at = model.Earlier(at, m.Next())
		switch m.State {
		case monitor.Restarting:
			at = model.Earlier(at, s.cluster.Now().Add(restartPoll))
		case monitor.Leaving:
			at = model.Earlier(at, m.leaveBy)
		}
	}
	heap.Init(&s.agenda)
	return at
}

// NextRoutine returns the time of the next routine check, or the zero time.
func (s *Supervisor) NextRoutine() time.Time {
	if len(s.agenda) == 0 {
		return time.Time{}
	}
	return s.agenda[0].at
}

// AskRoutine begins the routine checks that are due, and reports whether there were any.
func (s *Supervisor) AskRoutine() (asked bool) {
	for model.Due(s.cluster.Now(), s.NextRoutine()) {
		s.askIfDue(heap.Pop(&s.agenda).(appointment).monitor)
		asked = true
	}
	return asked
}

// StillHealthy takes a passed check of a service that was healthy. Otherwise it returns false and changes nothing.
func (s *Supervisor) StillHealthy(i int, id uint64) bool {
	if i < 0 || i >= len(s.services) || !s.healthy(i) || id != s.services[i].ask || !s.services[i].Asked() {
		return false
	}
	s.judge(i, monitor.Good, "")
	heap.Push(&s.agenda, appointment{s.services[i].Next(), i})
	return true
}
