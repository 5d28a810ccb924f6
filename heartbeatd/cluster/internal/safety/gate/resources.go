package gate

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/holdings"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/plan"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// Divide splits the resources of group g that do not run at the first one that must not start now.
func (t *Gate) Divide(g int) (admitted, withheld []plan.Absent, b Blocker) {
	h := &t.groups.Here[g]
	list := h.Absent
	if !h.State.Runs() {
		list = make([]plan.Absent, len(t.cfg.Groups[g].IDs))
		for r := range list {
			list[r].Resource = r
		}
	}
	for i, a := range list {
		if b = t.resourceBlocker(g, a); !b.Blocks() && h.State.Runs() && a.Origin != plan.Own {
			b = t.additionBlocker(g)
		}
		if b.Blocks() {
			return list[:i], list[i:], b
		}
	}
	return list, nil, b
}

// additionBlocker returns why the running group g must not get a resource that this node did not have before.
func (t *Gate) additionBlocker(g int) Blocker {
	if b := t.refusal(); b.Blocks() {
		return b
	}
	switch {
	case !t.life.Joined:
		return Blocker{Reason: problem.ReasonJoining}
	case !t.votes.MayStart():
		return Blocker{Reason: problem.ReasonQuorum}
	}
	for _, p := range t.roster.Others {
		if p.Stays() && p.Heartbeatd && p.Report.At.IsZero() {
			return Blocker{problem.ReasonMissingReport, p}
		}
	}
	if !t.policy.Holds(g) {
		return Blocker{Reason: problem.ReasonPending}
	}
	return Blocker{}
}

// resourceBlocker returns why one resource of group g must not start now, although its line may.
func (t *Gate) resourceBlocker(g int, a plan.Absent) Blocker {
	id := t.cfg.Groups[g].ID(a.Resource)
	if id == "" || a.Origin == plan.Own {
		return Blocker{}
	}
	for _, p := range t.roster.Others {
		switch answer := t.holdings.Ask(p.Index, id); {
		case p.RunsNothing():
		case p.Unmanaged():
			if slices.Contains(p.Report.LeftRunning, id) {
				return Blocker{problem.ReasonUnmanagedPeer, p}
			}
		case !p.Alive():
			if t.groups.Here[g].State.Runs() || p.Report.Differs(settings.SameResources) { // Otherwise the policy knows enough from the lines.
				return Blocker{t.peerReason(p, g), p}
			}
		case answer == holdings.Awaited:
			return Blocker{problem.ReasonMissingReport, p}
		case answer == holdings.Claimed, answer == holdings.Unsupported && a.Origin == plan.Foreign && p.Report.Runs == "":
			return Blocker{problem.ReasonOtherLine, p}
		}
	}
	return Blocker{}
}
