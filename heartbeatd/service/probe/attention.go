package probe

import (
	"fmt"
	"os/exec"
	"sync"
	"time"
)

// attention notices that the machine, or this process, stood still during a check.
type attention struct {
	pulse  *pulse
	begin  time.Time
	limit  time.Duration
	period time.Duration // between two looks

	last time.Time
	lost time.Duration   // time in which this process did not run
	beat <-chan struct{} // closed when the trivial program has ended
	slow bool            // it has run for longer than slowPulse
}

// slowPulse is about a thousand times what the trivial program usually needs. A check starts many such programs.
const slowPulse = 2 * time.Second

func newAttention(p *pulse, begin time.Time, limit time.Duration) *attention {
	return &attention{pulse: p, begin: begin, limit: limit, last: begin, period: min(max(limit/40, 10*time.Millisecond), 250*time.Millisecond)}
}

// look comes once in a period. What the machine took more than that is lost.
func (a *attention) look(now time.Time) {
	if gap := now.Sub(a.last); gap > 2*a.period {
		a.lost += gap - a.period
	}
	a.last = now
	if a.beat == nil && now.Sub(a.begin) >= a.limit/2 {
		a.beat = a.pulse.again()
	}
	select {
	case <-a.beat:
	default:
		a.slow = now.Sub(a.begin) >= a.limit/2+slowPulse
	}
}

// stalled says at the end of the time why the check cannot be blamed, or "".
func (a *attention) stalled(now time.Time) string {
	a.look(now)
	if a.lost >= a.limit/4 {
		return fmt.Sprintf("heartbeat itself was suspended for %v", a.lost.Round(time.Millisecond))
	}
	select {
	case <-a.beat:
		if a.slow {
			return "the machine is stalled: even an empty script took seconds"
		}
		return ""
	default:
		return "the machine is stalled: even an empty script did not finish"
	}
}

// pulse runs a trivial program. There is one at a time, however many checks want to know: where
// programs hang for ever, they must not become many.
type pulse struct {
	start   func(*exec.Cmd) error
	command []string

	mu  sync.Mutex
	now chan struct{} // of the one that was started last
}

// again returns what is closed when the program has ended: one that hangs still, or a new one. It does
// not wait for the start, which takes as long as the disk does that the program is read from.
func (p *pulse) again() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.now != nil {
		select {
		case <-p.now:
		default:
			return p.now
		}
	}
	ended := make(chan struct{})
	cmd := exec.Command(p.command[0], p.command[1:]...)
	p.now = ended
	go func() {
		if p.start(cmd) != nil { // no process can be made: nor could the check make one
			p.mu.Lock()
			p.now = nil
			p.mu.Unlock()
			return
		}
		_ = cmd.Wait()
		close(ended)
	}()
	return ended
}
