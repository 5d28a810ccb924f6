// Package selfstop answers "when does this node stop itself?".
//
// With "no_quorum stop", a peer may take over without fencing once the stop time of this node is over. So a node that runs
// groups, and has neither confirmed heartbeats nor quorum, must be harmless by then. Otherwise the service would have two
// owners. The limit is deadtime plus the time of no_quorum after the last confirmed heartbeat. Guard.Enforce applies
// arbiter.Stop in each step:
//
//	stop     with up to 3/4 of that time left, or once the peer has the vote; the daemon then starts again and waits
//	pause    instead, with no_quorum_pause, if the peer has confirmed the state, the vote is not lost, and there are
//	         mirrors, all suspended; quorum resumes the groups
//	go on    instead, while the peer is known to have no current copy
//	reset    if a group still runs one keepalive before the limit, or if the winner of the vote runs it too;
//	         during a pause, if the peer wins, the daemon stops, or a reconnected mirror blocks the peer
//
// Guard.WatchdogTime makes the watchdog do the same if the daemon hangs. Maintenance mode suspends the rule once the peer
// has confirmed it. The rule is off beside a peer that does not apply no_quorum, because that peer does not rely on it.
//
// With or without quorum, Guard.GiveWay resets a node that can neither serve nor stop while its peer could serve. Its causes
// are a failed disk (package recovery), lost clients with a suspended mirror (storage), and a hung mirror (supervise).
// The daemon itself resets the machine after a failed stop or the end of a failfast client, and package cluster stops the
// groups of a clone. The setting "emergency" can replace a reset with an exit or a log line.
package selfstop

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/eventlog"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/supervise"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/witnessclient"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/groups"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/lifecycle"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/storage"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/votes"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// Outlet is what this package can request of the node.
type Outlet interface {
	FeedWatchdog()
	PauseGroups(groups []int)
	ResetMachine(reason string, overdue bool)
	ResumeGroups()
	SendStatusWith(dt time.Duration)
	StopGroups(reason string)
}

// Guard pauses, stops or resets this node.
type Guard struct {
	Pause       Pause
	lastResetAt time.Time // ResetMachine was last requested at this time.
	gaveWayAt   time.Time // This node last decided to give way at this time.

	cfg      *settings.Config
	clock    *model.Clock
	log      *eventlog.Log
	life     *lifecycle.State
	roster   *roster.Roster
	groups   *groups.Table
	votes    *votes.Tally
	storage  *storage.State
	services *supervise.Supervisor
	witness  *witnessclient.Client
	out      Outlet
}

type Deps struct {
	Conf     *settings.Config
	Clock    *model.Clock
	Log      *eventlog.Log
	Life     *lifecycle.State
	Roster   *roster.Roster
	Groups   *groups.Table
	Votes    *votes.Tally
	Storage  *storage.State
	Services *supervise.Supervisor
	Witness  *witnessclient.Client
	Out      Outlet
}

// New returns the initial state.
func New(d Deps) *Guard {
	return &Guard{cfg: d.Conf, clock: d.Clock, log: d.Log, life: d.Life, roster: d.Roster, groups: d.Groups, votes: d.Votes,
		storage: d.Storage, services: d.Services, witness: d.Witness, out: d.Out}
}

func (sg *Guard) evidence() arbiter.Stop {
	e := arbiter.Stop{
		Quorum: sg.votes.Evidence(), Now: sg.clock.Now, Begin: sg.votes.StopBegin(), Limit: sg.votes.StopLimit(), Keepalive: sg.cfg.Keepalive,
		Stopping: sg.life.Stopping(), Pause: sg.Pause.Stage, Pausable: sg.pausable(),
		Blocking: sg.blocksPeer(),
	}
	if p := sg.roster.Partner(); p != nil {
		e.PeerDead, e.Agreed = !sg.votes.Of(p).DeadAt.IsZero(), sg.witness.Agreed()
		e.Confirmed = sg.votes.Of(p).Confirmed.After(sg.witness.ChangedAt())
		e.PeerBarred = sg.clock.Now.After(e.Begin) && sg.storage.PeerBarred()
		e.PeerAlone = sg.votes.Of(p).Known && sg.votes.Of(p).State.Word == quorum.Alone
		e.Outvoted = sg.votes.OutvotedBy(p)
	}
	return e
}

