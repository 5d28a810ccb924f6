package cluster

import (
	"math/rand/v2"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// This file pauses a machine as a hypervisor does: its clock, its scripts and its watchdog stop too.

// simClockPause is the state of one boot.
type simClockPause struct {
	until    time.Duration // The last pause ends at this time.
	total    time.Duration // The clock has missed this much.
	overlaps bool          // The peer has started a group that is still active here.
}

// clockPauses plans the pauses of two nodes and their witness. It has its own random numbers.
func (w *simWorld) clockPauses(chaos time.Duration) {
	if len(w.nodes) != 2 || w.mutation != mutation.None || w.quorum == nil && !w.base.Fencing || w.quorum != nil && w.quorum.reverts {
		return
	}
	dice := rand.New(rand.NewPCG(w.seed, 5))
	for range dice.IntN(3) {
		at, d := time.Duration(dice.Int64N(int64(chaos))), time.Duration(dice.Int64N(int64(40*time.Second)))
		target, queued := dice.IntN(5), dice.IntN(2) == 0
		d = min(d, chaos+10*time.Second-at)
		w.After(at, func() {
			if target < 4 {
				w.nodes[target%2].pauseWithClock(d, queued)
			} else if w.quorum != nil {
				w.note("the witness is paused for %s", d)
				w.quorum.pausedUntil = w.Now() + d
			}
		})
	}
}

// pauseWithClock pauses the machine. Its packets are queued, as in a tap device, or lost.
func (n *simNode) pauseWithClock(d time.Duration, queued bool) {
	w := n.w
	if n.core == nil || n.paused > w.Now() {
		return
	}
	w.note("%s: paused with its clock for %s", n.name, d)
	n.clock = n.clock.Paused(d)
	n.clockPause.until = w.Now() + d
	n.clockPause.total += d
	if n.bites > 0 {
		n.bites += d
	}
	if !queued {
		w.cut(n, true, true, true, d)
	}
	n.suspend(d)
}

// afterOwnTime runs f when the machine has run for d.
func (n *simNode) afterOwnTime(d time.Duration, f func()) {
	before := n.clockPause.total
	n.w.After(d, func() {
		if missed := n.clockPause.total - before; missed > 0 {
			n.afterOwnTime(missed, f)
		} else {
			f()
		}
	})
}

// excusedByPause applies the exception clockWasPaused to group g, and checks that the overlap ends.
func (w *simWorld) excusedByPause(a, b *simNode, g int) bool {
	if w.quorum == nil {
		return false
	}
	paused := b
	if b.core != nil && b.core.witness.State().Takes() { // The script of a has begun only after its pause.
		paused = a
	}
	limit := quorum.Waits(w.base.Deadtime + max(paused.lines.Time, w.base.Quorum.Time))
	left, boots := paused.clockPause.until+limit-w.Now(), a.downAt+b.downAt
	if !w.except(exceptions{clockWasPaused: paused.clockPause.total > 0 && left > 0}) {
		return false
	}
	paused.clockPause.overlaps = true
	paused.afterOwnTime(left, func() {
		if a.downAt+b.downAt == boots && a.active[g] && b.active[g] && !a.maint.On() && !b.maint.On() {
			w.fail("H1: group %d is still active on both nodes %s after the pause of %s", g, limit, paused.name)
		}
		paused.clockPause.overlaps = false
	})
	return true
}

// checkGivingWay is Q5.
func (n *simNode) checkGivingWay(logged string) {
	if !strings.HasPrefix(logged, "both ") || !strings.Contains(logged, ": "+n.name+" stops") || len(n.w.nodes) != 2 {
		return
	}
	if peer := n.w.nodes[1-n.i]; peer.clockPause.overlaps && !peer.maint.On() {
		n.w.fail("Q5: %s gives way to %s, which was paused during the failover", n.name, peer.name)
	}
}

// execTime draws the time of a restart in place. A reload can use most of its extended stop time.
func (n *simNode) execTime(saved model.Saved) time.Duration {
	d := n.w.Between(20*time.Millisecond, 300*time.Millisecond)
	if saved.StopTimeExtended && n.w.seed%2 == 0 {
		d *= 30
		n.silent = max(n.silent, n.w.Now()+d)
	}
	return d
}
