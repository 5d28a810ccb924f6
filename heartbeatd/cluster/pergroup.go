package cluster

// This file implements "failover per-group". Two nodes that both have the setting run the policy of larger clusters,
// many, in place of classic. Each node changes its policy by itself, so for a moment the two may differ. That is safe:
// many starts nothing without a grant, which classic never gives, and it reports a class as held while it has any
// group of it, so classic leaves that class alone.

// The values of View.Failover.
const (
	FailoverPerGroup = "per-group"
	FailoverPerNode  = "per-node" // All groups of a preferred node move together.
)

// samePerGroup is the word in fieldSame by which a node announces Config.PerGroup.
const samePerGroup = "failover=" + FailoverPerGroup

// pairPolicy returns the first policy of one or two nodes. An incarnation goes on with the policy of the previous one.
func pairPolicy(n *Node, saved Saved) policy {
	if len(n.others) == 1 && (saved.PerGroup || n.cfg.PerGroup && saved.Held == HoldNone) {
		return newMany(n, saved)
	}
	return newClassic(n, saved)
}

// perGroupObstacle returns why the two nodes cannot agree on per-group failover, or "" if they do agree. known is false
// as long as the peer has not shown what it supports.
func perGroupObstacle(cfg *Config, p *peer) (why string, known bool) {
	if !p.stays() || !p.Proved() {
		return "", false
	}
	switch {
	case !p.ours:
		return p.name + " runs Heartbeat 3.0.6", true
	case p.doubt.classes != HoldNone:
		return p.name + " may still run groups that Heartbeat 3.0.6 has started", true
	case p.picture.at.IsZero():
		return "", false
	case !cfg.PerGroup:
		return cfg.Node + " does not have the setting", true
	case !p.picture.perGroup:
		return p.name + " does not have the setting, or runs an older release", true
	}
	return "", true
}

// choosePolicy changes the policy of two nodes when the other one is called for and nothing is in motion. The change moves
// no group.
func (n *Node) choosePolicy() {
	k, perGroup := n.policy.(*many)
	if len(n.others) != 1 || !perGroup && !n.cfg.PerGroup {
		return
	}
	p := n.other()
	why, known := perGroupObstacle(&n.cfg, p)
	if !known || !n.jobs.idle() || n.shutdown.phase != running {
		return
	}
	switch c, _ := n.policy.(*classic); {
	case perGroup && why != "" && k.canEnd(p):
		n.log(Info, "all groups of a preferred node fail over together, because \"failover per-group\" needs both nodes: %s", why)
		n.policy = k.asClassic()
	case c != nil && why == "" && !c.moving():
		n.log(Info, "each group fails over on its own from now on (failover per-group)")
		n.policy = c.asMany()
	default:
		return
	}
	p.res = peerReport{mayHold: true}
	if n.commUp {
		n.policy.commUp()
	}
}

// asMany returns the policy that holds the same groups.
func (c *classic) asMany() *many {
	k := newMany(c.n, Saved{})
	for i := range k.groups {
		g, class, state := &k.groups[i], c.classOf(i), c.n.here[i].state
		stoppedOnPurpose := state == GroupStopped && c.held&^c.adopted&class != 0 && !c.n.runsThere(c.other, i)
		if state.runs() || stoppedOnPurpose {
			g.held, g.took = true, c.took&class != 0
			g.pinned = class == HoldForeign && !g.took
			k.had(c.n.self, i)
		}
	}
	return k
}

// canEnd reports whether this node can go back to whole classes. While both nodes have groups of one class, it waits for
// the operator to bring them together, unless the peer no longer places single groups.
func (k *many) canEnd(p *peer) bool {
	for i, g := range k.groups {
		granted := g.grantee != nil && !k.has(p, i)
		arriving := g.claim != 0 || !g.held && k.reserved(i) == k.n.self
		if granted || arriving || g.offered != nil {
			return false
		}
	}
	if !p.ours {
		return true
	}
	return p.hasReported() && (!p.picture.placesGroups || k.splitClasses(p) == HoldNone)
}

