// Package sched holds the replication core's time, its timers and its deferred calls. It reads no clock: the time comes
// with each event.
//
// The order of the calls is behaviour. Timers run by deadline, and those with equal deadlines in the order of their
// creation. Deferred calls run in the order in which they were made.
package sched

import (
	"slices"
	"time"
)

// Scheduler must not be copied once it has a timer. Its zero value is ready for use.
type Scheduler struct {
	now      time.Time
	timers   []*Timer // The earliest is first. The list is short, and each event looks at it twice.
	deferred []func()
}

// Timer is a call that waits for its time. A nil Timer is one that has been stopped.
type Timer struct {
	owner    *Scheduler // It is nil once the timer has run or been stopped.
	deadline time.Time
	call     func()
}

// Now returns the time of the latest event.
func (s *Scheduler) Now() time.Time { return s.now }

// Advance sets the time, which never goes back, and runs the timers that are due.
func (s *Scheduler) Advance(now time.Time) {
	if now.After(s.now) {
		s.now = now
	}
	for len(s.timers) > 0 && !s.timers[0].deadline.After(s.now) {
		due := s.timers[0]
		due.Stop()
		due.call()
	}
}

// Next returns the earliest deadline, or the zero time if there is no timer.
func (s *Scheduler) Next() time.Time {
	if len(s.timers) == 0 {
		return time.Time{}
	}
	return s.timers[0].deadline
}

// After calls f once, when d has passed.
func (s *Scheduler) After(d time.Duration, f func()) *Timer {
	t := &Timer{owner: s, deadline: s.now.Add(d), call: f}
	i := len(s.timers)
	for i > 0 && t.deadline.Before(s.timers[i-1].deadline) {
		i--
	}
	s.timers = slices.Insert(s.timers, i, t)
	return t
}

// Pending reports whether the timer has neither run nor been stopped.
func (t *Timer) Pending() bool { return t != nil && t.owner != nil }

// Stop cancels the timer if it is pending.
func (t *Timer) Stop() {
	if !t.Pending() {
		return
	}
	s := t.owner
	i := slices.Index(s.timers, t)
	s.timers, t.owner = slices.Delete(s.timers, i, i+1), nil
}

// Soon defers f until the current event has been handled, so that f sees no half-finished change.
func (s *Scheduler) Soon(f func()) { s.deferred = append(s.deferred, f) }

// RunDeferred runs the deferred calls, including those that they defer.
func (s *Scheduler) RunDeferred() {
	for len(s.deferred) > 0 {
		f := s.deferred[0]
		s.deferred = s.deferred[1:]
		f()
	}
}
