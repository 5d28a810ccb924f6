package failover

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/carrier"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
)

// Suppresses reports whether a standby drops the packets of a flapping peer that it has declared dead, until it has
// taken over or cannot. The peer would otherwise return, start its groups again, and be lost again. Dropping is
// safe, because a network may do the same. A fence device needs none of this: it ends the peer's incarnation in time.
func (f *Controller) Suppresses(p *roster.Peer) bool {
	return f.waitsToReplace(p) || p.Failed() && f.storage.Isolates() // A late claim of the peer would bar the promotion.
}

// IsolateMirrors keeps DRBD away from such a peer too, once that has lost the vote.
func (f *Controller) IsolateMirrors() {
	f.storage.Isolate(f.witness.State().Takes() && f.waitsToReplace(f.roster.Other()))
}

func (f *Controller) waitsToReplace(p *roster.Peer) bool {
	if !p.Failed() || p != f.roster.Partner() || f.cfg.Fencing || !f.votes.Enforced() || f.life.InMaintenance() || f.life.Stopping() {
		return false
	}
	lostSoonAfter := func(at time.Time) bool { return p.LastStatus.Before(at.Add(carrier.FlapMemory)) }
	flaps := f.carriers.PeerUnsteady(p.Index) || lostSoonAfter(p.ActiveAt)
	if !flaps || f.carriers.Unsteady() || !f.clientnet.ReachesAll() || !f.succeeds(p) {
		return false
	}
	state := f.witness.State()
	if state.Takes() {
		return f.clock.Now.Before(f.votes.StoppedBy(p))
	}
	// A peer that has not lost the vote yet may still keep its groups running, unless the last loss has led to a vote too.
	return state.MayAsk() && f.roster.Recent(f.votes.Of(p).DeadAt) && lostSoonAfter(f.witness.ChangedAt())
}

// succeeds reports whether this node runs nothing, and could start what p has run.
func (f *Controller) succeeds(p *roster.Peer) bool {
	ran := false
	for g := range f.groups.Here {
		if f.roster.ReportedState(p, g).Runs() {
			if !f.roster.Allowed(f.roster.Self, g) || f.storage.CopyObstacle(g) != "" {
				return false
			}
			ran = true
		}
	}
	return ran && !f.groups.RunsSomething()
}
