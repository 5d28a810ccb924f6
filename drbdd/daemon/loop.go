package daemon

import (
	"sync"
	"time"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/replica"
)

// loop runs the core of one resource: events one after the other, by whoever
// posts while it is idle.
type loop struct {
	core *replica.Resource
	r    *resource

	mu    sync.Mutex
	held  bool // see hold
	queue []posted
	spare []posted
	busy  bool
	timer *time.Timer
	at    time.Time // of the timer; zero: it is not set
}

// posted is a place in the queue. Requests and their ends stand there as the pointers that they are, which
// takes no memory.
type posted struct {
	what any // see take
	vol  int // of a request
}

func newLoop(r *resource, core *replica.Resource) *loop { return &loop{r: r, core: core} }

// post hands an event, or a function to be called in the loop, to the core. It
// may run the core, and everything that waits for it, before it returns.
func (l *loop) post(ev any) {
	l.mu.Lock()
	l.queue = append(l.queue, posted{what: ev})
	l.run()
}

// submit posts a request of a front end.
func (l *loop) submit(vol int, req *blockdev.Request) {
	l.mu.Lock()
	l.queue = append(l.queue, posted{req, vol})
	l.run()
}

// hold makes events wait until release: those that come together are worked off
// together. It is for the thread of the ring, which does not wait for anything in between.
func (l *loop) hold() {
	l.mu.Lock()
	l.held = true
	l.mu.Unlock()
}

func (l *loop) release() {
	l.mu.Lock()
	l.held = false
	l.run()
}

// run works off what is there, unless somebody else does. It is called with mu,
// and unlocks it.
func (l *loop) run() {
	if l.busy || l.held {
		l.mu.Unlock()
		return
	}
	l.busy = true
	for {
		if len(l.queue) == 0 {
			l.busy = false
			l.mu.Unlock()
			return
		}
		evs := l.queue
		l.queue = l.spare[:0]
		l.mu.Unlock()
		now := time.Now()
		for i, ev := range evs {
			l.take(now, ev, evs[i+1:])
		}
		clear(evs)
		l.r.batchDone()
		l.arm()
		l.mu.Lock()
		l.spare = evs
	}
}

// take works off one place of the queue; rest is what came together with it, and is next.
func (l *loop) take(now time.Time, ev posted, rest []posted) {
	switch e := ev.what.(type) {
	case *blockdev.Request:
		l.step(now, l.r.begin(ev.vol, e))
	case *diskCall:
		l.step(now, l.r.diskDone(e))
	case *payload:
		l.r.bufs.unuse(e)
	case *received:
		if p, ok := e.take(); ok {
			if len(rest) > 0 {
				next, another := rest[0].what.(*received)
				p.More = another && next.l == e.l
			}
			l.step(now, p)
		}
		e.recycle()
	case handed:
		if l.r.dials == e.l.n {
			l.step(now, replica.Sent{Token: e.token})
		}
	case func(*replica.Resource):
		e(l.core)
	case replica.Event:
		l.step(now, e)
	}
}

func (l *loop) step(now time.Time, ev replica.Event) {
	actions := l.core.Step(now, ev)
	l.r.showSnapshots()
	for _, a := range actions {
		l.r.act(a)
	}
}

// arm sets the timer to the core's next time. A timer that is set for an earlier
// one stays: each packet puts some off, and a call too early costs less than
// setting the timer that often.
func (l *loop) arm() {
	at := l.core.Next()
	if at.IsZero() || !l.at.IsZero() && !at.Before(l.at) {
		return
	}
	l.at = at
	if l.timer == nil {
		l.timer = time.AfterFunc(time.Until(at), l.tick)
		return
	}
	l.timer.Reset(time.Until(at))
}

func (l *loop) tick() {
	l.post(func(*replica.Resource) { l.at = time.Time{} })
	l.post(replica.Tick{})
}

// call runs f in the loop and waits for its end.
func (l *loop) call(f func(*replica.Resource)) {
	done := make(chan struct{})
	l.post(func(r *replica.Resource) {
		f(r)
		close(done)
	})
	<-done
}
