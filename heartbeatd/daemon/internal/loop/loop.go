// Package loop connects other goroutines with the one that owns the cluster core. It has the queues into the main loop,
// and the workers that the daemon waits for at its end. No call blocks once the loop has stopped: otherwise a worker
// could keep the daemon from exiting.
package loop

import (
	"context"
	"errors"
	"sync"

	"example.org/classicha.git/heartbeatd/cluster"
)

// These are the sizes of the queues. A full queue blocks the sender: a media reader then leaves packets to the kernel,
// which drops what it cannot keep.
const (
	MaxEvents = 1024
	maxCalls  = 64
)

// ErrStopping is the result of a request that the loop will never answer.
var ErrStopping = errors.New("heartbeat is stopping")

// Loop is safe for concurrent use.
type Loop struct {
	events  chan cluster.Event
	calls   chan func()
	ctx     context.Context
	cancel  context.CancelFunc
	workers sync.WaitGroup
}

// New returns a Loop with empty queues.
func New() *Loop {
	ctx, cancel := context.WithCancel(context.Background())
	return &Loop{events: make(chan cluster.Event, MaxEvents), calls: make(chan func(), maxCalls), ctx: ctx, cancel: cancel}
}

// Events is the queue of Post. Only the main loop may read it.
func (l *Loop) Events() <-chan cluster.Event { return l.events }

// Calls is the queue of Call. Only the main loop may read it.
func (l *Loop) Calls() <-chan func() { return l.calls }

// Context ends with Stop.
func (l *Loop) Context() context.Context { return l.ctx }

// Done is closed by Stop.
func (l *Loop) Done() <-chan struct{} { return l.ctx.Done() }

// Stop releases the goroutines that wait for the loop.
func (l *Loop) Stop() { l.cancel() }

// Go runs f in a worker.
func (l *Loop) Go(f func()) { l.workers.Go(f) }

// Wait waits for all workers.
func (l *Loop) Wait() { l.workers.Wait() }

// Post hands an event to the loop. It waits for room, but not for a loop that has ended.
func (l *Loop) Post(ev cluster.Event) {
	select {
	case l.events <- ev:
	case <-l.Done():
	}
}

// Call queues f for the loop. It returns false if the loop has stopped.
func (l *Loop) Call(f func()) bool {
	select {
	case l.calls <- f:
		return true
	case <-l.Done():
		return false
	}
}

// Do runs a request in the loop, and returns its error.
func (l *Loop) Do(ctx context.Context, request func() error) error {
	refusal := make(chan error, 1)
	l.Call(func() { refusal <- request() })
	select {
	case err := <-refusal:
		return err
	case <-l.Done():
		return ErrStopping
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Query returns the result of f, which runs in the loop, or the zero value if ctx or the loop ends first. Unlike Do, it
// also gives up while the queue is full.
func Query[T any](ctx context.Context, l *Loop, f func() T) (result T) {
	answer := make(chan T, 1)
	select {
	case l.calls <- func() { answer <- f() }:
	case <-l.Done():
	case <-ctx.Done():
	}
	select {
	case result = <-answer:
	case <-l.Done():
	case <-ctx.Done():
	}
	return result
}

// Pending holds the requests that wait for an answer of the core, by their ID. The map belongs to the loop.
type Pending[ID comparable, Answer any] map[ID]chan<- Answer

// Request has the loop run put, which passes the request to the core, and waits for the answer.
func (w *Pending[ID, Answer]) Request(ctx context.Context, l *Loop, id ID, put func()) (none Answer, err error) {
	answer := make(chan Answer, 1)
	register := func() {
		if *w == nil {
			*w = Pending[ID, Answer]{}
		}
		(*w)[id] = answer
		put()
	}
	if !l.Call(register) {
		return none, ErrStopping
	}
	select {
	case a := <-answer:
		return a, nil
	case <-ctx.Done():
		l.Call(func() { delete(*w, id) })
		return none, errors.New("heartbeat does not answer")
	case <-l.Done():
		return none, ErrStopping
	}
}

// Reply delivers an answer, if its request still waits.
func (w Pending[ID, Answer]) Reply(id ID, a Answer) {
	if c := w[id]; c != nil {
		delete(w, id)
		c <- a // has room for one
	}
}
