package overview

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/status/health"
)

// Event is a change of the status. The page shows it, so it never has the output of a program.
type Event struct {
	Time     time.Time
	Severity string
	Text     string
}

const maxEvents = 30

// Journal finds the recent events by comparing successive Views. The zero value is ready for use.
type Journal struct {
	Events  []Event // The newest comes first. See replaces the slice, and never changes its elements.
	started time.Time
	states  map[string]string
}

// See takes the next View, and returns its status.
func (j *Journal) See(v cluster.View) Status {
	s := Of(v)
	var events []Event
	if !v.Started.Equal(j.started) {
		j.started, events = v.Started, datedEvents(v, j.states == nil)
	}
	states := map[string]string{}
	note := func(subject, state, severity, text string) {
		if _, twice := states[subject]; twice {
			return
		}
		if states[subject] = state; j.states != nil && j.states[subject] != state {
			events = append(events, Event{s.Time, severity, text})
		}
	}
	part := func(subject, state, severity string) { note(subject, state, severity, subject+": "+state) }
	for _, n := range s.Nodes {
		for _, l := range n.Links {
			part("link "+l.Name+" to "+n.Name, l.State, l.Severity)
		}
		if n.State == "dead" && j.states["node "+n.Name] == "fenced" { // A View shows a fencing only for some seconds.
			n.State = "fenced"
		}
		part("node "+n.Name, n.State, n.Severity)
	}
	if w := s.Witness; w != nil {
		part("witness", w.State, w.Severity)
	}
	for _, m := range s.Mirrors {
		part("mirror "+m.Name, m.State, m.Severity)
	}
	for _, p := range s.Problems {
		if p.Severity != health.Busy && !problem.Of(p.Kind).Is(problem.ShownByPart) {
			note(p.Kind+" "+p.Subject, p.Severity, p.Severity, p.Public)
		}
	}
	for _, g := range s.Groups {
		part("group "+g.Name, g.Where(), g.Severity)
	}
	part("cluster", s.Severity, s.Severity)
	if j.states = states; len(events) > 0 {
		slices.Reverse(events)
		events = append(events, j.Events...)
		j.Events = slices.Clone(events[:min(len(events), maxEvents)])
	}
	return s
}

// datedEvents returns the past events whose time a View gives, the oldest first.
func datedEvents(v cluster.View, withFailures bool) []Event {
	events := []Event{{v.Started, "", "heartbeat was started or reloaded on " + v.Node}}
	names := v.GroupNames()
	for _, f := range v.Failures {
		if withFailures && !f.Time.IsZero() {
			events = append(events, Event{f.Time, health.Critical, "group " + names.Label(f.Group) + ": " + f.Op + " failed on " + f.Node})
		}
	}
	slices.SortStableFunc(events, func(a, b Event) int { return a.Time.Compare(b.Time) })
	return events
}
