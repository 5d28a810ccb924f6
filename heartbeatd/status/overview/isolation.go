package overview

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// A node that has no carrier and hears no peer is more likely unplugged than the only survivor.

// isolates reports whether p is this node's own lack of carrier, while all peers are silent for no known reason.
func (f *facts) isolates(p cluster.Problem) bool {
	if p.Node != f.Node || !oneOf(p.Kind, "carrier_lost", "standby_no_carrier") {
		return false
	}
	silent := 0
	for _, n := range f.Nodes {
		switch {
		case n.Type == "ping", n.Name == f.Node:
		case n.Left, n.Fenced, n.Reset, n.Status != "dead" && n.LastMS >= 0 && !f.has("heartbeat_late", n.Name):
			return false
		default:
			silent++
		}
	}
	return silent > 0
}

func (f *facts) isolated() bool { return slices.ContainsFunc(f.problems, f.isolates) }

func (f *facts) rank(p cluster.Problem) int {
	if f.isolates(p) {
		return problem.Of(model.KindNodeDead).Rank - 1
	}
	return problem.Of(p.Kind).Rank
}

func (f *facts) followsFromIsolation(p cluster.Problem) bool {
	return f.isolates(p) || oneOf(p.Kind, model.KindNodeDead, "heartbeat_late", "node_starting", model.KindPingDead, "witness_unreachable")
}

func (f *facts) nextWhenIsolated() []Step {
	return []Step{
		{Text: "Check the cables and the switch ports of " + f.Node},
		{Text: "Its peer may be serving. See the status there", Command: "hb status", Node: f.partner()},
		{Text: `If the peer is down too, follow "A node cannot be fenced" in the runbook`},
	}
}

// isDeaf reports whether a peer counts as dead only because it does not hear this node. The link of a peer that has
// really died is down within deadtime.
func (f *facts) isDeaf(n cluster.NodeView) bool {
	return n.Status == "dead" && !n.Left && !n.Reset && n.LastMS > 2*f.DeadtimeMS &&
		slices.ContainsFunc(n.Links, func(l cluster.LinkView) bool { return l.Status == "up" })
}

func (f *facts) nextWhenDeaf(peer string) []Step {
	return []Step{
		{Text: "Check the firewall of " + peer + " for incoming packets, and that of " + f.Node + " for outgoing ones"},
		{Text: "Force nothing, because " + peer + " may be serving. See the status there", Command: "hb status", Node: peer},
	}
}

// nextWhenLossy advises a switchover if only the active node loses packets to third parties.
func (f *facts) nextWhenLossy(node string, repair []Step) (steps []Step) {
	if slices.ContainsFunc(f.problems, func(p cluster.Problem) bool { return p.Kind == "node_lossy" && p.Subject != node }) {
		return []Step{{Text: "Both nodes lose packets to other hosts, so check the network that they share, and their load"}}
	}
	for _, g := range f.Groups {
		behind := slices.ContainsFunc(f.Mirrors, func(m model.MirrorView) bool { return m.Group == g.Key && !m.Whole() })
		switch {
		case g.Owner != node:
		case behind:
			steps = append(steps, Step{Text: "Its clients probably lose packets too. The standby's copy of " + g.Label() + " is behind, so fail over as the runbook describes"})
		default:
			steps = append(steps, Step{"Its clients probably lose packets too. Switch over before the standby's copy falls behind", "hb move " + word(g.Label()), f.Node})
		}
	}
	return append(steps, repair...)
}
