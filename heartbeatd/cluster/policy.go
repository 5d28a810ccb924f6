package cluster

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/policy/classic"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy/legacy"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy/pergroup"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy/unmanaged"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// This file chooses the policy. Two nodes that both have "failover per-group" run pergroup in place of classic. Each node
// changes its policy by itself, so for a moment the two may differ. That is safe: pergroup starts nothing without a grant, which
// classic never gives, and it reports a class as held while it has any group of it, so classic leaves that class alone.

// The values of View.Failover.
const (
	FailoverPerGroup = "per-group"
	FailoverPerNode  = "per-node" // All groups of a preferred node move together.
)

// initPolicy chooses the first policy. An incarnation goes on with the policy of the previous one.
func (n *Node) initPolicy(saved model.Saved) {
	switch cfg := n.cfg; {
	case cfg.NoResources:
		n.policy.Use(unmanaged.New(n.roster, outlet{n}))
	case len(cfg.Nodes) <= 2 && cfg.AutoFailback == model.FailbackLegacy:
		n.policy.Use(legacy.New(legacy.Deps{Conf: n.cfg, Clock: n.clock, Log: n.log, Life: n.life, Roster: n.roster, Groups: n.groups,
			Reports: n.reports, Votes: n.votes, Storage: n.storage, Failover: n.failover, Gate: n.gate, Out: outlet{n}}))
	case len(cfg.Nodes) > 2, len(cfg.Nodes) == 2 && (saved.PerGroup || cfg.PerGroup && saved.Held == model.HoldNone):
		n.usePerGroup().Restore(saved)
	default:
		n.useClassic().Restore(saved)
	}
}

func (n *Node) useClassic() *classic.Policy {
	p := classic.New(classic.Deps{Conf: n.cfg, Clock: n.clock, Log: n.log, Life: n.life, Roster: n.roster, Groups: n.groups, Reports: n.reports,
		Votes: n.votes, Storage: n.storage, Failover: n.failover, Gate: n.gate, Fitness: n.fitness, Carriers: n.carriers, Services: n.services,
		Out: outlet{n}})
	n.policy.Use(p)
	return p
}

func (n *Node) usePerGroup() *pergroup.Policy {
	p := pergroup.New(pergroup.Deps{Conf: n.cfg, Clock: n.clock, Log: n.log, Life: n.life, Roster: n.roster, Groups: n.groups, Votes: n.votes,
		Storage: n.storage, Failover: n.failover, Gate: n.gate, Fitness: n.fitness, Carriers: n.carriers, Clones: n.clones, Dice: &n.dice,
		Services: n.services, Out: outlet{n}})
	n.policy.Use(p)
	return p
}

// perGroupObstacle returns why the two nodes cannot agree on per-group failover, or "" if they do agree. known is false
// as long as the peer has not shown what it supports.
func perGroupObstacle(cfg *settings.Config, p *roster.Peer) (why string, known bool) {
	if !p.Stays() || !p.Proved() {
		return "", false
	}
	switch {
	case !p.Heartbeatd:
		return p.Name + " runs Heartbeat 3.0.6", true
	case p.Unclean.Classes != model.HoldNone:
		return p.Name + " may still run groups that Heartbeat 3.0.6 has started", true
	case p.Report.At.IsZero():
		return "", false
	case !cfg.PerGroup:
		return cfg.Node + " does not have the setting", true
	case !p.Report.PerGroup:
		return p.Name + " does not have the setting, or runs an older release", true
	}
	return "", true
}

// choosePolicy changes the policy of two nodes when a different policy is needed and no handover is under way. The change moves
// no group.
func (n *Node) choosePolicy() {
	k, perGroup := n.policy.Policy.(*pergroup.Policy)
	if len(n.roster.Others) != 1 || !perGroup && !n.cfg.PerGroup {
		return
	}
	p := n.roster.Other()
	why, known := perGroupObstacle(n.cfg, p)
	if !known || !n.groups.Jobs.Idle() || n.life.Stopping() {
		return
	}
	switch c, _ := n.policy.Policy.(*classic.Policy); {
	case perGroup && why != "" && k.CanEnd(p):
		n.log.Infof("all groups of a preferred node fail over together, because \"failover per-group\" needs both nodes: %s", why)
		n.useClassic().Adopt(k.AsClasses())
	case c != nil && why == "" && !c.Moving():
		n.log.Infof("each group fails over on its own from now on (failover per-group)")
		n.usePerGroup().Adopt(c.AsGroups())
	default:
		return
	}
	p.Claims.PolicyChanged()
	if n.life.Joined {
		n.policy.Joined()
	}
}

// viewFailover shows how groups move, and warns if that is not what haext.cf says.
func (n *Node) viewFailover(v *View) {
	k, perGroup := n.policy.Policy.(*pergroup.Policy)
	v.Failover = FailoverPerNode
	if perGroup {
		v.Failover = FailoverPerGroup
	}
	if len(n.roster.Others) != 1 || n.cfg.NoResources {
		return
	}
	p := n.roster.Other()
	why, _ := perGroupObstacle(n.cfg, p)
	if n.cfg.AutoFailback == model.FailbackLegacy {
		why = "it needs auto_failback on or off in ha.cf"
	}
	switch {
	case why == "":
	case perGroup && k.SplitClasses(p) != model.HoldNone:
		v.addTrouble(problem.Trouble{Node: n.cfg.Node, Kind: "per_group_ending", Subject: p.Name, Text: "failover per-group is still in effect although " + why +
			": bring the groups of each preferred node together with hb standby or hb takeover"})
	case !perGroup && n.cfg.PerGroup:
		v.addTrouble(problem.Trouble{Node: n.cfg.Node, Kind: "per_group_not_enforced", Subject: p.Name, Text: "failover per-group is not enforced: " + why})
	}
}
