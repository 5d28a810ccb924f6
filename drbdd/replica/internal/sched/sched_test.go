package sched

import (
	"testing"
	"time"
)

func TestOrderOfCalls(t *testing.T) {
	var s Scheduler
	var got string
	note := func(name string) func() { return func() { got += name } }
	start := time.Unix(1000, 0)
	s.Advance(start)
	late := s.After(3*time.Second, note("f"))
	first := s.After(2*time.Second, note("b"))
	s.After(2*time.Second, func() {
		s.Soon(func() { s.Soon(note("e")) })
		s.Soon(note("d"))
		s.After(0, note("c"))
	})
	s.After(time.Second, note("a"))
	s.After(time.Second, note("stopped")).Stop()
	s.Advance(start.Add(2 * time.Second))
	s.Advance(start)
	s.RunDeferred()
	first.Stop()
	if got != "abcde" || first.Pending() || !late.Pending() || s.Next().Sub(s.Now()) != time.Second {
		t.Errorf("calls %q, next in %v; want abcde, and one timer that is due in 1s", got, s.Next().Sub(s.Now()))
	}
}
