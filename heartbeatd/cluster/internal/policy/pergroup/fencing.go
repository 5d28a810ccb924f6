package pergroup

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/transport"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file lets three or more nodes agree on a dead node: which node fences it, which incarnation was fenced, and what it may
// run until then.

// FenceRank allows for a peer that runs classic, while "failover per-group" is turned on or off. As the second node in
// ha.cf, such a peer can wait for one delay although only it serves. The first node must then wait for two.
func (k *Policy) FenceRank(p *roster.Peer) arbiter.Rank {
	delays := k.failover.RankOfSides(p)
	if delays == 1 && k.roster.Self.Index < p.Index && k.pairMayRunClassic() {
		return 2
	}
	return delays
}

// IsFencer reports whether this node fences p. The first live heartbeatd node does, and the others wait for its report.
func (k *Policy) IsFencer(p *roster.Peer) bool {
	if k.life.InMaintenance() || p.Unmanaged() {
		return false
	}
	if p.FencedByOther() || k.pair() != nil {
		return true
	}
	if k.state == policy.Init || k.state == policy.Starting {
		return false // The peers may still report a later incarnation of p.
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

// FencedBy handles a peer's message that it has fenced a node.
func (k *Policy) FencedBy(from *roster.Peer, m *message.Message) {
	p := k.roster.OtherNode(m.Get("node"))
	if from == k.roster.Self || p == nil || m.Get("result") != "OK" {
		return
	}
	gen, err := transport.HexField(m, model.FieldHeartbeatd+"_gen")
	if err != nil || gen != p.Generation() {
		return // Another incarnation was fenced.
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
	p.Claims.NoteFencedByOther(k.clock.Now)
}

// noteOwner notes that p has group i.
func (k *Policy) noteOwner(p *roster.Peer, i int) {
	g := &k.placed[i]
	g.last, g.lastGen, g.lastEnd = p, p.Generation(), time.Time{}
}

// involved reports whether p had group i last, claimed it, was promised it, or may have got it from a node that was lost at the
// same time. In a partition those two nodes go on together until each is fenced.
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

// awaitsFencing reports whether no node may start group i until a dead node has been fenced.
func (k *Policy) awaitsFencing(i int) bool {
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

// blockedBy reports whether p is dead and unfenced, and keeps a claimant from group i. p may be alive in another partition,
// whose nodes follow the same rules. So the group may start only if p is not involved with it, and either
//   - the last owner is among the asked nodes, so that the partition of p waits for that owner, or
//   - the asked nodes are a majority, and p has reported to this incarnation. A minority starts nothing that it did not have.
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
	return k.lacksMajority(asked) || !p.HasReported()
}

// grantors returns the nodes that would have to grant a claim of this node now, beginning with this node.
func (k *Policy) grantors() []*roster.Peer {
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

// fenceReport lists the dead nodes that await fencing, and those that have been fenced. Each comes with its generation, which a
// node that never had contact with it does not know.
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
		// This node has missed an incarnation of p. Any fencing that it knows of was for an earlier one.
		p.MissedIncarnation(gen)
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

// AwaitFence sends a report, because the node that fences p may not know the latest generation of p.
func (k *Policy) AwaitFence(p *roster.Peer) {
	if k.state == policy.Stable {
		k.report("")
	}
}
