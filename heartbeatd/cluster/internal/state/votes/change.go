package votes

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// PendingText is the warning while ApplyChange waits.
const PendingText = "the changed no_quorum and witness settings of haext.cf take effect when all nodes are in contact; until then the old settings apply"

// promise returns the policy and stop time on which the peers may rely if they lose this node now. While a change is pending, it
// holds for both the old and the new settings.
func (vt *Tally) promise() model.Quorum {
	q := vt.cfg.Quorum
	shortest := q.Time
	if next := vt.cfg.NextQuorum; next != nil {
		q.Time, shortest = max(q.Time, next.Time), min(q.Time, next.Time)
		if next.Policy != quorum.Stop {
			q.Policy = quorum.Freeze
		}
	}
	q.Time += arbiter.WatchdogWait(vt.cfg.FixedWatchdog, shortest) + vt.announcedExtension()
	return q
}

// LeavesWitness reports whether a pending change replaces the witness. Two witnesses would give two votes, so neither node may
// request a vote until both use the same witness again.
func (vt *Tally) LeavesWitness() bool {
	next, is := vt.cfg.NextQuorum, vt.cfg.Quorum.Witness
	return next != nil && is != "" && next.Witness != "" && next.Witness != is
}

// allHear reports whether every peer is in contact with this node, and has received the promise of this incarnation.
func (vt *Tally) allHear() bool {
	return !slices.ContainsFunc(vt.roster.Others, func(p *roster.Peer) bool {
		if vt.Configured() && !vt.Of(p).unsupported {
			return !vt.InContact(p) || vt.Of(p).Confirmed.IsZero()
		}
		return !p.Stays() || !p.Proved()
	})
}

// mayOverlap reports whether the vote may still have to decide which node keeps a group. With other lines, it would not.
func (vt *Tally) mayOverlap() bool {
	p := vt.roster.Partner()
	return p != nil && (vt.NeedsVote(p) || vt.OverlapEvidence(p).Decide() == arbiter.Outvoted && vt.groups.RunsSomething())
}

// ApplyChange applies changed no_quorum and witness lines (haext 2.2) once all nodes are in contact. Until then the old lines
// hold, because the peers rely on the announced stop time and must use the same witness.
func (vt *Tally) ApplyChange() {
	next := vt.cfg.NextQuorum
	if next == nil {
		return
	}
	if !vt.cfg.Mutated(mutation.TakeLinesAtOnce) {
		if !vt.life.Joined || vt.life.Stopping() || vt.witness.Writing() || !vt.allHear() || vt.mayOverlap() {
			if !vt.pendingLogged && vt.clock.Due(vt.clock.Started.Add(vt.cfg.Deadtime)) {
				vt.pendingLogged = true
				vt.log.Warnf("%s", PendingText)
			}
			return
		}
		if p := vt.roster.Partner(); vt.LeavesWitness() && vt.Enforced() && (vt.witness.State().Level != quorum.Nobody || vt.Of(p).State.Level != quorum.Nobody) {
			return
		}
	}
	if !vt.Configured() {
		vt.stopTimeFrom = vt.clock.Now
	}
	vt.witness.Use(next.Witness, next.Poll)
	vt.cfg.TakeNextQuorum()
	vt.log.Infof("the changed no_quorum and witness settings of haext.cf are now in effect: no_quorum %s", next.Policy)
	vt.out.QuorumTaken()
	vt.out.SendStatus()
}
