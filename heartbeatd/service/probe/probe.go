// Package probe asks a monitored service how it does: by the status of its script or unit, a
// page, a port, the process of a pid file, or a program. It knows no rules; package monitor judges.
//
// A time-out is not yet a verdict. While a check takes long, a trivial program is started at half
// of its time, and this process looks whether it runs itself: if the machine stood still, the
// answer is Stalled and says nothing of the service.
//
// A check that cannot be carried out says nothing of the service either. Its answer is Mute (surroundings.go).
//
// What a check has started in its process group ends with it, also after a check that was in
// time: it is repeated for months, and must leave nothing behind. A service that it started has
// a session of its own, as daemons do, and stays.
package probe

import (
	"context"
	"fmt"
	"os/exec"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/network/resolve"
	"example.org/classicha.git/heartbeatd/node/resource"
)

// Prober asks. Its methods may be called from any goroutine.
type Prober struct {
	runner *resource.Runner
	start  func(*exec.Cmd) error
	pulse  pulse
	names  *resolve.Cache
	// scratch are the directories in which checks make temporary files.
	scratch []string
	isFull  func(dir string) bool

	pressureFile string

	histories sync.Map // from Turn to *history
}

// New makes a Prober. runner knows how resources are asked; start is used instead of cmd.Start if
// it is not nil.
func New(runner *resource.Runner, start func(*exec.Cmd) error) *Prober {
	if start == nil {
		start = (*exec.Cmd).Start
	}
	return &Prober{runner: runner, start: start, pulse: pulse{start: start, command: []string{"/bin/sh", "-c", ":"}},
		names: resolve.Default, scratch: []string{"/tmp", "/run", "/var/tmp"}, isFull: isFull, pressureFile: "/proc/pressure/memory"}
}

// Question is one check of one resource.
type Question struct {
	Resource resource.Resource
	Check    monitor.Check
	Timeout  time.Duration
	Turn     Turn
	Interval time.Duration // of the monitor; OCF agents are given it
	Codes    monitor.Codes
}

// Turn is held by the check of a resource until nothing of it runs any more. That is when it has
// answered, but one that was late or dropped has a moment to end, and a process that waits for a
// dead disk never does. Whoever must not run beside a check takes it.
type Turn chan struct{}

// NewTurn makes one that is free.
func NewTurn() Turn { return make(Turn, 1) }

// Take waits for it until ctx ends, and tells whether it has it.
func (t Turn) Take(ctx context.Context) bool {
	select {
	case t <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

// Give lets the next one have it.
func (t Turn) Give() { <-t }

// Result is what came of a Question.
type Result struct {
	Answer monitor.Answer
	Reason string // one line; empty if the answer is good
	Took   time.Duration

	Process *Process // of a pid file or unit, if it lives; the caller closes it

	cause   monitor.Answer // what Explain makes of Bad; Good if the check has not found that out
	stopped bool           // The status of a script says that the resource is stopped, and not merely that it has failed.
}

// Ask runs a check. It returns when the time is over at the latest, or when ctx ends: nobody wants
// the answer then.
func (p *Prober) Ask(ctx context.Context, q Question) Result {
	begin, before := time.Now(), p.memoryPressure()
	ctx, cancel := context.WithTimeout(ctx, q.Timeout)
	defer cancel()
	h := p.history(q.Turn)
	said, gone := make(chan Result), make(chan struct{})
	defer close(gone)
	go func() {
		r := bad("the previous check has not finished")
		if q.Turn.Take(ctx) {
			defer q.Turn.Give()
			h.obstacle.Store("")
			r = p.check(resource.WatchSystemctl(ctx, func(running bool) { h.waitFor(ctx, running, systemctlHangs) }), q)
		}
		select {
		case said <- r:
		case <-gone: // too late
			r.Process.Close()
		}
	}()
	a := newAttention(&p.pulse, begin, q.Timeout)
	tick := time.NewTicker(a.period)
	defer tick.Stop()
	var r Result
	for waiting := true; waiting; {
		select {
		case r = <-said:
			waiting = false
		case <-ctx.Done():
			select {
			case r = <-said: // both at once
			default:
				r.Answer = monitor.Late
			}
			waiting = false
		case now := <-tick.C:
			a.look(now)
		}
	}
	r.Took = time.Since(begin)
	if !works(r) && ctx.Err() != nil { // whatever it said when it was cut off
		r.Answer, r.Reason = monitor.Late, fmt.Sprintf("no answer within %v", q.Timeout)
		if why := a.stalled(time.Now()); why != "" {
			r.Answer, r.Reason = monitor.Stalled, why
		} else if obstacle, _ := h.obstacle.Load().(string); obstacle != "" {
			r.Answer, r.Reason = monitor.Mute, obstacle
		}
	}
	if (r.Answer == monitor.Bad || r.Answer == monitor.Late) && p.shortOfMemory(before, r.Took) {
		r.Answer, r.Reason = monitor.Stalled, line("the machine is short of memory: "+r.Reason)
	}
	return p.warnOfRestarts(ctx, q, p.allowForRecovery(ctx, q, r))
}

// check returns when nothing of it is left.
func (p *Prober) check(ctx context.Context, q Question) Result {
	switch q.Check.Kind {
	case monitor.HTTP:
		return p.page(ctx, q)
	case monitor.TCP:
		return p.connect(ctx, q)
	case monitor.PID:
		return p.process(ctx, q)
	case monitor.Program:
		return p.program(ctx, q)
	}
	return p.status(ctx, q)
}

// statusOnly is for a check that watches a process of its own.
func (p *Prober) statusOnly(ctx context.Context, q Question) Result {
	r := p.status(ctx, q)
	r.Process.Close()
	r.Process = nil
	return r
}

func works(r Result) bool {
	return r.Answer == monitor.Good || r.Answer == monitor.Degraded || r.Answer == monitor.NotReady
}

func unknown(format string, args ...any) Result { return says(monitor.Mute, format, args...) }

func bad(format string, args ...any) Result { return says(monitor.Bad, format, args...) }

func says(a monitor.Answer, format string, args ...any) Result {
	return Result{Answer: a, Reason: line(fmt.Sprintf(format, args...))}
}

// reasonMax is far more than one line of a log or a screen needs; what is longer is no reason.
const reasonMax = 200

// line is the first line that says something.
func line(text string) string {
	lines := resource.Lines(text, len(text)+1)
	if len(lines) == 0 {
		return ""
	}
	if r := []rune(lines[0]); len(r) > reasonMax {
		return string(r[:reasonMax]) + "..."
	}
	return lines[0]
}
