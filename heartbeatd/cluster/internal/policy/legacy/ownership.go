package legacy

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// MayRun has no reports to go by. A live peer stops a group when its preferred node asks for it, and answers afterwards.
func (l *Policy) MayRun(p *roster.Peer, g int) bool {
	if p.Unmanaged() {
		return l.roster.MayHaveReturned(p) || l.roster.MayRunOn(p, g)
	}
	_, unanswered := l.asking[g]
	return !p.Alive() || unanswered || l.cfg.Groups[g].Home != l.cfg.Node
}

func (l *Policy) Owner(g int) (model.Ownership, string) {
	_, asking := l.asking[g]
	switch {
	case !l.operating() || asking || l.giving[g]:
		return model.Unsettled, ""
	case l.groups.Here[g].State == model.GroupRunning || l.alone():
		return model.Ours, ""
	case l.other.Status == model.StatusDead:
		return model.Unsettled, "" // The peer has not been fenced yet.
	case !l.other.Proved():
		return model.Unsettled, "" // The group is requested once the peer is active.
	case l.cfg.Groups[g].Home == l.cfg.Node:
		return model.Ours, ""
	}
	return model.Theirs, l.other.Name
}

// ScriptRequest handles req_resource on this node by requesting the group from the peer.
func (l *Policy) ScriptRequest(key string) {
	g := l.find(key)
	if g < 0 || l.cfg.Groups[g].Home != l.cfg.Node || l.groups.Here[g].State == model.GroupRunning || !l.groups.Jobs.Idle() {
		return
	}
	if w, _ := l.Owner(g); w == model.Ours {
		l.askFor(g)
	}
}

func (l *Policy) StartEnded(failed []int) {
	for _, g := range failed {
		l.log.Errorf("group %s could not be started on %s", l.cfg.Groups[g].Label(), l.cfg.Node)
	}
}

// groupsLostTo returns the groups that p keeps if both nodes run them. This protocol has no reports, and the last status of p
// may be older than the partition, so p is taken to run all groups that prefer it.
func (l *Policy) groupsLostTo(p *roster.Peer) []int {
	return slices.DeleteFunc(append(l.cfg.GroupsNotOf(l.cfg.Node), l.cfg.GroupsOf(l.cfg.Node)...), func(g int) bool {
		cl := l.roster.ClassAt(l.roster.Self, g)
		theirs := policy.Claim{Maintenance: p.InMaintenance(), Runs: cl == model.HoldForeign || l.roster.MayRunOn(p, g), Rank: policy.RankIn(cl.Swap())}
		ours := policy.Claim{Outvotes: l.votes.Outvotes(p), Rank: policy.RankIn(cl)}
		ours.Clients, theirs.Clients = l.storage.Clients(g)
		return !policy.GivesWay(ours, theirs)
	})
}

// settleForks gives up the groups for which the peer has reported a better claim since it has returned.
func (l *Policy) settleForks() {
	running := slices.DeleteFunc(l.groups.Running(), func(g int) bool { return !l.storage.PeerUsesAlone(g) || l.groups.Jobs.Pending(g) })
	if len(running) == 0 || !l.operating() || !l.other.Stays() || l.life.InMaintenance() {
		return
	}
	if lost := slices.DeleteFunc(l.groupsLostTo(l.other), func(g int) bool { return !slices.Contains(running, g) }); len(lost) > 0 {
		l.giveWay(l.other, lost)
	}
}

func (l *Policy) FenceRank(p *roster.Peer) arbiter.Rank { return l.failover.RankOfSides(p) }

// IsLastCandidate is always true: in legacy mode, no node takes back a group that its preferred node could not start.
func (l *Policy) IsLastCandidate(int) bool { return true }

func (l *Policy) StartAgain(g int) bool {
	l.groups.RepeatFailed(g)
	return true
}

func (l *Policy) Describe() policy.Summary { return policy.Summary{Phase: "legacy", Stable: !l.stops} }
