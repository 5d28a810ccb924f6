package cluster

import (
	"slices"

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
func (b *baton) promise() Quorum {
	q := b.n.cfg.Quorum
	if next := b.n.cfg.NextQuorum; next != nil {
		q.Time = max(q.Time, next.Time)
		if next.Policy != quorum.Stop {
			q.Policy = quorum.Freeze
		}
	}
	return q
}

// leavesWitness: another one is to be asked. Two witnesses have two batons: nobody may ask for one before both nodes have
// the same again.
func (b *baton) leavesWitness() bool {
	next, is := b.n.cfg.NextQuorum, b.n.cfg.Quorum.Witness
	return next != nil && is != "" && next.Witness != "" && next.Witness != is
}

// sharesWitness: p hears the witness of this node. An earlier release does not name it.
func (b *baton) sharesWitness(p *peer) bool {
	return p.vote.witness && (p.vote.names == "" || p.vote.names == b.n.cfg.Quorum.Witness)
}

// allHear: all nodes hear each other, and know what this run has promised.
func (b *baton) allHear() bool {
	return !slices.ContainsFunc(b.n.others, func(p *peer) bool {
		if b.n.quorate() && !p.vote.mute {
			return !p.together() || p.vote.confirmed.IsZero()
		}
		return !p.stays() || !p.Proved()
	})
}

func (b *baton) newQuorumTimers() {
	n := b.n
	next := n.cfg.NextQuorum
	if next == nil {
		return
	}
	if !n.mutated(takeLinesAtOnce) {
		if !n.commUp || n.shutdown.phase != running || b.disk.writing != nil && !b.disk.behindFor(n.now, diskSlow) || !b.allHear() {
			if !n.linesWait && n.due(n.started.Add(n.cfg.Deadtime)) {
				n.linesWait = true
				n.log(Warn, "%s", linesWait)
			}
			return
		}
		if p := n.partner(); b.leavesWitness() && n.votes() && (b.mind.Level != quorum.Nobody || p.vote.mind.Level != quorum.Nobody) {
			return
		}
	}
	if !n.quorate() {
		n.shutdown.confirmed = n.now
	}
	if next.Witness != n.cfg.Quorum.Witness {
		*b = baton{n: n, mind: b.mind, askID: b.askID, disk: b.disk, heard: n.now}
	}
	n.cfg.Quorum, n.cfg.NextQuorum = *next, nil
	n.log(Info, "the changed no_quorum and witness settings of haext.cf are now in effect: no_quorum %s", next.Policy)
	n.do(QuorumTaken{})
	n.sendStatus()
}

const linesWait = "the changed no_quorum and witness settings of haext.cf take effect when all nodes are in contact; until then the old settings apply"
