package drbdsetup

import (
	"bufio"
	"context"
	"errors"
	"sync"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/status"
)

// eventLog is a run of events2.
type eventLog struct {
	t *tool
	c call

	mu      sync.Mutex // with --poll both the daemon and standard input make it print
	o       status.EventOptions
	begun   bool
	told    []control.Resource // the states that the reader knows
	counted []control.Resource // the counters of the last poll
}

// errPolled ends events2 --poll.
var errPolled = errors.New("standard input has ended")

func events2(t *tool, c *call) error {
	given := c.req.Options
	has := func(name string) bool { return given[name] != "" }
	l := &eventLog{t: t, c: *c, o: status.EventOptions{
		Statistics: has("statistics") || has("full"), Timestamps: has("timestamps"), Full: has("full"), Diff: has("diff"),
	}}
	if has("now") {
		if err := l.everything(); err != nil || !has("poll") {
			return err
		}
		return t.poll(l.everything)
	}
	ctx, cancel := context.WithCancelCause(context.Background())
	defer cancel(nil)
	err := t.follow(ctx, c, func(a control.Answer) bool {
		if first := l.event(a); first && has("poll") {
			go func() { // a read of standard input cannot be ended: it goes with the program
				if err := t.poll(l.counters); err != nil {
					cancel(err)
				}
				cancel(errPolled)
			}()
		}
		return true
	})
	switch cause := context.Cause(ctx); {
	case errors.Is(cause, errPolled):
		return nil
	case cause != nil:
		return cause
	}
	return err
}

// poll calls next for each n on standard input. Anything else but a newline ends it.
func (t *tool) poll(next func() error) error {
	for in := bufio.NewReader(t.stdin); ; {
		switch b, _ := in.ReadByte(); b {
		case '\n':
		case 'n':
			if err := next(); err != nil {
				return err
			}
		default:
			return nil
		}
	}
}

func (l *eventLog) everything() error {
	a, err := l.t.ask(&l.c)
	if err == nil {
		l.o.Now = clock(a)
		l.t.lines(status.Events2Initial(a.Resources, l.o))
	}
	return err
}

// event prints an answer of the daemon, and tells whether it was the first state.
func (l *eventLog) event(a control.Answer) (first bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.o.Now = clock(a)
	switch {
	case a.Helper != nil:
		l.t.lines([]string{status.Events2Helper(*a.Helper, l.told, l.o)})
		return false
	case l.begun:
		l.t.lines(status.Events2(l.told, a.Resources, l.o))
	default:
		l.t.lines(status.Events2Initial(a.Resources, l.o))
		l.begun, l.counted, first = true, a.Resources, true
	}
	l.told = a.Resources
	return first
}

// counters prints what has counted since the last poll. If a state has changed, its event is on the way, and must not
// be overtaken: the next poll has the counters.
func (l *eventLog) counters() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	a, err := l.t.ask(&l.c)
	if err == nil && len(status.Events2(l.told, a.Resources, l.o)) == 0 {
		l.o.Now = clock(a)
		l.t.lines(status.Events2Counters(l.counted, a.Resources, l.o))
		l.counted = a.Resources
	}
	return err
}
