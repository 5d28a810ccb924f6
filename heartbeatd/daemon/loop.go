package daemon

import (
	"os"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
	"example.org/classicha.git/internal/wording"
)

const (
	// lateWake is how much after its plan the loop may go on before it believes that it
	// was held up and gives the media readers a moment to bring what has arrived.
	lateWake   = 10 * time.Millisecond
	readMoment = 2 * time.Millisecond
	// maxBatch bounds what is handled before timers get their turn, so that a flood of
	// packets cannot silence us.
	maxBatch = 512
	// noProgress is the pause if the core wants a Tick again and again at once.
	noProgress = time.Millisecond
	idle       = time.Hour
)

// coreClock is the time as the core sees it.
type coreClock struct {
	now   time.Time // of the last Step
	next  time.Time // what the core's Next said after it
	timer *loop.Timer
}

// runLoop owns the core until it wants to end.
func (d *Daemon) runLoop() *ending {
	d.turn(nil) // the first Step sends the first packets
	for d.ending == nil {
		now := time.Now()
		d.clock.timer.Set(now, d.patience(now, d.status.Next()))
		select {
		case ev := <-d.loop.Events():
			d.turn(ev)
		case f := <-d.loop.Calls():
			f()
			d.turn(nil)
		case <-d.clock.timer.C:
			d.clock.timer.Fired()
			d.turn(nil)
		}
	}
	return d.ending
}

// patience is how long there is nothing to do but wait for events.
func (d *Daemon) patience(now, publishAt time.Time) time.Duration {
	wait := idle
	if next := d.clock.next; !next.IsZero() {
		if wait = next.Sub(now); wait < noProgress && !next.After(d.clock.now) {
			wait = noProgress
		}
	}
	wait = min(wait, publishAt.Sub(now))
	wait = d.resources.LimitWait(now, wait)
	return max(d.announcements.LimitWait(now, wait), 0)
}

// turn handles first (may be nil) and everything else that waits, then what is due.
func (d *Daemon) turn(first cluster.Event) {
	if next := d.clock.next; !next.IsZero() && time.Since(next) > lateWake {
		// We were late. Packets that arrived meanwhile may still be in the sockets;
		// silence is judged when they have been heard.
		time.Sleep(readMoment)
	}
	if first != nil {
		d.step(first)
	}
	d.drain()
	if now := time.Now(); d.due(now) {
		d.sampleLoad(now)
		d.perform(d.stepAt(now, cluster.Tick{}))
	}
	d.report(d.watchdog.Check)
	d.report(d.tiebreaker.CheckName)
	if d.ending == nil {
		d.announcements.Reconcile()
	}
	d.resources.ReleaseRC()
	d.publish()
	d.resources.ThawWithQuorum(d.node)
	d.resources.HurryPreparations(d.node)
	d.updateRestarts()
}

// report gives the core the result of a component's check, if that has changed.
func (d *Daemon) report(check func() (cluster.HostTroubles, bool)) {
	if d.ending != nil {
		return
	}
	if report, changed := check(); changed {
		d.step(report)
	}
}

func (d *Daemon) updateRestarts() {
	d.restarts.Update(d.status.Load(), d.ending != nil || d.stopTimer != nil || d.resources.Paused())
}

// drain steps through everything that waits.
func (d *Daemon) drain() {
	for range maxBatch {
		if d.ending != nil {
			return
		}
		select {
		case ev := <-d.loop.Events():
			d.step(ev)
		case f := <-d.loop.Calls():
			f()
		default:
			return
		}
	}
}

// step handles an event that has waited. Its time is before the next deadline: what
// lies in the queue behind it has arrived too, and must be heard before that deadline
// takes effect. The Tick that follows has the true time.
func (d *Daemon) step(ev cluster.Event) {
	now := time.Now()
	if next := d.clock.next; !next.IsZero() && !now.Before(next) {
		now = next.Add(-time.Nanosecond)
	}
	switch ev := ev.(type) {
	case cluster.Packet, cluster.PacketFrom, cluster.Load, cluster.ProofReport:
	case cluster.JobDone:
		d.status.Invalidate()
		d.resources.JobEnded(now, ev, d.secrets.Output(wording.OneLine(ev.Reason)))
	case cluster.Answered:
		defer func() {
			if !d.node.Routine() {
				d.status.Invalidate()
			}
		}()
	default:
		d.status.Invalidate()
	}
	d.perform(d.stepAt(now, cleanEvent(d.secrets, ev)))
}

// stepAt never lets the core's time run backwards.
func (d *Daemon) stepAt(now time.Time, ev cluster.Event) []cluster.Action {
	if now.Before(d.clock.now) {
		now = d.clock.now
	}
	d.clock.now = now
	actions := d.node.Step(now, ev)
	d.clock.next = d.node.Next()
	return actions
}

func (d *Daemon) due(now time.Time) bool {
	if d.ending != nil {
		return false
	}
	if d.clock.now.IsZero() {
		return true // nothing was stepped yet
	}
	return !d.clock.next.IsZero() && !now.Before(d.clock.next)
}

// loadEvery bounds how often /proc/loadavg is read: the kernel counts anew every 5 s.
const loadEvery = 5 * time.Second

// loadAverage is /proc/loadavg.
type loadAverage struct {
	file   *os.File
	readAt time.Time
}

// sampleLoad reads the load for the ld field just before something is sent.
func (d *Daemon) sampleLoad(now time.Time) {
	if d.load.file == nil || now.Sub(d.load.readAt) < loadEvery || d.clock.now.IsZero() {
		return
	}
	d.load.readAt = now
	var buf [128]byte
	n, _ := d.load.file.ReadAt(buf[:], 0)
	for n > 0 && buf[n-1] == '\n' {
		n--
	}
	if n > 0 {
		d.step(cluster.Load{Text: string(buf[:n])})
	}
}
