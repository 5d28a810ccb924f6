package daemon

import (
	"context"
	"errors"
)

var (
	errStopping = errors.New("heartbeat is stopping")
	errNoAnswer = errors.New("heartbeat does not answer")
)

// askers are those who wait for an answer of the core, by the ID of their question. The map is the loop's.
type askers[ID comparable, Answer any] map[ID]chan<- Answer

// ask has the loop run put, which gives the question to the core, and waits for the answer.
// The error is errNoAnswer if ctx ends first.
func (w askers[ID, Answer]) ask(ctx context.Context, d *Daemon, id ID, put func()) (none Answer, err error) {
	answer := make(chan Answer, 1)
	if !d.call(func() { w[id] = answer; put() }) {
		return none, errStopping
	}
	select {
	case a := <-answer:
		return a, nil
	case <-ctx.Done():
		d.call(func() { delete(w, id) })
		return none, errNoAnswer
	case <-d.done:
		return none, errStopping
	}
}

// tell hands an answer over, if it is still waited for.
func (w askers[ID, Answer]) tell(id ID, a Answer) {
	if c := w[id]; c != nil {
		delete(w, id)
		c <- a // has room for one
	}
}
