package failover

import (
	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
)

// watchPower decides whether to query the power state of p, or to power it on.
func (f *Controller) watchPower(p *roster.Peer) {
	if !f.cfg.Fencing || len(f.roster.Nodes) != 2 || !f.cfg.FenceInSteps && !f.cfg.TrackCopies {
		return
	}
	p.Fencing.Observe(f.clock.Now, p.HeardAt, p.DeclaredDead() || f.waitsInVain(p))
	p.Fencing.WatchPower(f.powerEvidence(p))
}

// waitsInVain reports whether this node has started without p, and could not serve after initdead either.
func (f *Controller) waitsInVain(p *roster.Peer) bool {
	alone := !f.life.Joined && !p.WasHeard() && !f.roster.Recent(f.clock.Started) && !f.life.Stopping() && !f.life.InMaintenance()
	return alone && f.storage.CannotServe() != "" && f.storage.Copies.Observed()
}

func (f *Controller) powerEvidence(p *roster.Peer) arbiter.Power {
	e := arbiter.Power{Loss: f.votes.Loss(p), Mode: f.life.Mode(), Fencing: p.FencePending(), Deadtime: f.cfg.Deadtime}
	if f.waitsInVain(p) {
		e.Mode = arbiter.Managing
	} else if !p.DeclaredDead() {
		if f.cfg.FenceInSteps && f.cfg.FenceDelay > 0 && p.Alive() && f.roster.DeadtimeApplies(p) {
			e.ProbeAt = arbiter.ProbeTime(p.HeardAt, f.cfg.Keepalive, f.cfg.Deadtime)
		}
		return e
	}
	futile := f.storage.CannotServe() != ""
	e.OnPurpose = p.Leaving() || p.Unmanaged() || p.Fencing.DeclaredOff || p.UnheardSinceReload(member.Down)
	e.Connected, e.Fencing = f.storage.PeerConnected(), e.Fencing && e.MayFence() && !futile
	e.NeedsPeer = futile
	for g := range f.cfg.Groups {
		e.NeedsPeer = e.NeedsPeer || !f.groups.Disabled(g) && f.storage.CopyObstacle(g) != ""
	}
	return e
}