// WatchdogTime returns the watchdog timeout, or zero for the usual one.
func (sg *Guard) WatchdogTime() time.Duration {
	if !sg.votes.MustStop() || sg.cfg.Mutated(mutation.WatchdogAsUsual) {
		return 0
	}
	return sg.evidence().Watchdog()
}

func (sg *Guard) Enforce() {
	if !sg.votes.MustStop() && sg.Pause.Stage == arbiter.NotPaused || sg.cfg.Mutated(mutation.GoOnAlone) {
		return
	}
	d := sg.evidence().Decide()
	switch why := d.Reason.About(sg.roster.Others[0].Name); d.Verdict {
	case arbiter.NoChange:
	case arbiter.StopGroups:
		sg.out.StopGroups(why)
	case arbiter.PauseGroups:
		sg.beginPause(d.Reason)
	case arbiter.ResumeGroups:
		sg.endPause(why)
	case arbiter.ExtendStopTime:
		if !sg.votes.Exempt() {
			sg.log.Warnf("%s", why)
		}
		sg.votes.ExtendStopTime()
	case arbiter.ResetMachine:
		if sg.Pause.Stage != arbiter.NotPaused {
			sg.Pause.Stage, sg.Pause.Reason = arbiter.Overtaken, why
		}
		sg.reset(why)
	}
}

// Overdue reports whether this node runs groups that a peer may have started too.
func (sg *Guard) Overdue() bool {
	return sg.votes.MustStop() && sg.evidence().Decide().Verdict == arbiter.ResetMachine
}

// reset resets the machine. With HA_EMERGENCY=log the node runs on, and repeats the message after each deadtime.
func (sg *Guard) reset(reason string) {
	if sg.lastResetAt.IsZero() || sg.clock.Due(sg.lastResetAt.Add(sg.cfg.Deadtime)) {
		sg.lastResetAt = sg.clock.Now
		sg.out.ResetMachine(reason, sg.Overdue())
	}
}

// GiveWay resets the machine so that the peer can take over.
func (sg *Guard) GiveWay(reason string) {
	sg.gaveWayAt = sg.clock.Now
	if !sg.roster.Self.GivesWay {
		sg.roster.Self.NoteGivesWay(true)
		deadtime := sg.roster.OwnDeadtime()
		if sg.cfg.Fencing { // The peer can begin to fence as soon as a heartbeat is missing.
			deadtime = min(deadtime, 2*sg.cfg.Keepalive)
		}
		sg.out.SendStatusWith(deadtime) // The end of the Step would be too late.
	}
	sg.reset(reason)
}

// ExpireGiveWay ends the announcement of a reset that has not happened.
func (sg *Guard) ExpireGiveWay() {
	sg.roster.Self.NoteGivesWay(sg.roster.Recent(sg.gaveWayAt)) // With HA_EMERGENCY=log the node runs on.
}

// StaysLost reports whether this node must not confirm the heartbeats of p, because one of them may have to reset itself.
// Otherwise the loser's deadline would move on, and the winner might stop the groups that it has taken over.
func (sg *Guard) StaysLost(p *roster.Peer) bool {
	if sg.votes.Outvotes(p) || sg.votes.OutvotedBy(p) {
		return true
	}
	if !sg.cfg.PauseWithoutQuorum || !sg.votes.MustStop() {
		return false
	}
	return sg.Pause.Stage != arbiter.NotPaused && !sg.votes.Of(p).Known || sg.Overdue()
}
