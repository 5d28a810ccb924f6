package cluster

import (
	"slices"

	"example.org/classicha.git/heartbeatd/internal/arbiter"
	"example.org/classicha.git/heartbeatd/quorum"
)

// This file takes changed lines no_quorum and witness of haext.cf (haext 2.2). The others wait for a lost node by what it
// told them, and ask the same witness. So the old lines hold until all nodes hear each other; meanwhile this node tells what
// is true of both.

// QuorumTaken says that Config.NextQuorum holds from here on.
type QuorumTaken struct{}

func (QuorumTaken) action() {}

// SameLines: nothing in the lines has changed.
func (q Quorum) SameLines(o Quorum) bool {
	return q.Policy == o.Policy && q.Time == o.Time && q.Witness == o.Witness
}

// promise is what the others may rely on if this node is lost now: it stops everything, and in which time.
func (e *quorumEvidence) promise() Quorum {
	q := e.n.cfg.Quorum
	shortest := q.Time
	if next := e.n.cfg.NextQuorum; next != nil {
		q.Time, shortest = max(q.Time, next.Time), min(q.Time, next.Time)
		if next.Policy != quorum.Stop {
			q.Policy = quorum.Freeze
		}
	}
	q.Time += arbiter.WatchdogWait(e.n.cfg.FixedWatchdog, shortest) + e.n.shutdown.announcedExtension()
	return q
}

// leavesWitness: another one is to be asked. Two witnesses have two votes: nobody may ask for one before both nodes have
// the same again.
func (e *quorumEvidence) leavesWitness() bool {
	next, is := e.n.cfg.NextQuorum, e.n.cfg.Quorum.Witness
	return next != nil && is != "" && next.Witness != "" && next.Witness != is
}

// allHear: all nodes hear each other, and know what this run has promised.
func (e *quorumEvidence) allHear() bool {
	return !slices.ContainsFunc(e.n.others, func(p *peer) bool {
		if e.n.quorate() && !p.vote.mute {
			return !p.together() || p.vote.confirmed.IsZero()
		}
		return !p.stays() || !p.Proved()
	})
}

func (e *quorumEvidence) newQuorumTimers() {
	n := e.n
	next := n.cfg.NextQuorum
	if next == nil {
		return
	}
	if !n.mutated(takeLinesAtOnce) {
		if !n.commUp || n.shutdown.phase != running || n.witness.Writing() || !e.allHear() {
			if !n.linesWait && n.due(n.started.Add(n.cfg.Deadtime)) {
				n.linesWait = true
				n.log(Warn, "%s", linesWait)
			}
			return
		}
		if p := n.partner(); e.leavesWitness() && n.votes() && (n.witness.State().Level != quorum.Nobody || p.vote.mind.Level != quorum.Nobody) {
			return
		}
	}
	if !n.quorate() {
		n.shutdown.confirmed = n.now
	}
	n.witness.Use(next.Witness, next.Poll)
	n.cfg.Quorum, n.cfg.NextQuorum = *next, nil
	n.log(Info, "the changed no_quorum and witness settings of haext.cf are now in effect: no_quorum %s", next.Policy)
	n.do(QuorumTaken{})
	n.sendStatus()
}

const linesWait = "the changed no_quorum and witness settings of haext.cf take effect when all nodes are in contact; until then the old settings apply"
