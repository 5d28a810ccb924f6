package cluster

import (
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/internal/arbiter"
	"example.org/classicha.git/heartbeatd/message"
	"example.org/classicha.git/heartbeatd/quorum"
)

// This file handles a node that still runs groups after its peer has won the vote and started them (arbiter.Overlap).
// Neither node confirms the other's heartbeats then. So a loser with an older release reaches its deadline, and a winner
// with an older release sees no second owner to which it could give way.

// overlap is what this node remembers for that about one incarnation of its peer.
type overlap struct {
	forced       bool // This is arbiter.Overlap.Forced.
	keptWhenLost bool // The peer was in maintenance mode when it was declared dead.
	// startedAfter is the peer's last message before a group started here. An earlier message may list a group that the
	// peer has handed over since.
	startedAfter uint64
	report       *message.Message // This resource report waits for the peer's next status.
}

// overlapEvidence returns the evidence in case that p runs a group of this node.
func (e *quorumEvidence) overlapEvidence(p *peer) arbiter.Overlap {
	n := e.n
	enforced := n.partner() == p && n.cfg.Quorum.Policy == quorum.Stop && n.votes() && p.vote.known && !n.mutated(trustTheClock)
	// Maintenance mode exempts a node only if its peer has learned of it before they lost contact.
	own, peers := n.handsOff() && (n.witness.State().Takes() || !n.shutdown.mustStop()), p.inMaintenance() && (!p.declaredDead() || p.vote.overlap.keptWhenLost)
	return arbiter.Overlap{
		State: n.witness.State(), Peer: p.vote.mind, Forced: p.vote.overlap.forced,
		Exempt: !enforced || own || peers,
	}
}

// outvotedBy reports whether p has won the vote, and is starting or running a group that still runs here.
func (e *quorumEvidence) outvotedBy(p *peer) bool {
	return e.overlapEvidence(p).Decide() == arbiter.Outvoted && e.listensTo(p) && e.overlaps(p, p.picture.runs, p.picture.seq)
}

// outvotes reports whether p has lost the vote, and may still run a group that this node has taken over.
func (e *quorumEvidence) outvotes(p *peer) bool {
	switch {
	case e.overlapEvidence(p).Decide() != arbiter.Outvotes:
		return false
	case !p.declaredDead():
		return e.overlaps(p, p.picture.runs, p.picture.seq)
	case p.picture.runs == "": // Its haresources differs, so any of its groups may have a resource of ours.
		return p.picture.runsAny && p.runsNothing() && e.n.runsSomething()
	}
	for g := range e.n.here {
		if e.n.runsHere(g) && e.n.stateThere(p, g).runs() {
			return true
		}
	}
	return false
}

// needsVote reports whether this node must stay alone, because p may run one of its groups. After both nodes have returned
// to the state both, nothing would show which of them had won.
func (e *quorumEvidence) needsVote(p *peer) bool {
	if e.overlapEvidence(p).Decide() != arbiter.Outvotes {
		return false
	}
	var failed []int // The claim on a class outlasts a failed start.
	if c, ok := e.n.policy.(*classic); ok {
		failed = slices.DeleteFunc(slices.Clone(c.groups(c.held)), func(g int) bool { return e.n.here[g].state != GroupFailed })
	}
	if !e.n.runsSomething() && len(failed) == 0 {
		return false
	}
	contested := slices.ContainsFunc(failed, func(g int) bool { return e.n.stateThere(p, g).runs() })
	sendsNone := p.picture.seq == 0 && e.n.due(p.picture.due)
	return contested || e.outvotes(p) || p.picture.seq <= p.vote.overlap.startedAfter && !sendsNone
}

// overlaps reports whether message seq of p, whose fieldRuns is runs, shows p starting or running a group that runs here.
func (e *quorumEvidence) overlaps(p *peer, runs string, seq uint64) bool {
	if len(runs) != len(e.n.here) || seq <= p.vote.overlap.startedAfter {
		return false
	}
	for g := range len(runs) {
		if (runs[g] == groupLetters[GroupStarting] || runs[g] == groupLetters[GroupRunning]) && e.n.runsHere(g) {
			return true
		}
	}
	return false
}

// anyRuns reports whether a fieldRuns has a group that is neither stopped nor failed.
func anyRuns(runs string) bool {
	return strings.Trim(runs, string([]byte{groupLetters[GroupStopped], groupLetters[GroupFailed]})) != ""
}

// notifyOutvoted sends a status with the states of the groups, which most statuses lack.
func (e *quorumEvidence) notifyOutvoted(p *peer) {
	n := e.n
	n.complain("outvoted peer runs groups", "outvoted "+p.name, Crit,
		"%s has lost the vote but still runs groups, probably after a pause of that machine: %s keeps them, and %[1]s must reset itself", p.name, n.cfg.Node)
	n.picture.at = time.Time{}
	n.sendStatusDT(n.shutdown.announcedDeadtime())
}

// deferReport holds m back if it is a resource report that shows an overlap, and reports whether it has done so. Only a
// status says whether p has won the vote, and an answer to the report would make a winner with an older release give way.
func (e *quorumEvidence) deferReport(p *peer, t string, m *message.Message) bool {
	if t != "resource" {
		return false
	}
	ifWon := e.overlapEvidence(p)
	ifWon.Peer = ifWon.Peer.Won()
	if ifWon.Decide() != arbiter.Outvoted || !e.overlaps(p, m.Get(fieldRuns), seqOf(m)) {
		return false
	}
	e.n.hearPicture(p, m)
	if o := &p.vote.overlap; o.report == nil || seqOf(m) > seqOf(o.report) {
		o.report = m
	}
	return true
}

// updateOverlap follows each status of p.
func (e *quorumEvidence) updateOverlap(p *peer) {
	n, o := e.n, &p.vote.overlap
	if n.partner() != p {
		return
	}
	if n.witness.Agreed() {
		o.forced = false
	} else if p.vote.known && arbiter.BothContinued(n.witness.State(), p.vote.mind) {
		o.forced = true
	}
	if m := o.report; m != nil && p.statusSeq > seqOf(m) {
		o.report = nil
		if !e.outvotedBy(p) && !p.declaredDead() {
			n.dispatch(p, m)
		}
	}
}
