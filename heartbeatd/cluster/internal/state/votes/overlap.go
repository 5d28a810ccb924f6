package votes

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/reports"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file handles a node that still runs groups after its peer has won the vote and started them (arbiter.Overlap).
// Neither node confirms the other's heartbeats then. So a loser with an older release reaches its deadline, and a winner
// with an older release sees no second owner to which it could give way.

// OverlapEvidence returns the evidence in case that p runs a group of this node.
func (vt *Tally) OverlapEvidence(p *roster.Peer) arbiter.Overlap {
	enforced := vt.roster.Partner() == p && vt.cfg.Quorum.Policy == quorum.Stop && vt.Enforced() && vt.Of(p).Known && !vt.cfg.Mutated(mutation.TrustTheClock)
	// Maintenance mode exempts a node only if its peer has learned of it before they lost contact.
	own, peers := vt.life.InMaintenance() && (vt.witness.State().Takes() || !vt.MustStop()), p.InMaintenance() && (!p.DeclaredDead() || vt.Of(p).Overlap.keptWhenLost)
	return arbiter.Overlap{
		State: vt.witness.State(), Peer: vt.Of(p).State, Forced: vt.Of(p).Overlap.forced,
		Exempt: !enforced || own || peers,
	}
}

// OutvotedBy reports whether p has won the vote, and is starting or running a group that still runs here.
func (vt *Tally) OutvotedBy(p *roster.Peer) bool {
	return vt.OverlapEvidence(p).Decide() == arbiter.Outvoted && vt.receivesFrom(p) && vt.overlaps(p, p.Report.Runs, p.Report.Seq)
}

// Outvotes reports whether p has lost the vote, and may still run a group that this node has taken over.
func (vt *Tally) Outvotes(p *roster.Peer) bool {
	switch {
	case vt.OverlapEvidence(p).Decide() != arbiter.Outvotes:
		return false
	case !p.DeclaredDead():
		return vt.overlaps(p, p.Report.Runs, p.Report.Seq)
	case p.Report.Runs == "": // Its haresources differs, so any of its groups may have a resource that runs here.
		return p.Report.RunsAny && p.RunsNothing() && vt.groups.RunsSomething()
	}
	for g := range vt.groups.Here {
		if vt.groups.RunsHere(g) && vt.roster.ReportedState(p, g).Runs() {
			return true
		}
	}
	return false
}

// NeedsVote reports whether this node must stay alone, because p may run one of its groups. After both nodes have returned
// to quorum.Both, nothing would show which of them had won.
func (vt *Tally) NeedsVote(p *roster.Peer) bool {
	if vt.OverlapEvidence(p).Decide() != arbiter.Outvotes {
		return false
	}
	failed := vt.policy.FailedClaims()
	if !vt.groups.RunsSomething() && len(failed) == 0 {
		return false
	}
	contested := false
	for g := range vt.groups.Here { // A stop counts too, because it can hang, and only an outvoted node is then reset in time.
		contested = contested || (vt.groups.RunsHere(g) || slices.Contains(failed, g)) && vt.roster.ReportedState(p, g).Runs()
	}
	sendsNone := p.Report.Seq == 0 && vt.clock.Due(p.Report.Due)
	return contested || vt.Outvotes(p) || p.Report.Seq <= vt.Of(p).Overlap.StartedAfter && !sendsNone
}

// overlaps reports whether message seq of p, whose reports.FieldRuns is runs, shows p starting or running a group that runs here.
func (vt *Tally) overlaps(p *roster.Peer, runs string, seq uint64) bool {
	if len(runs) != len(vt.groups.Here) || seq <= vt.Of(p).Overlap.StartedAfter {
		return false
	}
	for g := range len(runs) {
		if (runs[g] == model.GroupLetters[model.GroupStarting] || runs[g] == model.GroupLetters[model.GroupRunning]) && vt.groups.RunsHere(g) {
			return true
		}
	}
	return false
}

// notifyOutvoted sends a status with the states of the groups, which most statuses lack.
func (vt *Tally) notifyOutvoted(p *roster.Peer) {
	vt.log.Rarely("outvoted peer runs groups", "outvoted "+p.Name, model.Crit,
		"%s has lost the vote but still runs groups, probably after a pause of that machine: %s keeps them, and %[1]s must reset itself", p.Name, vt.cfg.Node)
	vt.reports.RepeatSoon()
	vt.out.SendStatusWith(vt.roster.AnnouncedDeadtime())
}

// outdatesReport reports whether this node has won the vote, and a later status shows that p has stopped a group that its
// resource report m still lists and that runs here. Such a report was retransmitted, and this node would give way to it.
func (vt *Tally) outdatesReport(p *roster.Peer, m *message.Message) bool {
	runs := m.Get(reports.FieldRuns)
	if vt.OverlapEvidence(p).Decide() != arbiter.Outvotes || model.SeqOf(m) >= p.Report.Seq || len(runs) != len(vt.groups.Here) {
		return false
	}
	for g := range len(runs) {
		if runs[g] != model.GroupLetters[model.GroupStopped] && vt.groups.RunsHere(g) && !vt.roster.ReportedState(p, g).Runs() {
			return true
		}
	}
	return false
}

// DeferReport holds m back if it is a resource report that shows an overlap, and reports whether it has done so. Only a
// status says whether p has won the vote, and an answer to the report would make a winner with an older release give way.
func (vt *Tally) DeferReport(p *roster.Peer, t string, m *message.Message) bool {
	if t != "resource" {
		return false
	}
	if vt.outdatesReport(p, m) {
		return true // It is never due. A newer one follows, or is requested.
	}
	ifWon := vt.OverlapEvidence(p)
	ifWon.Peer = ifWon.Peer.Won()
	if ifWon.Decide() != arbiter.Outvoted || !vt.overlaps(p, m.Get(reports.FieldRuns), model.SeqOf(m)) {
		return false
	}
	if o := &vt.Of(p).Overlap; o.report == nil || model.SeqOf(m) > model.SeqOf(o.report) {
		o.report = m
	}
	return true
}

// UpdateOverlap follows each status of p. It returns a deferred report that is to be handled now, or nil.
func (vt *Tally) UpdateOverlap(p *roster.Peer) (due *message.Message) {
	o := &vt.Of(p).Overlap
	if vt.roster.Partner() != p {
		return nil
	}
	if vt.witness.Agreed() {
		o.forced = false
	} else if vt.Of(p).Known && arbiter.BothContinued(vt.witness.State(), vt.Of(p).State) {
		o.forced = true
	}
	if m := o.report; m != nil && p.StatusSeq > model.SeqOf(m) {
		o.report = nil
		if !vt.OutvotedBy(p) && !p.DeclaredDead() {
			return m
		}
	}
	return nil
}
