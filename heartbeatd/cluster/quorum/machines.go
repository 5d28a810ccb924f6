package quorum

import (
	"slices"
	"strconv"
	"time"
)

// This file lets the witness tell apart machines that use one node name, such as a node and its clone.
//
// The witness serves one machine for each name. Another machine replaces it only when it has been silent for its Lease,
// or has a lower Standing. Generations of different machines cannot be compared, so a challenge keeps recordings out:
// Answer.Witness changes whenever the set of machines does, and a request counts only if it repeats the current value.

// Standing is a machine's evidence that it is the real node. A greater value is better evidence.
type Standing int8

const (
	Withdrawn Standing = iota - 1 // it knows that it is a duplicate, and reports only to stay visible
	Unproven                      // it has not been in contact with the peer, and runs nothing
	Serving                       // it runs a group
	KnewPeer                      // this incarnation has been in contact with the peer
	WithPeer                      // it is in contact with the peer now
)

const (
	maxMachines = 8 // refused machines that are tracked for one name
	maxLease    = time.Hour
)

// machine is one incarnation on one host.
type machine struct {
	last     Request
	from     string
	heardAt  time.Time
	admitted uint64 // the first challenge that was made after it was heard
	answered uint64 // the last challenge that it repeated
}

func (m *machine) reporting(now time.Time) bool {
	return now.Sub(m.heardAt) < min(m.last.Lease, maxLease)
}

// machines are those that use one name.
type machines struct {
	challenge uint64
	served    *machine
	refused   []*machine
}

// HandleFrom is Handle for a request that arrived from the address from at the time now. It refuses a second machine
// with the name of a node that is still reporting.
func (b *Baton) HandleFrom(now time.Time, from string, r Request, run string) Answer {
	s := b.machines[r.Node]
	if s == nil {
		if r.Host == "" {
			return b.Handle(r, run)
		}
		if b.machines == nil {
			b.machines = map[string]*machines{}
		}
		s = &machines{}
		b.machines[r.Node] = s
	}
	s.forgetSilent(now)
	a := Answer{Run: r.Run, Number: r.Number, Witness: run + "." + strconv.FormatUint(s.challenge, 16)}
	if r.Witness != a.Witness {
		return a
	}
	m := s.find(r)
	if m != nil && r.Number <= m.last.Number {
		return a
	}
	known := m != nil
	if !known {
		m = &machine{admitted: s.challenge + 1}
	}
	m.last, m.from, m.heardAt, m.answered = r, from, now, s.challenge
	switch {
	case m == s.served:
	case s.yieldsTo(r, now):
		s.served, s.refused = m, nil
		s.challenge++
		delete(b.newest, r.Node)
	default:
		if !known && len(s.refused) < maxMachines {
			s.refused = append(s.refused, m)
			s.challenge++
		}
		if a.Refused = true; s.overlaps(m) {
			a.Duplicate = s.served.from
		}
		return a
	}
	a = b.Handle(r, a.Witness)
	if i := slices.IndexFunc(s.refused, s.overlaps); i >= 0 {
		a.Duplicate = s.refused[i].from
	}
	return a
}

func (s *machines) find(r Request) *machine {
	for _, m := range append([]*machine{s.served}, s.refused...) {
		if m != nil && m.last.Host == r.Host && m.last.Run == r.Run {
			return m
		}
	}
	return nil
}

// forgetSilent also changes the challenge: otherwise a recording could bring a forgotten machine back.
func (s *machines) forgetSilent(now time.Time) {
	before := len(s.refused)
	s.refused = slices.DeleteFunc(s.refused, func(m *machine) bool { return !m.reporting(now) })
	if len(s.refused) < before {
		s.challenge++
	}
}

// yieldsTo reports whether the sender of r replaces the machine that is served.
func (s *machines) yieldsTo(r Request, now time.Time) bool {
	switch {
	case r.Standing == Withdrawn:
		return false
	case s.served == nil || !s.served.reporting(now):
		return true
	}
	last := s.served.last
	restarted := r.Host == last.Host && r.Run > last.Run
	return restarted || r.Standing > last.Standing
}

// overlaps reports whether the machine that is served was still running after m was first heard. After a reboot it was not.
func (s *machines) overlaps(m *machine) bool {
	return s.served != nil && s.served.answered >= m.admitted
}
