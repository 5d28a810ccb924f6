package world

import (
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// This file pauses a machine as a hypervisor does: its clock, its timers and its watchdog stop too.

// clockPause is the state of one boot.
type clockPause struct {
	until     time.Duration      // The last pause ends at this time.
	total     time.Duration      // The clock has missed this much.
	spans     [][2]time.Duration // Each pause has its start and its end here.
	overtaken bool               // The peer has started a group that is still active here.
	packets   packets
}

// packets says what happens to the heartbeats for a paused machine.
type packets int

const (
	packetsQueued packets = iota
	packetsLost
)

func (m *machine) losesPackets() bool {
	return m.clockPause.packets == packetsLost && m.clockPause.until > m.w.Now()
}

func (m *machine) pauseWithClock(d time.Duration, packets packets) {
	if !m.power || m.asleep() {
		return
	}
	m.pause(d)
	m.clock = m.clock.Paused(d)
	m.clockPause.until, m.clockPause.packets = m.paused, packets
	m.clockPause.total += d
	m.clockPause.spans = append(m.clockPause.spans, [2]time.Duration{m.paused - d, m.paused})
	for _, p := range m.w.pairs {
		p.SetClock(m.i, m.clock)
	}
}

// afterOwnTime runs f when the machine's clock has counted d.
func (m *machine) afterOwnTime(d time.Duration, f func()) {
	before := m.clockPause.total
	m.w.After(d, func() {
		if missed := m.clockPause.total - before; missed > 0 {
			m.afterOwnTime(missed, f)
		} else {
			f()
		}
	})
}

// excusedByPause applies the exception clockWasPaused to a group that is active twice, and checks that the overlap ends.
func (w *World) excusedByPause(winner, loser *service) bool {
	if w.vote.Holder == loser.m.name { // The script of the paused machine has begun only after its pause.
		winner, loser = loser, winner
	}
	m, limit := loser.m, quorum.Waits(w.base.Deadtime+w.base.Quorum.Time)
	left := m.clockPause.until + limit - w.Now()
	if !w.except("clockWasPaused", w.c.Witness && m.clockPause.total > 0 && left > 0) {
		return false
	}
	m.clockPause.overtaken = true
	m.after(left, func() {
		// Only the loser's own maintenance mode lets it serve. That of the winner merely lets its stop hang.
		remains := loser.vip || loser.app.alive && !loser.frozen || loser.active && !winner.m.heart.inMaintenance()
		if winner.active && remains && !m.heart.inMaintenance() {
			w.fail("H1", "group %d is still active on both nodes %s after the pause of %s", loser.g, limit, m)
		}
		m.clockPause.overtaken = false
	})
	return true
}

// readsAfterPause applies that exception to an old record, which m has read while group g still runs on the winner.
func (w *World) readsAfterPause(m *machine, g int) bool {
	return w.except("clockWasPaused", m.clockPause.overtaken && m.peer().services[g].active)
}

// leaseStretched reports whether the failover_lease of m for group g has ended, but not by the clock of m.
func (m *machine) leaseStretched(g int) bool {
	lease, began := m.w.base.FailoverLease, m.peer().heart.granted[g]
	age, missed := m.w.Now()-began, time.Duration(0)
	for _, span := range m.clockPause.spans {
		missed += max(min(span[1], m.w.Now())-max(span[0], began), 0)
	}
	return lease > 0 && age > lease && age-missed <= lease
}

// checkGivingWay is Q5.
func (w *World) checkGivingWay(m *machine, logged string) {
	if p := m.peer(); p.clockPause.overtaken && strings.HasPrefix(logged, "both ") && strings.Contains(logged, ": "+m.name+" stops") {
		w.fail("Q5", "%s gives way to %s, which was paused during the failover", m, p)
	}
}
