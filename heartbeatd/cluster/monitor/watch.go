package monitor

import (
	"cmp"
	"time"
)

// State is how a resource does.
type State uint8

// States of a Watch. In those before Starting nothing is asked.
const (
	Off        State = iota // its group does not run here, or a job has to do with it
	Restarting              // it waits to be started again here, or is being
	Leaving                 // its group shall go to another node
	Starting                // it has grace
	Unable                  // it cannot tell how it does
	Well                    // the last answer was good
	Doubt                   // the last answers were not, but too few
	Failed                  // it can be helped neither here nor elsewhere, or shall not be
	Recovering              // the last answer was NotReady
)

func (s State) String() string {
	return [...]string{"off", "restarting", "leaving", "starting", "mute", "good", "doubt", "failed", "recovering"}[s]
}

// Alive reports whether the service has answered since its start, and has not failed.
func (s State) Alive() bool { return s == Well || s == Doubt || s == Recovering }

// Watch is one resource on the node that runs it. Its owner puts the questions that Due asks for, and carries out
// what a failure leads to.
type Watch struct {
	Rule
	State  State
	Reason string // of the last answer that was not good

	// Warning is the reason of the last answer if that was Degraded or NotReady, and otherwise empty.
	Warning string

	asked   bool // a question is under way
	next    time.Time
	since   time.Time // of the start, or of the first good answer after it
	upBy    time.Time // the end of its grace; zero: it was good since its start
	bad     int       // answers in a row
	stalled time.Time // when the machine began to stand still
	again   time.Time // Failed: started again then
	memory  Memory
}

// Memory is what counts of the past.
type Memory struct {
	Starts, Failures []time.Time // the last ones
	Pauses           int         // of those in Failed, since it was well for long
}

const (
	askAgain   = time.Second // after an answer that was not good
	stallLimit = 10 * time.Minute
	firstPause = time.Minute // in Failed, doubled each time
	maxPause   = 15 * time.Minute
)

// Begin starts the questions after a while: the group runs here, and no job has to do with it any more.
func (w *Watch) Begin(now time.Time, wait time.Duration) {
	w.enter(Starting, now)
	w.next, w.upBy = now.Add(wait), now.Add(w.Grace)
}

// End stops them.
func (w *Watch) End() { w.enter(Off, time.Time{}) }

func (w *Watch) enter(s State, now time.Time) {
	w.State, w.since, w.bad, w.Warning = s, now, 0, ""
	w.next, w.again, w.stalled, w.asked = time.Time{}, time.Time{}, time.Time{}, false
}

// InGrace reports whether the service has not passed a check since its start, and may still be starting.
func (w *Watch) InGrace(now time.Time) bool { return now.Before(w.upBy) }

// Asked tells that a question is under way.
func (w *Watch) Asked() bool { return w.asked }

// Next is when Due or Retry will say yes; zero: something must happen first.
func (w *Watch) Next() time.Time {
	if w.asked || w.next.IsZero() || !w.again.IsZero() && w.again.Before(w.next) {
		return w.again
	}
	return w.next
}

// Due tells that a question shall be put now, and counts on its answer.
func (w *Watch) Due(now time.Time) bool {
	if w.asked || w.next.IsZero() || now.Before(w.next) {
		return false
	}
	w.asked, w.next = true, time.Time{}
	return true
}

// Retry tells that a resource that failed for good is to be started again now.
func (w *Watch) Retry(now time.Time) bool {
	return w.State == Failed && !w.again.IsZero() && !now.Before(w.again)
}

// RetryAt is when it is started again; zero: never, unless it answers better.
func (w *Watch) RetryAt() time.Time { return w.again }

// Soon makes the next question one of this moment: something was seen that may be a failure.
func (w *Watch) Soon(now time.Time) {
	if !w.next.IsZero() && w.next.After(now) {
		w.next = now
	}
}

