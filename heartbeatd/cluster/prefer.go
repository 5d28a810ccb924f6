package cluster

import "slices"

// This file is the lines "prefer" of haext.cf: where a group goes that its home cannot have, with three nodes and more.
// All nodes have to judge alike, or two of them would wait for each other. So the order counts only while all living
// nodes have the same haext.cf; a node that must not have a group never takes it.

// allowed: p may have group i at all.
func (n *Node) allowed(p *peer, i int) bool {
	g := &n.cfg.Groups[i]
	return !g.Only || p.name == g.Home || slices.Contains(g.Prefer, p.name) || n.mutated(anywhere)
}

// agreed: no living node has another haext.cf, or knows none.
func (k *many) agreed() bool {
	return !slices.ContainsFunc(k.n.others, func(p *peer) bool {
		return p.alive() && (p.picture.differs(sameSettings) || p.picture.noSettings)
	})
}

// rank is the place of a node among the candidates of a group: its home, those that are preferred, then
// the nodes that follow the home in ha.cf, round the circle.
func (k *many) rank(p *peer, i int) int {
	g := &k.n.cfg.Groups[i]
	home := k.n.byName[g.Home]
	if home == nil {
		return p.index
	}
	place := (p.index - home.index + len(k.n.peers)) % len(k.n.peers)
	if place == 0 || len(g.Prefer) == 0 || !k.agreed() {
		return place
	}
	if at := slices.Index(g.Prefer, p.name); at >= 0 {
		return at + 1
	}
	return len(k.n.peers) + place
}
