package pergroup

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/model"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/internal/transport"
	"example.org/classicha.git/heartbeatd/internal/arbiter"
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

// FenceRank allows for a peer that runs classic, while "failover per-group" is turned on or off. As the second node in
// ha.cf, such a peer can wait for one delay although only it serves. The first node must then wait for two.
func (k *Policy) FenceRank(p *roster.Peer) arbiter.Rank {
	delays := k.failover.RankOfSides(p)
	if delays == 1 && k.roster.Self.Index < p.Index && k.pairMayRunClassic() {
		return 2
	}
	return delays
}

// IsFencer: the first living node of ours resets the dead one, the others wait for word.
func (k *Policy) IsFencer(p *roster.Peer) bool {
	if k.life.InMaintenance() || p.Unmanaged() {
		return false
	}
	if p.FencedByOther() || k.pair() != nil {
		return true
	}
	if k.state == policy.Init || k.state == policy.Starting {
		return false // the others may still say which run of it was the last
	}
	for _, q := range k.roster.Nodes {
		if q == p || q.Leaving() || q.InMaintenance() {
			continue
		}
		if q == k.roster.Self {
			return true
		}
		if q.Active() && q.Heartbeatd {
			return false
		}
	}
	return true
}

// FencedBy: another node reset p.
func (k *Policy) FencedBy(from *roster.Peer, m *message.Message) {
	p := k.roster.OtherNode(m.Get("node"))
	if from == k.roster.Self || p == nil || m.Get("result") != "OK" {
		return
	}
	gen, err := transport.HexField(m, model.FieldHeartbeatd+"_gen")
	if err != nil || gen != p.Generation() {
		return // it was for another run
	}
	if _, ok := m.Lookup(model.FieldHeartbeatd + "_gen"); !ok {
		return
	}
	if p.DeclaredDead() {
		if p.State().Unfenced() {
			p.Apply(member.ConfirmedDown)
			k.failover.PeerFenced(p)
		}
		return
	}
	p.Claims.Groups.FencedAt = k.clock.Now
}

// had notes that p has group i.
func (k *Policy) had(p *roster.Peer, i int) {
	g := &k.placed[i]
	g.last, g.lastGen, g.lastEnd = p, p.Generation(), time.Time{}
}

// involved: p had group i last, asked for it, was promised it, or may have got it from a node that fell silent together
// with it: behind a cut the two go on, until one after the other is reset.
func (k *Policy) involved(p *roster.Peer, i int) bool {
	g := &k.placed[i]
	if !g.lastEnd.IsZero() && p.LastStatus.Sub(g.lastEnd).Abs() < k.cfg.Deadtime && !k.cfg.Mutated(mutation.ForgetCompany) {
		return true
	}
	if k.hasOrClaims(p, i) || g.grantee == p || g.offered == p || g.last == p {
		return true
	}
	for _, q := range k.roster.Nodes {
		if o := q.Claims.Groups.Offers; o != nil && o[i] == p.Name {
			return true
		}
	}
	return false
}

// frozen: group i waits until a dead node is reset, whoever would start it.
func (k *Policy) frozen(i int) bool {
	for _, p := range k.roster.Others {
		if p.Unfenced() && k.involved(p, i) {
			return true
		}
	}
	return false
}

// blocked reports whether a dead node that has not been fenced keeps a claimant from group i. asked lists the nodes that
// have to grant the group, including the claimant.
func (k *Policy) blocked(i int, asked []*roster.Peer) bool {
	return slices.ContainsFunc(k.roster.Others, func(p *roster.Peer) bool { return k.blockedBy(p, i, asked) })
}

// blockedBy applies the rule at the top of this file to one node.
func (k *Policy) blockedBy(p *roster.Peer, i int, asked []*roster.Peer) bool {
	if !p.Unfenced() {
		return false
	}
	switch last := k.placed[i].last; {
	case k.involved(p, i):
		return true
	case last == nil:
	case slices.Contains(asked, last):
		if last.Generation() == k.placed[i].lastGen && (last == k.roster.Self || last.Alive()) {
			return false // The last owner takes part, and would know of a later one.
		}
	case !last.RunsNothing():
		return true // The last owner knows more, and is not asked.
	}
	return k.alone(asked) || !p.HasReported()
}

// asked is the nodes that a claim of ours would need now, this one included.
func (k *Policy) asked() []*roster.Peer {
	a := []*roster.Peer{k.roster.Self}
	for _, p := range k.roster.Others {
		if p.Stays() && p.Heartbeatd {
			a = append(a, p)
		}
	}
	return a
}

func (k *Policy) peersOf(s string) (ps []*roster.Peer) {
	for _, name := range strings.Fields(s) {
		if p := k.roster.ByName[name]; p != nil && !p.Ping {
			ps = append(ps, p)
		}
	}
	return ps
}

// fenceReport lists which dead nodes wait for a reset, and which were reset, with
// the run that this is about: a node that never heard them does not know it.
func (k *Policy) fenceReport() [2]string {
	var dead, reset []string
	for _, p := range k.roster.Others {
		switch {
		case !k.cfg.Fencing || !p.DeclaredDead() || p.ShutDown():
		case p.RunsNothing():
			reset = append(reset, p.Name+">"+model.Hex(p.Generation()))
		case p.HasGeneration():
			dead = append(dead, p.Name+">"+model.Hex(p.Generation()))
		}
	}
	return [2]string{strings.Join(dead, " "), strings.Join(reset, " ")}
}

func (k *Policy) readFenceReport(m *message.Message) {
	if !k.cfg.Fencing {
		return
	}
	each := func(field string, f func(p *roster.Peer, gen uint64)) {
		for _, w := range strings.Fields(m.Get(field)) {
			name, run, _ := strings.Cut(w, ">")
			p := k.roster.OtherNode(name)
			gen, err := strconv.ParseUint(run, 16, 63)
			if err == nil && p != nil && p.Failed() {
				f(p, gen)
			}
		}
	}
	each("hbd_dead", func(p *roster.Peer, gen uint64) {
		if gen <= p.Generation() {
			return
		}
		// It had a run that we never heard. A reset that we know of was not for that one.
		p.SetGeneration(gen)
		p.DeclaredGen = gen
		p.FormerSeq, p.StatusSeq, p.ReportSeq, p.Report.Seq = 0, 0, 0, 0 // Otherwise its messages would be dropped as older ones.
		if p.RunsNothing() {
			p.Apply(member.OtherIncarnation)
			k.soon()
		}
	})
	each("hbd_reset", func(p *roster.Peer, gen uint64) {
		if gen >= p.Generation() && !p.RunsNothing() {
			p.Apply(member.ConfirmedDown)
			k.failover.PeerFenced(p)
		}
	})
}

// AwaitFence: the node that resets p may not know which run of it we heard last.
func (k *Policy) AwaitFence(p *roster.Peer) {
	if k.state == policy.Stable {
		k.report("")
	}
}