// Answer takes the answer to a question, and tells whether it makes a failure.
func (w *Watch) Answer(now time.Time, a Answer, reason string) (failure bool) {
	if !w.asked {
		return false
	}
	w.asked = false
	w.next = now.Add(askAgain)
	if a == Stalled {
		if w.stalled.IsZero() {
			w.stalled = now
		}
		if now.Sub(w.stalled) < stallLimit {
			return false
		}
		a = Late
	} else {
		w.stalled = time.Time{}
	}
	switch a {
	case Good, Degraded, NotReady:
		if !w.State.Alive() {
			w.enter(Well, now)
		}
		w.State, w.bad, w.upBy, w.Warning = Well, 0, time.Time{}, ""
		if a == NotReady { // The next check follows soon, because it ends the outage.
			w.State, w.Warning, w.next = Recovering, cmp.Or(reason, "the check reports a recovery"), now.Add(askAgain)
			return false
		}
		if a == Degraded {
			w.Warning = cmp.Or(reason, "the check reports a warning")
		}
		w.next = now.Add(w.Interval)
		return false
	case Mute:
		if w.State != Failed { // what has failed is started again whether it can tell or not
			w.enter(Unable, now)
			w.Reason = reason
		}
		w.next = now.Add(w.Interval)
		return false
	}
	if w.State != Failed { // there it is why it failed
		w.Reason = reason
	}
	if w.State == Unable { // it can tell again
		w.State = Well
		if now.Before(w.upBy) {
			w.State = Starting
		}
	}
	switch w.State {
	case Starting:
		failure = !now.Before(w.upBy) || a == Crashed // Waiting cannot help a service that has ended.
	case Well, Doubt, Recovering:
		w.State = Doubt
		w.bad++
		failure = w.bad >= w.Fall || a == Crashed || a == StalePID
	case Failed:
		w.next = now.Add(w.Interval)
	}
	return failure
}

// Excuse takes an answer that is not good through no fault of the service. It is not counted, and the next question
// follows after wait.
func (w *Watch) Excuse(now time.Time, reason string, wait time.Duration) {
	w.asked, w.bad, w.stalled, w.next = false, 0, time.Time{}, now.Add(wait)
	w.Warning = ""
	switch w.State {
	case Failed:
		w.next = now.Add(w.Interval)
	case Well, Unable, Recovering:
		w.State, w.Reason = Doubt, reason
	default:
		w.Reason = reason
	}
}

// Want is what a failure leads to.
type Want uint8

// Wants of a Watch.
const (
	Stay  Want = iota // nothing helps, or nothing shall
	Again             // start it again here
	Away              // let another node have its group; if none may, Stay
)

// Fail notes a failure, of the service or of its restart, and tells what follows.
func (w *Watch) Fail(now time.Time, reason string) Want {
	w.forgetOld(now)
	w.memory.Failures = append(w.memory.Failures, now)
	w.Reason = reason
	switch {
	case w.Action == Alert:
		return Stay
	case len(w.memory.Starts) < w.Restarts:
		return Again
	case w.Action == Failover:
		return Away
	}
	return Stay
}

// Settle is Stay: it is asked as before, and unless it shall only be told, started again after a pause.
func (w *Watch) Settle(now time.Time) {
	w.enter(Failed, now)
	w.next = now.Add(w.Interval)
	if w.Action != Alert {
		w.TryAgain(now)
	}
}

// TryAgain has it started again after a pause, which grows.
func (w *Watch) TryAgain(now time.Time) {
	w.again = now.Add(min(firstPause<<min(w.memory.Pauses, 10), maxPause))
	w.memory.Pauses++
}

// Hold is Again and Away: nothing is asked until that is done.
func (w *Watch) Hold(s State, now time.Time) { w.enter(s, now) }

// Started notes a restart that begins now.
func (w *Watch) Started(now time.Time) { w.memory.Starts = append(w.memory.Starts, now) }

// Recovered tells that it has been well for so long that its failures count no more.
func (w *Watch) Recovered(now time.Time) bool {
	return w.State.Alive() && now.Sub(w.since) >= w.Within
}

// Forget drops what is remembered of failures, and returns how many there were. One that failed for good is started
// again soon.
func (w *Watch) Forget(now time.Time) int {
	w.forgetOld(now)
	n := len(w.memory.Failures)
	w.memory = Memory{}
	if !w.again.IsZero() {
		w.again = now
	}
	return n
}

// Memory is for the next run of the same node, which gets it by Remember.
func (w *Watch) Memory() Memory { return w.memory }

// Remember takes over what a run before this one knew.
func (w *Watch) Remember(m Memory) { w.memory = m }

// Failures is how many there were within the time that counts, and when the last one was.
func (w *Watch) Failures(now time.Time) (n int, last time.Time) {
	w.forgetOld(now)
	if n = len(w.memory.Failures); n > 0 {
		last = w.memory.Failures[n-1]
	}
	return n, last
}

// Left is how many restarts there may be now.
func (w *Watch) Left(now time.Time) int {
	w.forgetOld(now)
	return max(w.Restarts-len(w.memory.Starts), 0)
}

func (w *Watch) forgetOld(now time.Time) {
	old := func(list []time.Time) []time.Time {
		for len(list) > 0 && now.Sub(list[0]) >= w.Within {
			list = list[1:]
		}
		return list
	}
	w.memory.Starts, w.memory.Failures = old(w.memory.Starts), old(w.memory.Failures)
	if w.Recovered(now) {
		w.memory.Pauses = 0
	}
}