// splitClasses returns the classes of which both this node and p hold a group.
func (k *many) splitClasses(p *peer) Class {
	return k.classes(func(i int) bool { return k.groups[i].held }) & k.classes(func(i int) bool { return k.has(p, i) })
}

// classes returns the classes of the chosen groups, as seen from this node.
func (k *many) classes(chosen func(i int) bool) (classes Class) {
	for i := range k.groups {
		if chosen(i) {
			classes |= k.n.classAt(k.n.self, i)
		}
	}
	return classes
}

// pairClass is the summary in the reports of two nodes. It has each class of which this node has or claims a group,
// because a peer that still runs classic must leave those alone.
func (k *many) pairClass() Class {
	has := func(i int) bool { return k.groups[i].held || k.groups[i].claim != 0 }
	if len(k.groups) > 0 && k.classes(func(i int) bool { return !has(i) }) == HoldNone {
		return HoldAll // This includes a class without groups.
	}
	return k.classes(has)
}

// asClassic returns the policy that holds each class of which this node has a group. It starts the rest of such a class
// once the peer has none of it, as it does after a daemon was killed.
func (k *many) asClassic() *classic {
	held := k.classes(func(i int) bool { return k.groups[i].held })
	took := k.classes(func(i int) bool { return k.groups[i].held && k.groups[i].took })
	failsBack := HoldForeign & k.classes(func(i int) bool { return k.groups[i].held && !k.groups[i].pinned })
	c := newClassic(k.n, Saved{Held: held, Took: took | failsBack})
	c.adopted = held & k.classes(func(i int) bool { return !k.groups[i].held || k.n.here[i].interrupted })
	if k.state != resStable {
		c.adopted |= took // These were found running, and the peer has not been asked yet.
	}
	return c
}

// pair returns the peer in a cluster of two nodes, and otherwise nil.
func (k *many) pair() *peer {
	if len(k.n.others) != 1 {
		return nil
	}
	return k.n.others[0]
}

// pairMayRunClassic reports whether the peer of a two-node cluster runs classic, or may have returned to it unheard.
func (k *many) pairMayRunClassic() bool {
	p := k.pair()
	if p == nil {
		return false
	}
	return !p.picture.placesGroups || !p.picture.perGroup || !k.n.cfg.PerGroup
}

// pairIsUnsettled reports whether the peer of a two-node cluster may run or start a group without asking this node.
func (k *many) pairIsUnsettled() bool {
	p := k.pair()
	switch {
	case p == nil:
		return false
	case p.stays():
		return !p.picture.placesGroups || p.doubt.classes != HoldNone
	}
	return p.unreset() || k.n.peerWait.awaits(p)
}

// viewFailover shows how groups move, and warns if that is not what haext.cf says.
func (n *Node) viewFailover(v *View) {
	k, perGroup := n.policy.(*many)
	v.Failover = FailoverPerNode
	if perGroup {
		v.Failover = FailoverPerGroup
	}
	if len(n.others) != 1 || n.cfg.NoResources {
		return
	}
	p := n.other()
	why, _ := perGroupObstacle(&n.cfg, p)
	if n.cfg.AutoFailback == FailbackLegacy {
		why = "it needs auto_failback on or off in ha.cf"
	}
	switch {
	case why == "":
	case perGroup && k.splitClasses(p) != HoldNone:
		v.addTrouble(Trouble{Node: n.cfg.Node, Kind: "per_group_ending", Subject: p.name, Text: "failover per-group is still in effect although " + why +
			": bring the groups of each preferred node together with hb_standby or hb_takeover"})
	case !perGroup && n.cfg.PerGroup:
		v.addTrouble(Trouble{Node: n.cfg.Node, Kind: "per_group_not_enforced", Subject: p.name, Text: "failover per-group is not enforced: " + why})
	}
}
