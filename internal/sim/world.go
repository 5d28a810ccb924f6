// Package sim is a small discrete-event world with a seed: time that only moves from
// event to event, clocks that drift and pause, and a network that loses, doubles,
// delays and cuts. The cores of both programs run in it through thousands of faults;
// the checks look at them from outside.
//
// Everything is in one goroutine and follows from the seed: a run can be repeated
// exactly.
package sim

import (
	"time"

	"example.org/classicha.git/internal/random"
)

// World is time and what is to happen.
type World struct {
	Rand
	now    time.Duration
	events queue
	timers []*Timer
	order  uint64
	spare  []Event // allocated together: a simulation makes little else as often
}

// NewWorld makes an empty world at time 0.
func NewWorld(seed uint64) *World {
	return &World{Rand: Rand{random.Source(scatter(seed)*0x9e3779b97f4a7c15 + 0x1234567)}}
}

// scatter keeps seeds apart: Rand steps by what the seed is multiplied with, so that seeds
// in a row would draw the same numbers, shifted by one.
func scatter(seed uint64) uint64 {
	z := (seed + 0x632be59bd9b4e019) * 0xd1342543de82ef95
	z = (z ^ z>>32) * 0xaef17502108ef2d9
	return z ^ z>>29
}

// Now is the true time since the beginning; no node ever sees it.
func (w *World) Now() time.Duration { return w.now }

// Event is a scheduled call. Cancel makes it not happen.
type Event struct{ call func() }

// Cancel takes the event back.
func (e *Event) Cancel() {
	if e != nil {
		e.call = nil
	}
}

// After schedules call d from now (at once if d is negative), behind everything that
// was scheduled for the same moment before.
func (w *World) After(d time.Duration, call func()) *Event {
	if d < 0 {
		d = 0
	}
	w.order++
	if len(w.spare) == 0 {
		w.spare = make([]Event, 64)
	}
	e := &w.spare[0]
	w.spare, e.call = w.spare[1:], call
	w.events.push(entry{w.now + d, w.order, e})
	return e
}

// RunUntil lets everything happen up to time t.
func (w *World) RunUntil(t time.Duration) {
	for {
		var e entry
		switch timer := w.firstTimer(); {
		case timer != nil && timer.due.at <= t:
			e, timer.set = timer.due, false
		case len(w.events) > 0 && w.events[0].at <= t:
			e = w.events.pop()
		default:
			w.now = t
			return
		}
		w.now = e.at
		if e.call != nil {
			e.call()
		}
	}
}

// entry is an event in the queue.
type entry struct {
	at    time.Duration
	order uint64
	*Event
}

func (e *entry) before(o *entry) bool { return e.at < o.at || e.at == o.at && e.order < o.order }

// queue is a binary heap, the next event first. It is written out because simulations spend
// their time here.
type queue []entry

func (q *queue) push(e entry) {
	s := append(*q, e)
	i := len(s) - 1
	for i > 0 {
		up := (i - 1) / 2
		if !e.before(&s[up]) {
			break
		}
		s[i] = s[up]
		i = up
	}
	s[i] = e
	*q = s
}

func (q *queue) pop() entry {
	s := *q
	first, last := s[0], s[len(s)-1]
	s[len(s)-1] = entry{}
	s = s[:len(s)-1]
	*q = s
	if len(s) == 0 {
		return first
	}
	i := 0
	for {
		down := 2*i + 1
		if down >= len(s) {
			break
		}
		if down+1 < len(s) && s[down+1].before(&s[down]) {
			down++
		}
		if last.before(&s[down]) {
			break
		}
		s[i] = s[down]
		i = down
	}
	s[i] = last
	return first
}

// Rand is what chance decides.
type Rand struct{ random.Source }

// Float is a number in [0, 1).
func (r *Rand) Float() float64 { return float64(r.Uint64()>>11) / (1 << 53) }

// Chance is true with probability p.
func (r *Rand) Chance(p float64) bool { return p > 0 && r.Float() < p }

// Between is a duration in [a, b].
func (r *Rand) Between(a, b time.Duration) time.Duration {
	if b <= a {
		return a
	}
	return a + time.Duration(r.Uint64()%uint64(b-a+1))
}

// Clock is a node's own monotonic clock: it began somewhere and runs a little fast or slow.
type Clock struct {
	Start time.Time
	Drift float64 // 0.001: gains a millisecond a second
}

// Read converts true time to the node's.
func (c Clock) Read(now time.Duration) time.Time {
	return c.Start.Add(now + time.Duration(float64(now)*c.Drift))
}

// Until is how long in true time the clock takes from now to t, rounded so that the
// clock shows t or a little more then.
func (c Clock) Until(now time.Duration, t time.Time) time.Duration {
	d := t.Sub(c.Read(now))
	if d <= 0 {
		return 0
	}
	return time.Duration(float64(d)/(1+c.Drift)) + 2
}

// Paused returns the clock as it is after a pause of length d, which it has not counted.
func (c Clock) Paused(d time.Duration) Clock {
	c.Start = c.Start.Add(-d - time.Duration(float64(d)*c.Drift) + 2) // Rounding must not turn it back.
	return c
}
