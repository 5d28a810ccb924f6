package cluster

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/member"
	"example.org/classicha.git/heartbeatd/message"
)

// This file is what three nodes or more have to agree on about a dead one: who resets it,
// which of its runs that was for, and what it may run as long as nobody could.
//
// A dead node that was not reset may be alive behind a cut, with nodes that we do not hear,
// and they all follow the same rules. So a group may be started in spite of it if
//   - it is not the one that had it last, asked for it, or was promised it, and
//   - the nodes that are asked are more than half of all, and this one heard from it in this
//     run what it had (then its side is the smaller one, and starts nothing that it did not
//     have), or the node that had the group last is among those asked (then its side
//     lacks that node, and waits for it).

// recoverer: the first living node of ours resets the dead one, the others wait for word.
func (k *many) recoverer(p *peer) bool {
	if k.n.handsOff() || p.isLeft() {
		return false
	}
	if p.wasFenced() || k.pair() != nil {
		return true
	}
	if k.state == resInit || k.state == resStarting {
		return false // the others may still say which run of it was the last
	}
	for _, q := range k.n.peers {
		if q == p || q.leaving() || q.inMaintenance() {
			continue
		}
		if q == k.n.self {
			return true
		}
		if q.active() && q.ours {
			return false
		}
	}
	return true
}

// fencedBy: another node reset p.
func (k *many) fencedBy(from *peer, m *message.Message) {
	p := k.n.otherNode(m.Get("node"))
	if from == k.n.self || p == nil || m.Get("result") != "OK" {
		return
	}
	gen, err := hexField(m, extension+"_gen")
	if err != nil || gen != p.Generation() {
		return // it was for another run
	}
	if _, ok := m.Lookup(extension + "_gen"); !ok {
		return
	}
	if p.declaredDead() {
		if p.State().Unfenced() {
			p.Apply(member.ConfirmedDown)
			k.n.inherit(p)
		}
		return
	}
	p.res.many.fencedAt = k.n.now
}

// had notes that p has group i.
func (k *many) had(p *peer, i int) {
	g := &k.groups[i]
	g.last, g.lastGen, g.lastEnd = p, p.Generation(), time.Time{}
}

// unreset: p is dead, and may run something all the same.
func (p *peer) unreset() bool {
	return p.State().Unfenced() && !p.isLeft()
}

// involved: p had group i last, asked for it, was promised it, or may have got it from a node that fell silent together
// with it: behind a cut the two go on, until one after the other is reset.
func (k *many) involved(p *peer, i int) bool {
	g := &k.groups[i]
	if !g.lastEnd.IsZero() && p.lastStatus.Sub(g.lastEnd).Abs() < k.n.cfg.Deadtime && !k.n.mutated(forgetCompany) {
		return true
	}
	if k.hasOrClaims(p, i) || g.grantee == p || g.offered == p || g.last == p {
		return true
	}
	for _, q := range k.n.peers {
		if o := q.res.many.offers; o != nil && o[i] == p.name {
			return true
		}
	}
	return false
}

// frozen: group i waits until a dead node is reset, whoever would start it.
func (k *many) frozen(i int) bool {
	for _, p := range k.n.others {
		if p.unreset() && k.involved(p, i) {
			return true
		}
	}
	return false
}

// blocked reports whether a dead node that has not been fenced keeps a claimant from group i. asked lists the nodes that
// have to grant the group, including the claimant.
func (k *many) blocked(i int, asked []*peer) bool {
	return slices.ContainsFunc(k.n.others, func(p *peer) bool { return k.blockedBy(p, i, asked) })
}

// blockedBy applies the rule at the top of this file to one node.
func (k *many) blockedBy(p *peer, i int, asked []*peer) bool {
	if !p.unreset() {
		return false
	}
	switch last := k.groups[i].last; {
	case k.involved(p, i):
		return true
	case last == nil:
	case slices.Contains(asked, last):
		if last.Generation() == k.groups[i].lastGen && (last == k.n.self || last.alive()) {
			return false // The last owner takes part, and would know of a later one.
		}
	case !last.runsNothing():
		return true // The last owner knows more, and is not asked.
	}
	return k.alone(asked) || !p.hasReported()
}

// asked is the nodes that a claim of ours would need now, this one included.
func (k *many) asked() []*peer {
	a := []*peer{k.n.self}
	for _, p := range k.n.others {
		if p.stays() && p.ours {
			a = append(a, p)
		}
	}
	return a
}

func names(ps []*peer) string {
	var s []string
	for _, p := range ps {
		s = append(s, p.name)
	}
	return strings.Join(s, " ")
}

func (k *many) peersOf(s string) (ps []*peer) {
	for _, name := range strings.Fields(s) {
		if p := k.n.byName[name]; p != nil && !p.ping {
			ps = append(ps, p)
		}
	}
	return ps
}

// fenceReport lists which dead nodes wait for a reset, and which were reset, with
// the run that this is about: a node that never heard them does not know it.
func (k *many) fenceReport() [2]string {
	var dead, reset []string
	for _, p := range k.n.others {
		switch {
		case !k.n.cfg.Fencing || !p.declaredDead() || p.shutDown():
		case p.runsNothing():
			reset = append(reset, p.name+">"+hex(p.Generation()))
		case p.HasGeneration():
			dead = append(dead, p.name+">"+hex(p.Generation()))
		}
	}
	return [2]string{strings.Join(dead, " "), strings.Join(reset, " ")}
}

func (k *many) hearResets(m *message.Message) {
	if !k.n.cfg.Fencing {
		return
	}
	each := func(field string, f func(p *peer, gen uint64)) {
		for _, w := range strings.Fields(m.Get(field)) {
			name, run, _ := strings.Cut(w, ">")
			p := k.n.otherNode(name)
			gen, err := strconv.ParseUint(run, 16, 63)
			if err == nil && p != nil && p.failed() {
				f(p, gen)
			}
		}
	}
	each("hbd_dead", func(p *peer, gen uint64) {
		if gen <= p.Generation() {
			return
		}
		// It had a run that we never heard. A reset that we know of was not for that one.
		p.SetGeneration(gen)
		p.declaredGen = gen
		p.formerSeq, p.statusSeq, p.reportSeq, p.picture.seq = 0, 0, 0, 0 // Otherwise its messages would be dropped as older ones.
		if p.runsNothing() {
			p.Apply(member.OtherIncarnation)
			k.soon()
		}
	})
	each("hbd_reset", func(p *peer, gen uint64) {
		if gen >= p.Generation() && !p.runsNothing() {
			p.Apply(member.ConfirmedDown)
			k.n.inherit(p)
		}
	})
}

// waitReset: the node that resets p may not know which run of it we heard last.
func (k *many) waitReset(p *peer) {
	if k.state == resStable {
		k.report("")
	}
}
