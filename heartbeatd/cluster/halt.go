package cluster

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/internal/arbiter"
	"example.org/classicha.git/heartbeatd/quorum"
)

// This file stops everything on a node that is cut off (no_quorum stop). When all has stopped the daemon executes itself
// again and waits, as after a boot, for the others or for the vote. What does not stop in time takes the machine down.

// Emergency: this node must not run any more.
type Emergency struct {
	Reason  string
	Overdue bool // The stop time of no_quorum is over, so a peer may have the virtual IPs.
}

func (Emergency) action() {}

// CancelPromotions makes each promotion of a mirror fail for the rest of this incarnation. Without quorum, its fence-peer
// handler would wait beyond the stop time.
type CancelPromotions struct{}

func (CancelPromotions) action() {}

// runsSomething: scripts of groups run here, or did not stop.
func (n *Node) runsSomething() bool {
	if slices.ContainsFunc(n.jobs.running, func(j *job) bool { return j.kind != Release }) {
		return true
	}
	for g := range n.here {
		if n.runsHere(g) {
			return true
		}
	}
	return false
}

// runsHere reports whether a part of group g may run. The stop of a group that was already stopped does not count.
func (n *Node) runsHere(g int) bool {
	j := n.jobs.of(g)
	return n.here[g].state.runs() && (j == nil || !slices.Contains(j.empty, g))
}

// LastConfirmed is what the next run of the daemon has to know, if this one is killed; zero: nothing.
func (n *Node) LastConfirmed() (at time.Time) {
	switch {
	case !n.quorate():
	case n.quorum.rests():
		at = n.now // nobody relies on its stop
	default:
		at = n.shutdown.confirmedByPeer() // The next daemon does not report itself as exempt, so it gets no new stop time.
	}
	return at
}

// lastConfirmed returns the time from which the stop time counts.
func (s *shutdown) lastConfirmed() time.Time {
	return later(s.confirmedByPeer(), later(s.resumed, s.extension.from))
}

// confirmedByPeer includes the previous incarnation, whose groups still run.
func (s *shutdown) confirmedByPeer() time.Time {
	if at := s.n.quorum.confirmed(); at.After(s.confirmed) {
		return at
	}
	return s.confirmed
}

// stopLimit returns when the groups must be stopped or paused, unless the peer confirms a later heartbeat before.
func (s *shutdown) stopLimit() time.Time {
	return s.lastConfirmed().Add(s.n.within())
}

// resumeStopTime is called just before maintenance mode ends. That mode has suspended the stop time, so a node that has
// lost its peer meanwhile gets all of it again.
func (s *shutdown) resumeStopTime() {
	if n, at := s.n, s.lastConfirmed(); at.After(n.maint.Since) && n.now.Sub(at) > n.cfg.Deadtime {
		s.resumed = n.now
	}
}

// exempt reports whether the peers must not rely on the stop time. After it has begun again, they would count it from an
// earlier heartbeat than this node does.
func (s *shutdown) exempt() bool {
	return s.n.handsOff() || s.resumed.Equal(s.lastConfirmed()) && s.n.now.Before(s.stopLimit())
}

// mustStop tells that others take what runs here when stopLimit is over. They do not if they know of the maintenance here.
func (s *shutdown) mustStop() bool {
	n := s.n
	if n.cfg.Quorum.Policy != quorum.Stop || !n.votes() || !n.runsSomething() {
		return false
	}
	return !n.handsOff() || !s.lastConfirmed().After(n.maint.Since)
}

func (s *shutdown) evidence() arbiter.Stop {
	n := s.n
	e := arbiter.Stop{
		Quorum: n.quorum.evidence(), Now: n.now, Begin: s.stopBegin(), Limit: s.stopLimit(), Keepalive: n.cfg.Keepalive,
		Stopping: s.phase != running, Pause: n.pause.stage, CanPause: n.canPause(), Busy: n.tooBusyToPause(),
		Blocking: n.blocksPeer(),
	}
	if p := n.partner(); p != nil {
		e.PeerDead, e.Agreed = !p.vote.deadAt.IsZero(), n.witness.Agreed()
		e.Confirmed = p.vote.confirmed.After(n.witness.ChangedAt())
		e.PeerBarred = n.now.After(e.Begin) && n.peerBarred()
		e.PeerAlone = p.vote.known && p.vote.mind.Word == quorum.Alone
		e.Outvoted = n.quorum.outvotedBy(p)
	}
	return e
}

