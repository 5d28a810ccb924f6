package arbiter_test

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// This file models a Primary and its standby around the real decisions. Any step can be postponed for any time, which
// covers paused machines, delayed messages, slow disks and late fence agents. A message can also be lost, and either
// node may take its peer for dead at any time.

const (
	active, standby = 0, 1
	lease           = time.Second
)

// instant is a time in seconds. Zero stands for the zero time.
type instant uint8

func (i instant) time() time.Time {
	if i == 0 {
		return time.Time{}
	}
	return time.Unix(int64(i), 0)
}

func instantOf(t time.Time) instant { return instant(max(t.Unix(), 0)) }

type heartbeat struct {
	present    bool
	report     arbiter.Report
	sent, echo instant
	word       quorum.Word
}

// flaw is a rule that a test takes out.
type flaw uint8

const (
	sound flaw = iota
	leaseFromReceipt
	lateFenceCounts
	anyAnswerCounts
	barBeforeWrite
	returnVoteEarly
	pauseUnconfirmed
	resumeAfterDefeat
)

// state is small and has no pointers, because an exploration keeps many of them.
type state struct {
	witness, devices bool
	flaw             flaw
	now              instant

	connected, unmirrored bool // unmirrored: the standby lacks an acknowledged write
	inFlight              [2]heartbeat
	heard                 [2]instant // the stamp of the last heartbeat from the peer
	word                  [2]quorum.Word
	holder                uint8 // of the vote, counted from 1

	// The active node.
	off                                 bool
	pause                               arbiter.Pause
	lead                                arbiter.Lead
	peer                                arbiter.Report
	changedAt                           instant
	aheadAt, heardAt, echoOf, grantedAt instant

	// The standby.
	stale, staleOnDisk, rebooted, promoted bool
	leasedAt, fencedAt                     instant
}

func healthy(witness, devices bool, f flaw) state {
	s := state{witness: witness, devices: devices, flaw: f, now: 1, connected: true, word: [2]quorum.Word{quorum.Both, quorum.Both}}
	s.observe()
	for range 2 {
		for x := range 2 {
			s.send(x)
			s.deliver(x)
		}
	}
	return s
}

func (s *state) violation() string {
	switch {
	case s.promoted && s.unmirrored:
		return "the promoted standby lacks an acknowledged write"
	case s.promoted && !s.off && s.pause == arbiter.NotPaused:
		return "both nodes run the group"
	}
	return ""
}

func (s *state) serves() bool {
	return s.promoted || !s.off && s.pause == arbiter.NotPaused && (s.connected || s.unmirrored)
}

func (s *state) mind(x int) quorum.Mind { return quorum.Mind{Word: s.word[x]} }

func (s *state) quorum(x int) arbiter.Quorum {
	return arbiter.Quorum{Enforced: s.witness, Witness: s.witness, State: s.mind(x)}
}

// onActive and onStandby unpack the state of a node, call f, and pack it again.
func (s *state) onActive(f func(t *arbiter.Tracking)) {
	t := arbiter.Tracking{Now: s.now.time(), Copy: arbiter.Copy{
		Lead: s.lead, Peer: s.peer, AheadAt: s.aheadAt.time(), HeardAt: s.heardAt.time(), EchoOf: s.echoOf.time(), GrantedAt: s.grantedAt.time(),
	}}
	if !s.witness && s.echoOf != 0 {
		t.PeerLease = lease
	}
	f(&t)
	s.lead, s.peer, s.aheadAt, s.echoOf = t.Lead, t.Peer, instantOf(t.AheadAt), instantOf(t.EchoOf)
	if !s.witness {
		s.heardAt, s.grantedAt = instantOf(t.HeardAt), instantOf(t.GrantedAt)
	}
}

func (s *state) onStandby(f func(t *arbiter.Tracking)) {
	t := arbiter.Tracking{Now: s.now.time(), Electable: s.witness, Copy: arbiter.Copy{
		Disk: arbiter.PeerUnknown, Record: arbiter.Current, LeasedAt: s.leasedAt.time(), FencedAt: s.fencedAt.time(),
	}}
	if s.stale {
		t.Record = arbiter.Stale
	}
	if s.rebooted {
		t.Disk = arbiter.NeverMet
	}
	if !s.witness && s.flaw != lateFenceCounts {
		t.Lease = lease
	}
	f(&t)
	if s.stale, s.fencedAt = t.Record == arbiter.Stale, instantOf(t.FencedAt); !s.witness {
		s.leasedAt = instantOf(t.LeasedAt)
	}
}

