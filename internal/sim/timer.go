package sim

import "time"

// Timer is a call that is put off again and again, as the tick of a core is with each of its steps. As events, those
// that were taken back would be most of the queue.
type Timer struct {
	w   *World
	due entry
	set bool
}

// NewTimer makes a timer that is not set. A world is meant to have few.
func (w *World) NewTimer(call func()) *Timer {
	t := &Timer{w: w, due: entry{Event: &Event{call: call}}}
	w.timers = append(w.timers, t)
	return t
}

// Reset schedules the call as After does, instead of the time that it had.
func (t *Timer) Reset(d time.Duration) {
	t.w.order++
	t.due.at, t.due.order, t.set = t.w.now+max(d, 0), t.w.order, true
}

// Stop takes the call back.
func (t *Timer) Stop() { t.set = false }

// firstTimer is the one that is due before all other timers and events, if there is such a one.
func (w *World) firstTimer() (first *Timer) {
	for _, t := range w.timers {
		if t.set && (first == nil || t.due.before(&first.due)) {
			first = t
		}
	}
	if first != nil && len(w.events) > 0 && w.events[0].before(&first.due) {
		return nil
	}
	return first
}
