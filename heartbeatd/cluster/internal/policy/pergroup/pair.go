package pergroup

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// Adopt continues with the groups of the classic policy.
func (k *Policy) Adopt(list []policy.HeldGroup) {
	for _, h := range list {
		g := &k.placed[h.Group]
		g.held, g.took, g.pinned = true, h.Took, h.Pinned
		k.noteOwner(k.roster.Self, h.Group)
	}
}

// CanEnd reports whether this node can go back to whole classes. While both nodes have groups of one class, it waits for
// the operator to bring them together, unless the peer no longer places single groups.
func (k *Policy) CanEnd(p *roster.Peer) bool {
	for i, g := range k.placed {
		granted := g.grantee != nil && !k.has(p, i)
		arriving := g.claim != 0 || !g.held && k.reserved(i) == k.roster.Self
		if granted || arriving || g.offered != nil {
			return false
		}
	}
	if !p.Heartbeatd {
		return true
	}
	return p.HasReported() && (!p.Report.PlacesGroups || k.SplitClasses(p) == model.HoldNone)
}

// SplitClasses returns the classes of which both this node and p hold a group.
func (k *Policy) SplitClasses(p *roster.Peer) model.Class {
	return k.classes(func(i int) bool { return k.placed[i].held }) & k.classes(func(i int) bool { return k.has(p, i) })
}

// classes returns the classes of the chosen groups, as seen from this node.
func (k *Policy) classes(chosen func(i int) bool) (classes model.Class) {
	for i := range k.placed {
		if chosen(i) {
			classes |= k.roster.ClassAt(k.roster.Self, i)
		}
	}
	return classes
}

// pairClass is the summary in the reports of two nodes. It has each class of which this node has or claims a group,
// because a peer that still runs classic must leave those alone.
func (k *Policy) pairClass() model.Class {
	has := func(i int) bool { return k.placed[i].held || k.placed[i].claim != 0 }
	if len(k.placed) > 0 && k.classes(func(i int) bool { return !has(i) }) == model.HoldNone {
		return model.HoldAll // This includes a class without groups.
	}
	return k.classes(has)
}

// AsClasses returns each class of which this node has a group. The classic policy starts the rest of such a class
// once the peer has none of it, as it does after a daemon was killed.
func (k *Policy) AsClasses() (held, took, incomplete model.Class) {
	held = k.classes(func(i int) bool { return k.placed[i].held })
	took = k.classes(func(i int) bool { return k.placed[i].held && k.placed[i].took })
	failsBack := model.HoldForeign & k.classes(func(i int) bool { return k.placed[i].held && !k.placed[i].pinned })
	incomplete = held & k.classes(func(i int) bool { return !k.placed[i].held || k.groups.Here[i].Interrupted })
	if k.state != policy.Stable {
		incomplete |= took // These were found running, and the peer has not been asked yet.
	}
	return held, took | failsBack, incomplete
}

// pair returns the peer in a cluster of two nodes, and otherwise nil.
func (k *Policy) pair() *roster.Peer {
	if len(k.roster.Others) != 1 {
		return nil
	}
	return k.roster.Others[0]
}

// pairMayRunClassic reports whether the peer of a two-node cluster runs classic, or may have returned to it unheard.
func (k *Policy) pairMayRunClassic() bool {
	p := k.pair()
	if p == nil {
		return false
	}
	return !p.Report.PlacesGroups || !p.Report.PerGroup || !k.cfg.PerGroup
}

// pairIsUnsettled reports whether the peer of a two-node cluster may run or start a group without asking this node.
func (k *Policy) pairIsUnsettled() bool {
	p := k.pair()
	switch {
	case p == nil:
		return false
	case p.Stays():
		return !p.Report.PlacesGroups || p.Unclean.Classes != model.HoldNone
	}
	return p.Unfenced() || k.failover.Awaits(p)
}