func (s *state) send(x int) {
	h := heartbeat{present: true, sent: s.now, echo: s.heard[x], word: s.word[x], report: arbiter.Report{Lead: s.lead}}
	if x == standby {
		h.report = arbiter.Report{Lead: arbiter.Level, Barred: s.stale && (s.staleOnDisk || !s.witness || s.flaw == barBeforeWrite)}
		if s.promoted {
			h.report.Lead = arbiter.Ahead
		}
		if s.witness {
			h.sent = 1 // Only a lease depends on this time.
		}
	}
	s.inFlight[x] = h
}

// deliver gives the heartbeat of node x to its peer.
func (s *state) deliver(x int) {
	h, y := s.inFlight[x], 1-x
	if !h.present {
		return
	}
	s.inFlight[x], s.heard[y] = heartbeat{}, h.sent
	if y == standby && s.flaw == leaseFromReceipt || y == active && s.flaw == anyAnswerCounts {
		h.echo = s.now
	}
	next := s.mind(y).Met(quorum.Mind{Word: h.word}, y == active, false)
	if y == standby {
		s.onStandby(func(t *arbiter.Tracking) { t.Receive(t.Now, h.report, h.echo.time()) })
	} else {
		s.onActive(func(t *arbiter.Tracking) {
			t.Receive(t.Now, h.report, h.echo.time())
			if arbiter.GivesUpVote(s.mind(y), next) && !t.Settled() && s.flaw != returnVoteEarly {
				next = s.mind(y)
			}
		})
	}
	if s.witness && h.echo != 0 {
		if y == active && s.word[y] != next.Word {
			s.changedAt = s.now
		}
		s.word[y] = next.Word
		if int(s.holder) == y+1 && next.Word == quorum.Both && h.word == quorum.Both {
			s.holder = 0
		}
		s.decideStop(y == active && s.word == [2]quorum.Word{quorum.Both, quorum.Both})
	}
}

func (s *state) read(t *arbiter.Tracking) {
	disk := arbiter.PeerUnknown
	if s.connected {
		disk = arbiter.PeerUpToDate
	}
	if t.Observe(t.Now, disk, true); t.Claims() {
		t.Claim(t.Now)
	}
}

func (s *state) observe() { s.onActive(s.read) }

// writeAlone runs the fence-peer handler of the Primary.
func (s *state) writeAlone() {
	s.onActive(func(t *arbiter.Tracking) {
		s.read(t)
		l := arbiter.Loss{Quorum: s.quorum(active)}
		for _, dead := range []bool{false, true} {
			m := arbiter.Mirror{Dead: dead, FenceDevice: s.devices, Right: l.Right(true), Local: arbiter.Local{Outvoted: l.MayTakeOver(), Tracking: t}}
			s.unmirrored = s.unmirrored || !s.connected && m.Decide().Verdict.Allows()
		}
	})
}

// standbyLoss leaves the stop time to the clocks: it ends only after an active node without quorum has stopped or paused.
func (s *state) standbyLoss() arbiter.Loss {
	l := arbiter.Loss{Quorum: s.quorum(standby), Now: s.now.time(), FenceDevice: s.devices}
	if s.off || s.pause != arbiter.NotPaused || s.mind(active).Keeps() {
		l.StoppedBy = l.Now
	}
	return l
}

func (s *state) promote() {
	l := s.standbyLoss()
	if s.connected || s.fencedAt == 0 && (arbiter.Failover{Loss: l, MayHold: true}).Decide().Verdict != arbiter.TakeStopped {
		return
	}
	s.onStandby(func(t *arbiter.Tracking) {
		m := arbiter.Mirror{Dead: true, Fenced: s.fencedAt != 0, FenceDevice: s.devices, Right: l.Right(true), Promotes: true, Local: arbiter.Local{Tracking: t}}
		v := m.Decide().Verdict
		s.promoted = s.promoted || v == arbiter.PeerBarred || v.Allows() && !s.rebooted
	})
}

// fence is the command that arrives at the BMC. confirmFence is the end of the agent.
func (s *state) fence() {
	s.onStandby(func(t *arbiter.Tracking) {
		if f := (arbiter.Fence{Loss: s.standbyLoss(), Dead: true, Futile: t.Obstacle()}); s.devices && f.Decide().Verdict == arbiter.FenceNow {
			s.powerOff()
		}
	})
}

func (s *state) confirmFence() {
	if s.off && s.standbyLoss().CanFence() {
		s.onStandby(func(t *arbiter.Tracking) { t.Fenced(t.Now) })
	}
}

func (s *state) powerOff() {
	s.restartActive()
	s.off, s.connected, s.pause, s.word[active], s.inFlight[standby] = true, false, arbiter.NotPaused, quorum.Out, heartbeat{}
}

