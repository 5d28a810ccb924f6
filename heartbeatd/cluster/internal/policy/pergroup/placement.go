package pergroup

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// This file decides which node should run a group under per-group failover.

// eligible reports whether p could run group i. A node that gave it up, or where its service failed, counts only with awayToo.
func (k *Policy) eligible(p *roster.Peer, i int, awayToo bool) bool {
	if k.failover.BeingFenced(p) || !k.ready(p) || !k.canRun(p, i) {
		return false
	}
	return awayToo || (!k.gaveUp(p, i) && !k.fitness.HasFailureMark(p, i))
}

// ready reports whether p, which may be this node, can claim groups now.
func (k *Policy) ready(p *roster.Peer) bool {
	if p == k.roster.Self {
		return k.state == policy.Stable && !k.life.InMaintenance()
	}
	return p.Ready() && p.TakesUnowned() && p.Claims.Groups.Failed != nil
}

// canRun reports whether the configuration lets p run group i, and p has not reported that it cannot start it. p must be ready.
func (k *Policy) canRun(p *roster.Peer, i int) bool {
	if p == k.roster.Self {
		return k.Permits(i) && !k.cannotStart(i)
	}
	return k.roster.Allowed(p, i) && !k.lacks(p, i) && !p.Claims.Groups.Failed[i]
}

// cannotStart reports whether this node is no candidate for group i, because its start has failed or would fail.
func (k *Policy) cannotStart(i int) bool {
	return k.groups.Here[i].State == model.GroupFailed || k.storage.LeftToPeer(i) != ""
}

// gaveUp reports whether p, which may be this node, has released group i on purpose.
func (k *Policy) gaveUp(p *roster.Peer, i int) bool {
	if p == k.roster.Self {
		return k.placed[i].away
	}
	return p.Claims.Groups.Away != nil && p.Claims.Groups.Away[i]
}

// atRest reports whether this node is ready and no job is in the way, so that it can begin a switchover of the groups by itself.
func (k *Policy) atRest(groups ...int) bool {
	return k.ready(k.roster.Self) && k.groups.JobsAllow(groups...)
}

// first is the node that ought to run group i. A node without carrier gets it only if no other node can.
func (k *Policy) first(i int) *roster.Peer {
	if k.carriers.AllKnown() {
		if p := k.firstOf(i, func(p *roster.Peer) bool { return !k.carriers.Lacks(p.Index, i) }); p != nil {
			return p
		}
	}
	return k.firstOf(i, func(*roster.Peer) bool { return true })
}

// firstOf is the best eligible node for group i among the acceptable ones, or nil.
func (k *Policy) firstOf(i int, acceptable func(*roster.Peer) bool) *roster.Peer {
	for _, may := range []func(*roster.Peer) bool{
		func(p *roster.Peer) bool { return k.eligible(p, i, false) },
		func(p *roster.Peer) bool { return k.offersItself(p, i) },
		func(p *roster.Peer) bool { return k.eligible(p, i, true) },
	} {
		var best *roster.Peer
		for _, p := range k.roster.Nodes {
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

// awaits reports whether a better candidate for group i is starting, and will be ready in a moment. The groups of a dead node do
// not wait for it.
func (k *Policy) awaits(i int) bool {
	if k.placed[i].lost || k.cfg.Mutated(mutation.StartBeforeHome) {
		return false
	}
	return slices.ContainsFunc(k.roster.Others, func(p *roster.Peer) bool {
		starts := p.Alive() && p.Negotiates() && !p.Claims.Stable
		return starts && k.clock.Now.Before(model.Later(k.startsAt, p.ActiveAt.Add(settleTime))) &&
			k.roster.Allowed(p, i) && !p.InMaintenance() && k.rank(p, i) < k.rank(k.roster.Self, i)
	})
}

// unowned reports whether no node has group i, and every node that may have it is accounted for.
func (k *Policy) unowned(i int, claimant *roster.Peer, asked []*roster.Peer) bool {
	g := &k.placed[i]
	if g.held || g.busy || k.groups.Here[i].State == model.GroupStuck || k.pairIsUnsettled() {
		return false
	}
	if g.grantee != nil && g.grantee != claimant {
		return false
	}
	for _, p := range k.roster.Others {
		if p == claimant {
			continue
		}
		// A live node may hold the group if its report is missing here and the claimant does not need its grant.
		untold := p.Alive() && p.ReportIsMissing() && !slices.Contains(asked, p)
		if k.keptBy(p, i, asked) || untold || k.has(p, i) || !p.Proved() && p.Alive() {
			return false
		}
	}
	return !k.blocked(i, asked)
}

// keptBy reports whether p may have kept group i when its daemon was stopped in maintenance mode. The daemon may have
// ended before it sent a report to this incarnation.
func (k *Policy) keptBy(p *roster.Peer, i int, asked []*roster.Peer) bool {
	return p.Unmanaged() && (k.roster.MayRunOn(p, i) || (k.roster.MayHaveReturned(p) && k.lacksMajority(asked)))
}

// lacksMajority reports whether the asked nodes are not a majority, so that they may all have been down.
func (k *Policy) lacksMajority(asked []*roster.Peer) bool { return 2*len(asked) <= len(k.roster.Nodes) }

// reserved returns the live node for which group i was released, or nil.
func (k *Policy) reserved(i int) *roster.Peer {
	if p := k.placed[i].offered; p != nil && p.Active() {
		return p
	}
	for _, p := range k.roster.Others {
		if p.Active() && p.Claims.Groups.Offers != nil && p.Claims.Groups.Offers[i] != "" {
			if to := k.roster.ByName[p.Claims.Groups.Offers[i]]; to == k.roster.Self || to != nil && to.Active() {
				return to
			}
		}
	}
	return nil
}

// sameSettings reports whether all live nodes have the same haext.cf.
func (k *Policy) sameSettings() bool {
	return !slices.ContainsFunc(k.roster.Others, func(p *roster.Peer) bool {
		return p.Alive() && (p.Report.Differs(settings.SameSettings) || p.Report.NoSettings)
	})
}

// rank returns the place of p among the candidates for group i: first the preferred node, then those of the "prefer" line, then
// those after the preferred node in ha.cf, wrapping around. All nodes must rank alike, or two would wait for each other, so
// "prefer" counts only while they have the same haext.cf. A node that is not allowed the group never takes it (canRun).
func (k *Policy) rank(p *roster.Peer, i int) int {
	g := &k.cfg.Groups[i]
	home := k.roster.ByName[g.Home]
	if home == nil {
		return p.Index
	}
	place := (p.Index - home.Index + len(k.roster.Nodes)) % len(k.roster.Nodes)
	if place == 0 || len(g.Prefer) == 0 || !k.sameSettings() {
		return place
	}
	if at := slices.Index(g.Prefer, p.Name); at >= 0 {
		return at + 1
	}
	return len(k.roster.Nodes) + place
}
