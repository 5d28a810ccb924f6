package edits

import (
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/holdings"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/plan"
)

// OwnHoldings returns this node's claims for package holdings, which gives each resource one owner during an edit.
func (ap *Applier) OwnHoldings() holdings.List {
	list := holdings.List{}
	for g := range ap.groups.Here {
		claim, group := ap.claimOn(g), &ap.cfg.Groups[g]
		if claim == 0 {
			continue
		}
		for _, id := range group.IDs {
			list[id] = claim
		}
		for _, a := range ap.groups.Here[g].Absent {
			if a.Origin != plan.Own {
				list[group.ID(a.Resource)] = holdings.Wants
			}
		}
	}
	if ap.groups.Leftovers != nil {
		for _, id := range ap.groups.Leftovers.IDs {
			list[id] = holdings.Stops
		}
	}
	delete(list, "")
	return list
}

// claimOn returns this node's claim on the started resources of group g.
func (ap *Applier) claimOn(g int) holdings.Claim {
	switch state := ap.groups.Here[g].State; {
	case !state.Runs() && (ap.groups.Here[g].Deferred || ap.groups.Jobs.Pending(g)) && !ap.gate.LineBlocker(g).Blocks():
		return holdings.Wants
	case !state.Runs():
		return 0
	case state == model.GroupStopping:
		return holdings.Stops
	case state == model.GroupStuck || ap.life.InMaintenance():
		return holdings.Keeps
	case ap.policy.TookOver(g):
		return holdings.Took
	}
	return holdings.Has
}

// ResolveOverlaps stops a group if a peer with the better claim runs one of its resources in another line. That happens
// after a partition without fencing. The policy resolves the conflicts about lines that both nodes know.
func (ap *Applier) ResolveOverlaps() {
	for _, p := range ap.roster.Others {
		if !ap.holdings.Current(p.Index) || !p.Settled() || ap.gate.Refuses() {
			continue
		}
		for g := range ap.groups.Here {
			if w, _ := ap.policy.Owner(g); w == model.Ours && !ap.groups.Jobs.Pending(g) {
				ap.resolveOverlap(p, g)
			}
		}
	}
}

func (ap *Applier) resolveOverlap(p *roster.Peer, g int) {
	group, own := &ap.cfg.Groups[g], ap.claimOn(g)
	if own != holdings.Has && own != holdings.Took {
		return
	}
	for r, id := range group.IDs {
		other := ap.holdings.Of(p.Index)[id]
		theirs := policy.Claim{Maintenance: other == holdings.Keeps, Runs: true, Took: other == holdings.Took, Rank: strings.Compare(p.Name, ap.cfg.Node)}
		if !other.Active() || other == holdings.Stops || ap.groups.Here[g].Awaits(r) || !policy.GivesWay(policy.Claim{Took: own == holdings.Took}, theirs) {
			continue
		}
		ap.log.Critf("both %s and %s run %s, in different lines of haresources: %[1]s stops group %[4]s", ap.cfg.Node, p.Name, group.Resources[r], group.Label())
		if ap.policy.PerGroup() {
			ap.policy.GiveUp(g)
		} else { // This node keeps the class, so the gate starts what the peer does not have.
			ap.groups.Enqueue(model.Release, []int{g}, false, func(stuck []int) {
				ap.groups.CancelDeferred(g)
				if len(stuck) == 0 {
					ap.groups.Here[g].Defer()
				}
			})
		}
		return
	}
}