func (s *state) requestVote(x int) {
	if !s.witness || !s.mind(x).MayAsk() {
		return
	}
	if s.holder == 0 {
		s.holder = uint8(x + 1)
	}
	if s.word[x] = quorum.Out; int(s.holder) == x+1 {
		s.word[x] = quorum.Alone
	}
	s.decideStop(false)
}

func (s *state) pauseGroups() {
	stop := arbiter.Stop{Quorum: s.quorum(active), Now: s.now.time(), Limit: s.now.time(), Pause: s.pause}
	if !s.connected {
		stop.Pausable = arbiter.PausableNow
	}
	stop.Confirmed = s.echoOf > s.changedAt || s.flaw == pauseUnconfirmed
	if s.witness && stop.Decide().Verdict == arbiter.PauseGroups {
		s.pause = arbiter.Paused
	}
}

func (s *state) decideStop(agreed bool) {
	if s.pause == arbiter.NotPaused {
		return
	}
	switch v := (arbiter.Stop{Quorum: s.quorum(active), Pause: s.pause, Agreed: agreed}).Decide().Verdict; {
	case v == arbiter.ResumeGroups:
		s.pause = arbiter.NotPaused
	case v == arbiter.ResetMachine && s.flaw != resumeAfterDefeat:
		s.powerOff()
	}
}

// forgetStamps begins a new incarnation of node x, for which the stamps of the old one mean nothing.
func (s *state) forgetStamps(x int) {
	s.heard, s.inFlight[x].sent, s.inFlight[1-x].echo = [2]instant{}, 0, 0
}

func (s *state) restartActive() {
	s.forgetStamps(active)
	s.changedAt = 0
	s.lead, s.peer, s.aheadAt, s.heardAt, s.echoOf, s.grantedAt = arbiter.LeadUnknown, arbiter.Report{}, 0, 0, 0, 0
}

func (s *state) restartStandby() {
	s.forgetStamps(standby)
	s.stale, s.leasedAt, s.fencedAt = s.staleOnDisk, 0, 0
}

// part is a set of things that a step needs.
type part uint16

const (
	activeNode part = 1 << iota
	standbyNode
	heartbeats
	replication
	standbyDisk
	activeUplink // to the witness and the BMCs
	standbyUplink
	silence // The nodes do not hear each other.
	fault
)

var steps = []struct {
	name  string
	needs part
	do    func(s *state)
}{
	{"the active node sends", activeNode | heartbeats, func(s *state) { s.send(active) }},
	{"the standby receives", standbyNode, func(s *state) { s.deliver(active) }},
	{"the standby writes its record", standbyNode | standbyDisk, func(s *state) { s.staleOnDisk = s.stale && s.witness }},
	{"the standby sends", activeNode | standbyNode | heartbeats, func(s *state) { s.send(standby) }},
	{"the active node receives", activeNode, func(s *state) { s.deliver(standby) }},
	{"the active node reads DRBD", activeNode, (*state).observe},
	{"the active node runs its handler", activeNode, (*state).writeAlone},
	{"the active node requests the vote", activeNode | activeUplink, func(s *state) { s.requestVote(active) }},
	{"the active node pauses", activeNode | silence, (*state).pauseGroups},
	{"the standby requests the vote", standbyNode | standbyUplink | silence, func(s *state) { s.requestVote(standby) }},
	{"the standby fences", standbyNode | standbyUplink | silence, (*state).fence},
	{"the fence agent ends", standbyNode | standbyUplink | silence, (*state).confirmFence},
	{"the standby runs its handler", standbyNode | silence, (*state).promote},
	{"the mirror resyncs", activeNode | standbyNode | replication, func(s *state) {
		if !s.promoted {
			s.connected, s.unmirrored, s.rebooted = true, false, false
		}
	}},
	{"replication breaks", fault, func(s *state) { s.connected = false }},
	{"the active node loses power", fault, (*state).powerOff},
	{"the active daemon restarts", fault, (*state).restartActive},
	{"the standby's daemon restarts", fault, (*state).restartStandby},
	{"the standby reboots", fault, func(s *state) { s.restartStandby(); s.connected, s.rebooted = false, true }},
}

// next calls visit with each other state that one step leads to while the parts in missing are not there.
func (s *state) next(missing part, visit func(step string, to *state)) {
	if s.off {
		missing |= activeNode
	}
	to := new(state)
	for _, step := range steps {
		if *to = *s; step.needs&missing == 0 {
			if step.do(to); *to != *s {
				visit(step.name, to)
			}
		}
	}
}
