// Package election decides with which evidence this node asks the witness for its vote, and by when.
//
// The node that serves, and has its data and its clients, asks first. A node that could serve nothing does not compete.
// Otherwise the only vote could go to the wrong node, and stop a working service. The protocol is in package witnessclient.
package election

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/clone"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/witnessclient"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/safety/selfstop"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/clientnet"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/groups"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/lifecycle"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/storage"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/votes"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// Voter takes part in the vote of the witness.
type Voter struct {
	cfg       *settings.Config
	clock     *model.Clock
	life      *lifecycle.State
	roster    *roster.Roster
	groups    *groups.Table
	clientnet *clientnet.Network
	votes     *votes.Tally
	storage   *storage.State
	selfstop  *selfstop.Guard
	clones    *clone.Detector
	witness   *witnessclient.Client
}

type Deps struct {
	Conf      *settings.Config
	Clock     *model.Clock
	Life      *lifecycle.State
	Roster    *roster.Roster
	Groups    *groups.Table
	ClientNet *clientnet.Network
	Votes     *votes.Tally
	Storage   *storage.State
	SelfStop  *selfstop.Guard
	Clones    *clone.Detector
	Witness   *witnessclient.Client
}

// New returns the initial state.
func New(d Deps) *Voter {
	return &Voter{cfg: d.Conf, clock: d.Clock, life: d.Life, roster: d.Roster, groups: d.Groups, clientnet: d.ClientNet, votes: d.Votes,
		storage: d.Storage, selfstop: d.SelfStop, clones: d.Clones, witness: d.Witness}
}

// Timers advances the agreement with the peer, polls the witness, and persists the quorum state.
func (ev *Voter) Timers() {
	p, leaving := ev.roster.Partner(), ev.life.LeavingQuorum
	switch {
	case p == nil:
		return
	case ev.votes.Enforced():
		if ev.witness.Agreed() && !leaving {
			ev.votes.Of(p).Agreed()
		}
		ev.witness.Agree(leaving)
		ev.witness.ReportOutage()
		if !ev.clones.MayBeClone() {
			ev.witness.Poll()
		}
	case p.Alive():
		ev.witness.ContinueAlone()
	}
	ev.witness.Persist(leaving)
}

// LastCall returns arbiter.Candidate.LastCall.
func (ev *Voter) LastCall() time.Time {
	if p := ev.roster.Partner(); p == nil || ev.votes.Gone(p) || !ev.witness.State().MayAsk() || ev.life.InMaintenance() || !ev.votes.MustStop() {
		return time.Time{}
	}
	peer, deadAt := ev.roster.Other(), ev.votes.LastConfirmed().Add(ev.cfg.Deadtime)
	last := deadAt.Add(model.StartupMargin)
	switch {
	case ev.clientnet.LostWith(peer, ev.votes.Of(peer).Confirmed) || ev.storage.LacksData():
		return model.Later(model.Later(last, ev.peerTurnEnd()), arbiter.Yield(last, ev.cfg.Keepalive, ev.votes.StopBegin(), ev.pauses()))
	case ev.cfg.PauseWithoutQuorum && ev.storage.HasPrimary(): // A standby that has just started is declared dead late, and would otherwise ask first.
		return model.Earlier(last, deadAt.Add(ev.cfg.Keepalive))
	}
	return last
}

// peerTurnEnd returns arbiter.Candidate.PeerTurnEnd. A node that is cut off waits for it even if it must begin to stop its
// groups meanwhile, because no client would reach them if it won.
func (ev *Voter) peerTurnEnd() time.Time {
	v := ev.votes.Of(ev.roster.Other())
	if !v.JoinedWithin(model.StartupTime + 2*ev.cfg.Keepalive) {
		return time.Time{}
	}
	return v.LastContact.Add(ev.cfg.Deadtime + model.StartupMargin + 4*ev.cfg.Keepalive)
}

func (ev *Voter) pauses() bool {
	return ev.selfstop.Pause.Stage != arbiter.NotPaused || ev.selfstop.CanPause()
}

func (ev *Voter) Peer() witnessclient.Peer {
	p := ev.roster.Other()
	v := ev.votes.Of(p)
	return witnessclient.Peer{
		Name: p.Name, InContact: ev.votes.InContact(p), Confirms: ev.votes.Fresh(v.Confirmed) || ev.cfg.Mutated(mutation.JoinUnheard), Left: p.ShutDown(), DeadAt: v.DeadAt, Off: v.Off,
		LastStatus: p.LastStatus, LastContact: v.LastContact, State: v.State, Witness: v.Witness, ReachesWitness: v.ReachesWitness,
		Unaware:    ev.cfg.PauseWithoutQuorum && !v.Confirmed.After(ev.witness.ChangedAt()),
		MayOverlap: ev.votes.NeedsVote(p),
		Reset:      p.GivesWay && p.DeclaredDead() && ev.votes.HasStopped(p),
	}
}

func (ev *Voter) Candidate() arbiter.Candidate {
	c := arbiter.Candidate{
		Active: ev.groups.RunsSomething(), CutOff: ev.roster.Other().Fencing.CutOff || ev.storage.LacksData(), Futile: ev.storage.CannotServe() != "", Maintenance: ev.life.InMaintenance(),
		LastCall: ev.LastCall(), Blocked: ev.storage.ClaimUnanswered(), Pauses: ev.pauses(), PeerTurnEnd: ev.peerTurnEnd(),
	}
	if p := ev.roster.Other(); p.WasHeard() && !ev.votes.Of(p).Confirmed.After(ev.clock.Started.Add(model.StartupTime)) {
		c.PeerLag = max(ev.cfg.Deadtime+model.StartupMargin-max(p.Deadtime, ev.cfg.Deadtime), 0)
	}
	if p := ev.roster.Other(); p.Report.Runs != "" && (p.Failed() || ev.clock.Due(c.LastCall)) {
		for g := range ev.groups.Here {
			if ev.roster.ReportedState(p, g) == model.GroupRunning {
				c.Rivalry = arbiter.RivalUntilStop
			}
		}
		if c.Rivalry != arbiter.NoRival && c.Pauses {
			c.Rivalry = arbiter.RivalWhilePaused
		}
	}
	if c.Maintenance && len(ev.storage.Mirrors) > 0 { // The operator may have moved the services by hand.
		c.Active = ev.storage.HasPrimary()
	}
	if ev.votes.MustStop() {
		c.StopAt = ev.votes.StopBegin()
	}
	return c
}
