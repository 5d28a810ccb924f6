package failover

import (
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/fencing"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file collects the evidence by which package arbiter keeps two nodes from fencing each other at the same moment.

// Measured records how long the fence device needs to cut the power of a node.
func (f *Controller) Measured(node string, took time.Duration) {
	if p := f.roster.OtherNode(node); p != nil {
		p.Fencing.Measured(took)
	}
}

// timings returns the part of the evidence from which the delay and the lease follow.
func (f *Controller) timings() arbiter.Fence {
	cfg := f.cfg
	e := arbiter.Fence{Delay: cfg.FenceDelay, Probes: cfg.FenceInSteps, Keepalive: cfg.Keepalive, Deadtime: cfg.Deadtime}
	for _, p := range f.roster.Others {
		e.DeviceTime = max(e.DeviceTime, p.Fencing.DeviceTime())
	}
	return e
}

func (f *Controller) FenceEvidence(p *roster.Peer) arbiter.Fence {
	t, e := &p.Fencing, f.timings()
	e.Loss, e.Mode, e.Futile = f.votes.Loss(p), f.life.Mode(), arbiter.Reason(f.storage.CannotServe())
	e.Dead, e.Returning = p.Status == model.StatusDead, f.sparesReturning(p)
	e.Unclean, e.MayExplain = p.Unclean.Classes != model.HoldNone, !p.Unclean.Until.IsZero()
	e.Exempt = f.Awaits(p) || f.life.Withdrawn != ""
	e.Suspended, e.Connected = slices.ContainsFunc(f.storage.Mirrors, model.MirrorView.AwaitsFencing), f.storage.PeerConnected()
	e.Replaceable = f.groups.RunsSomething() && f.storage.Copies != nil && f.storage.Copies.PeerHasDisks()
	e.PeerServes, e.Status = f.reports.Serves(p), t.Status(p.HeardAt)
	e.Rank, e.CutOff, e.PeerGivesWay = f.policy.FenceRank(p), t.CutOff || f.storage.LacksData(), p.GivesWay
	e.PeerWouldFence = p.FencesAfterDelay() && !t.Booting() &&
		!slices.ContainsFunc(p.Report.Troubles, func(t problem.Trouble) bool { return strings.HasPrefix(t.Kind, "fence_") })
	e.Unreachable = t.CutOff && f.storage.LeaseResumesWrites() && !f.clientnet.LostAt(f.clientnet.RecentPing()).IsZero()
	if !p.HeardAt.IsZero() && p.HeardAt.Before(f.clock.Started.Add(model.StartupTime+f.cfg.Keepalive)) {
		e.PeerLag = max(f.cfg.Deadtime+model.StartupMargin-max(p.Deadtime, f.cfg.Deadtime), 0)
	}
	if op := p.Fence(); op != nil {
		e.Requested, e.Reached = op.Since, op.Reached
	}
	if !p.HeardAt.IsZero() {
		e.SilentAt = p.HeardAt.Add(f.roster.LinkTimeout(p))
		// A peer that has missed all statuses since a concession declares this node dead after deadtime.
		e.Conceded, e.PeerConceded = t.ConcededAt.After(p.HeardAt.Add(-f.cfg.Deadtime)), t.Peer.Concedes
	}
	return e
}

// decide returns the next step of the pending operation.
func (f *Controller) decide(p *roster.Peer) arbiter.Decision[arbiter.FenceVerdict] {
	e := f.FenceEvidence(p)
	if f.cfg.Mutated(mutation.FenceAtOnce) {
		e.Delay = 0
	}
	d := e.Decide()
	if f.cfg.Mutated(mutation.JudgeOnce) && d.Verdict == arbiter.FenceLater {
		d.Until = model.Later(d.Until, e.Turn())
	}
	return d
}

// reportRace adds fencing.Field to a status.
func (f *Controller) reportRace(m *message.Message) {
	var r fencing.Report
	for _, p := range f.roster.Others {
		r.Took = max(r.Took, p.Fencing.Took)
		if f.concedes(p) {
			r.Concedes = true
			p.Fencing.Concede(f.clock.Now)
		}
	}
	if r != (fencing.Report{}) {
		m.Set(fencing.Field, r.String())
	}
}

// concedes reports whether this active node is losing both p and its clients. If it can still send, p will notice the
// fault late, and makes up for that by fencing without a delay. The last status before this node mutes itself concedes too.
func (f *Controller) concedes(p *roster.Peer) bool {
	late := (p.Alive() || p.Fencing.ConcededAt.After(p.HeardAt)) && f.clock.Due(arbiter.ProbeTime(p.HeardAt, f.cfg.Keepalive, f.cfg.Deadtime))
	return late && f.storage.Copies != nil && f.cfg.FenceDelay > 0 && f.groups.RunsSomething() && f.clientnet.LostWith(p, f.votes.Of(p).Confirmed)
}

// receiveRace reads fencing.Field. The lease changes only here, so a measurement cannot end it during a failover.
func (f *Controller) receiveRace(p *roster.Peer, m *message.Message) {
	p.Fencing.Receive(m.Get(fencing.Field))
	e := f.timings()
	if f.storage.Copies != nil {
		f.storage.Copies.ExtendLease(f.clock.Now, e.LeastLease())
	}
	if delay := e.RaceDelay(); delay > e.Delay && delay != f.loggedDelay {
		f.loggedDelay = delay
		f.log.Infof("a fence device needs %s to cut the power, so the delay against fence races is %s instead of stonith_delay", e.DeviceTime, delay)
	}
}

// sparesReturning reports whether the dead node p has just begun a new incarnation, which must not be fenced for the old one.
func (f *Controller) sparesReturning(p *roster.Peer) bool {
	return f.votes.Returning(p) && !f.cfg.Mutated(mutation.FenceReturningPeer)
}

// defend fences a silent node that holds nothing, if it would fence this one otherwise.
func (f *Controller) defend(p *roster.Peer) {
	if p.FencePending() || !f.FenceEvidence(p).Defends(p.FencesAfterDelay()) {
		return
	}
	f.log.Infof("fencing node %s although it holds no groups: it may still be alive and would then fence this node", p.Name)
	f.Fence(p)
	if s := p.Fence(); s != nil {
		s.OnlyDefends()
	}
}

// RankOfSides ranks this node in a fencing race, for policies that place single groups. Nodes that fell silent together with p
// are on its side of the partition, and nodes heard since are on this side. If this side has just stopped serving, the other side
// may not know, and wait one delay as the second of two active sides; so the first side waits two. Groups that started too late
// for a heartbeat to have reported them do not count. All lost nodes share one time of partition, or one of them would be fenced
// at once while the delay for another still runs.
func (f *Controller) RankOfSides(p *roster.Peer) arbiter.Rank {
	beyond := func(q *roster.Peer) bool {
		return q != f.roster.Self && (q == p || q.LastStatus.Sub(p.LastStatus).Abs() < f.cfg.Deadtime/2)
	}
	// Once begun, fencing of the other side continues even if groups stop here, because a survivor would fence back.
	begun := func(q *roster.Peer) bool { return q != p && beyond(q) && q.Fencing.BegunAt.After(q.LastStatus) }
	told := p.LastStatus // Both sides know what was reported one keepalive before the partition.
	for _, q := range f.roster.Nodes {
		if beyond(q) {
			told = model.Later(told, q.LastStatus)
		}
	}
	told = told.Add(-f.cfg.Keepalive)
	var serves [2]bool
	second, led, stopped, known := 0, false, false, false
	for _, q := range f.roster.Nodes {
		side := 0
		switch {
		case q == f.roster.Self:
		case beyond(q):
			side = 1
		case q.LastStatus.Before(p.LastStatus) || q.ShutDown():
			continue // It was gone before the partition.
		}
		if !led {
			led, second = true, side
		}
		serves[side] = serves[side] || f.reports.Serves(q)
		if side == 0 {
			stopped = stopped || q.StoppedAt.After(told)
			known = known || q.Serves && f.reports.Serves(q) && q.BeganAt.Before(told)
		}
	}
	// A node of this side that has booted since the partition may have been fenced by the other side, which then continues.
	booted := func(q *roster.Peer) bool { return q != p && q.RestartedAt.After(p.LastStatus.Add(f.cfg.Deadtime)) }
	if f.cfg.Mutated(mutation.JudgeOnce) {
		known, stopped = true, false
	}
	heard := !p.LastStatus.IsZero()
	return arbiter.Sides{
		Second: second == 1, Serves: serves[0] && known, PeerServes: serves[1], Changed: stopped || serves[0] && !known,
		Begun: heard && slices.ContainsFunc(f.roster.Nodes, begun), Rebooted: heard && slices.ContainsFunc(f.roster.Others, booted),
	}.Rank()
}
