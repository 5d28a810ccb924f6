package cluster

import (
	"slices"
)

// This file decides which node should run a group under per-group failover.

// eligible: p could run group i. Who gave it up, or had a service of it fail, is asked only when nobody else is left.
func (k *many) eligible(p *peer, i int, awayToo bool) bool {
	if k.n.beingFenced(p) || !k.ready(p) || !k.canRun(p, i) {
		return false
	}
	return awayToo || (!k.gaveUp(p, i) && !k.n.markedAt(p, i))
}

// ready reports whether p, which may be this node, can claim groups now.
func (k *many) ready(p *peer) bool {
	if p == k.n.self {
		return k.state == resStable && !k.n.handsOff()
	}
	return p.ready() && p.takesUnowned() && p.res.many.failed != nil
}

// canRun reports whether the configuration lets p run group i, and p has not reported that it cannot start it. p must be ready.
func (k *many) canRun(p *peer, i int) bool {
	if p == k.n.self {
		return k.permits(i) && !k.cannotStart(i)
	}
	return k.n.allowed(p, i) && !k.lacks(p, i) && !p.res.many.failed[i]
}

// cannotStart reports whether this node is no candidate for group i, because its start has failed or would fail.
func (k *many) cannotStart(i int) bool {
	return k.n.here[i].state == GroupFailed || k.n.cededMirror(i) != nil
}

// gaveUp reports whether p, which may be this node, has released group i on purpose.
func (k *many) gaveUp(p *peer, i int) bool {
	if p == k.n.self {
		return k.groups[i].away
	}
	return p.res.many.away != nil && p.res.many.away[i]
}

// atRest reports whether this node is ready and no job is in the way, so that it can begin a switchover of the groups by itself.
func (k *many) atRest(groups ...int) bool { return k.ready(k.n.self) && k.n.jobsAllow(groups...) }

// first is the node that ought to run group i. A node without carrier gets it only if no other node can.
func (k *many) first(i int) *peer {
	if k.n.carriers.AllKnown() {
		if p := k.firstOf(i, func(p *peer) bool { return !k.n.carriers.Lacks(p.index, i) }); p != nil {
			return p
		}
	}
	return k.firstOf(i, func(*peer) bool { return true })
}

// firstOf is the best eligible node for group i among the acceptable ones, or nil.
func (k *many) firstOf(i int, acceptable func(*peer) bool) *peer {
	for _, may := range []func(*peer) bool{
		func(p *peer) bool { return k.eligible(p, i, false) },
		func(p *peer) bool { return k.offersItself(p, i) },
		func(p *peer) bool { return k.eligible(p, i, true) },
	} {
		var best *peer
		for _, p := range k.n.peers {
			if may(p) && acceptable(p) && (best == nil || k.rank(p, i) < k.rank(best, i)) {
				best = p
			}
		}
		if best != nil {
			return best
		}
	}
	return nil
}

// awaits: a better candidate for group i has just begun as this node has, and says in a moment that it is ready. Nobody
// waits for it with what a dead node has left behind.
func (k *many) awaits(i int) bool {
	if k.groups[i].lost || k.n.mutated(startBeforeHome) {
		return false
	}
	return slices.ContainsFunc(k.n.others, func(p *peer) bool {
		starts := p.alive() && p.negotiates() && !p.res.stable
		return starts && k.n.now.Before(later(k.startsAt, p.activeAt.Add(manySettle))) &&
			k.n.allowed(p, i) && !p.inMaintenance() && k.rank(p, i) < k.rank(k.n.self, i)
	})
}

// unowned: nobody has group i, and nobody who may have it is unaccounted for.
func (k *many) unowned(i int, claimant *peer, asked []*peer) bool {
	g := &k.groups[i]
	if g.held || g.busy || k.n.here[i].state == GroupStuck || k.pairIsUnsettled() {
		return false
	}
	if g.grantee != nil && g.grantee != claimant {
		return false
	}
	for _, p := range k.n.others {
		if p == claimant {
			continue
		}
		// Nobody speaks for a living node that the claimant does not ask, and that has not told this one what it holds.
		untold := p.alive() && p.reportIsMissing() && !slices.Contains(asked, p)
		if k.keptBy(p, i, asked) || untold || k.has(p, i) || !p.Proved() && p.alive() {
			return false
		}
	}
	return !k.blocked(i, asked)
}

// keptBy reports whether p may have kept group i when its daemon was stopped in maintenance mode. The daemon may have
// ended before it sent a report to this incarnation.
func (k *many) keptBy(p *peer, i int, asked []*peer) bool {
	return p.isLeft() && (k.n.runsThere(p, i) || (k.n.mayHaveReturned(p) && k.alone(asked)))
}

// alone: the nodes that are asked are no majority, and may all have been down.
func (k *many) alone(asked []*peer) bool { return 2*len(asked) <= len(k.n.peers) }

// reserved: somebody released group i for a certain living node.
func (k *many) reserved(i int) *peer {
	if p := k.groups[i].offered; p != nil && p.active() {
		return p
	}
	for _, p := range k.n.others {
		if p.active() && p.res.many.offers != nil && p.res.many.offers[i] != "" {
			if to := k.n.byName[p.res.many.offers[i]]; to == k.n.self || to != nil && to.active() {
				return to
			}
		}
	}
	return nil
}