// peerBarred returns arbiter.Stop.PeerBarred. Once DRBD has resynced, only the failed promotion keeps the peer from starting
// a group, so no other resource may come before the mirror.
func (n *Node) peerBarred() bool {
	for g, h := range n.here {
		if h.state.runs() && (h.state != GroupRunning || !n.cfg.Groups[g].MirrorFirst) {
			return false
		}
	}
	for _, m := range n.tracked() {
		if m.Group != "" && (!m.Acknowledged() || m.Peer.Lead == arbiter.Ahead || m.Record.Bars()) {
			return false
		}
	}
	return n.copies != nil && n.hasPrimary()
}

// timeLeft is the time for the watchdog; zero means the usual one.
func (s *shutdown) timeLeft() time.Duration {
	if !s.mustStop() || s.n.mutated(watchdogAsUsual) {
		return 0
	}
	return s.evidence().Watchdog()
}

func (s *shutdown) haltTimers() {
	n := s.n
	if !s.mustStop() && n.pause.stage == arbiter.NotPaused || n.mutated(goOnAlone) {
		return
	}
	d := s.evidence().Decide()
	switch why := d.Reason.About(n.others[0].name); d.Verdict {
	case arbiter.NoChange:
	case arbiter.StopGroups:
		s.beginHalt(why)
	case arbiter.PauseGroups:
		n.beginPause(d.Reason)
	case arbiter.ResumeGroups:
		n.endPause(why)
	case arbiter.ExtendStopTime:
		if !s.exempt() {
			n.log(Warn, "%s", why)
		}
		s.resumed = n.now
	case arbiter.ResetMachine:
		if n.pause.stage != arbiter.NotPaused {
			n.pause.stage, n.pause.reason = arbiter.Overtaken, why
		}
		s.emergency(why)
	}
}

// overdue reports whether this node runs groups that a peer may have started too.
func (s *shutdown) overdue() bool {
	return s.mustStop() && s.evidence().Decide().Verdict == arbiter.ResetMachine
}

// emergency resets the machine. With HA_EMERGENCY=log the node runs on, and repeats the message after each deadtime.
func (s *shutdown) emergency(reason string) {
	if n := s.n; s.alarmed.IsZero() || n.due(s.alarmed.Add(n.cfg.Deadtime)) {
		s.alarmed = n.now
		n.do(Emergency{Reason: reason, Overdue: s.overdue()})
	}
}

// stopBegin is when the scripts must begin if they are to end in time.
func (s *shutdown) stopBegin() time.Time { return s.stopLimit().Add(-s.timeToStop()) }

// timeToStop is what of the time of no_quorum is left for the scripts: before, the witness is asked. A node that has just
// started counts as lost a little later.
func (s *shutdown) timeToStop() time.Duration {
	return min(s.n.cfg.Quorum.Time*3/4, s.n.cfg.Quorum.Time-raisedBy-time.Second)
}

func (s *shutdown) beginHalt(reason string) {
	n := s.n
	n.log(Crit, "%s", reason)
	s.phase, s.halt, s.reload = releasing, true, false
	s.at = time.Time{}
	for _, j := range n.jobs.queue {
		if j.kind != Release {
			j.still = func() bool { return false }
		}
	}
	if len(n.mirrors) > 0 {
		n.do(CancelPromotions{})
	}
	n.policy.stop()
	n.sendStatus()
}

// halted: the groups were told to stop.
func (s *shutdown) halted(stuck []int) {
	n := s.n
	if len(stuck) > 0 {
		n.log(Crit, "not all resources could be stopped: the machine will be reset when the stop time of no_quorum expires")
		return
	}
	n.log(Info, "All HA resources relinquished.")
	n.stopping = true
	n.do(DisarmWatchdog{})
	n.do(StopClients{})
	n.log(Info, "Performing heartbeat restart exec.")
	n.do(Reexec{Saved: Saved{Services: mapList(n.services.Save(), exportService), FailedStops: mapList(n.failedOps.SaveStops(), exportStop)}})
}
