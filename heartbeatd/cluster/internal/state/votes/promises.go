package votes

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// HasStopped reports whether the lost node p must have stopped all its groups by now.
func (vt *Tally) HasStopped(p *roster.Peer) bool { return vt.clock.Due(vt.StoppedBy(p)) }

// StoppedBy returns when the lost node p is certain to have stopped its groups, or zero for never.
func (vt *Tally) StoppedBy(p *roster.Peer) time.Time {
	switch {
	case vt.Of(p).Off != arbiter.MayRun:
		return vt.clock.Started
	case vt.cfg.Quorum.Policy != quorum.Stop, vt.Of(p).keepsGroups:
		return time.Time{}
	case vt.cfg.Mutated(mutation.TakeAtOnce):
		return vt.Of(p).LastContact.Add(vt.cfg.Deadtime)
	}
	from := vt.Of(p).LastContact
	if from.Before(vt.clock.Started) {
		from = vt.clock.Started
	}
	return from.Add(quorum.Waits(max(vt.Of(p).stopTime, vt.StopTime())))
}

func (vt *Tally) promiseOf(p *roster.Peer) model.Promise {
	if vt.Of(p).Off != arbiter.MayRun {
		return model.Promise{}
	}
	return model.Promise{Keeps: vt.Of(p).keepsGroups, Within: vt.Of(p).stopTime}
}

// RecallPromise restores what p has promised to an earlier incarnation.
func (vt *Tally) RecallPromise(p *roster.Peer, promise model.Promise) {
	vt.remembered[p.Index] = promise
	vt.Of(p).keepsGroups, vt.Of(p).stopTime = promise.Keeps, promise.Within
}

// RememberPromises has the daemon persist the promises of the peers if one has changed.
func (vt *Tally) RememberPromises() {
	changed := false
	for _, p := range vt.roster.Others {
		changed = changed || vt.remembered[p.Index] != vt.promiseOf(p)
		vt.remembered[p.Index] = vt.promiseOf(p)
	}
	if !changed || vt.cfg.Mutated(mutation.ForgetPromises) {
		return
	}
	of := map[string]model.Promise{}
	for _, p := range vt.roster.Others {
		of[p.Name] = vt.remembered[p.Index]
	}
	vt.out.RememberPromises(of)
}
