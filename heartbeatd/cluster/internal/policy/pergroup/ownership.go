package pergroup

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

func (k *Policy) Holds(g int) bool   { return k.placed[g].held }
func (k *Policy) Permits(i int) bool { return k.roster.Allowed(k.roster.Self, i) }

func (k *Policy) MayRun(p *roster.Peer, i int) bool {
	asked := k.grantors()
	switch {
	case k.has(p, i), k.keptBy(p, i, asked):
		return true
	case p.Alive():
		// A peer that has granted the group, or has started since, does not start it without asking this node.
		granted := k.placed[i].held && !k.groups.Here[i].Interrupted && !k.groups.Here[i].Parked
		return !granted && !p.HasReported()
	}
	return k.blockedBy(p, i, asked) // A majority can rule out a dead peer that has not been fenced.
}

func (k *Policy) SendsReports() bool { return true }
func (k *Policy) PerGroup() bool     { return true }

func (k *Policy) Owner(i int) (model.Ownership, string) {
	g := &k.placed[i]
	if k.state != policy.Stable || g.busy {
		return model.Unsettled, ""
	}
	for _, p := range k.roster.Others {
		switch {
		case !p.Alive() || !k.has(p, i):
		case g.held:
			return model.Unsettled, "" // both have it
		default:
			return model.Theirs, p.Name
		}
	}
	if g.held {
		return model.Ours, ""
	}
	return model.Unsettled, "" // A node will claim it soon.
}

func (k *Policy) StartEnded(failed []int) {
	for _, i := range failed {
		k.placed[i].held, k.placed[i].took = false, false
	}
	if len(failed) > 0 && k.state == policy.Stable {
		k.soon()
	}
}

func (k *Policy) PeerOwns(p *roster.Peer, g int) bool { return k.has(p, g) }

// retryAsLastResort makes this node a candidate for a group that has no owner and no other candidate, although its last
// start here has failed.
func (k *Policy) retryAsLastResort(g int) {
	h := &k.groups.Here[g]
	if h.State != model.GroupFailed || k.clock.Now.Before(h.Retry.At) && !k.placed[g].lost {
		return
	}
	if k.ready(k.roster.Self) && k.votes.MayStart() && k.first(g) == nil {
		k.log.Warnf("group %s runs nowhere, and no other node can take it: trying again to start it on %s", k.cfg.Groups[g].Label(), k.cfg.Node)
		k.Readmit(g)
	}
}

func (k *Policy) Readmit(g int) bool {
	h := &k.groups.Here[g]
	if h.State != model.GroupFailed {
		return true
	}
	if k.state != policy.Stable {
		return false
	}
	h.ClearFailedStart()
	return true
}

func (k *Policy) TookOver(g int) bool { return k.placed[g].took }

// completeInterrupted starts the rest of group i once it is certain that no other node has it.
func (k *Policy) completeInterrupted(i int) {
	if k.gate.Blocker(i).Blocks() {
		return
	}
	k.log.Infof("group %s was left incomplete by a killed heartbeat: starting the rest of it", k.cfg.Groups[i].Label())
	k.acquire(i)
}

func (k *Policy) StartAgain(g int) bool { return k.Readmit(g) }
