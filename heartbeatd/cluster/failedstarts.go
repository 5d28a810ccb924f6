package cluster

import (
	"fmt"
	"slices"
)

// This file keeps a failed start visible after another node has started the group. The cause is probably still there,
// so the standby warns until the group has started on it or the operator runs hb_cleanup.

const kindLastStartFailed = "last_start_failed"

// noteStarts records the results of the starts in a job that has ended.
func (n *Node) noteStarts(j *job, ev JobDone) {
	for _, g := range j.groups {
		switch h := &n.here[g]; {
		case j.kind == Acquire && (slices.Contains(ev.Failed, g) || n.inPart(g)):
			h.lastStart = &failure{n.now, ev.Reason}
		case j.kind == Acquire, h.state == GroupRunning && !n.inPart(g):
			h.lastStart = nil
		}
	}
}

// warnsOfFailedStart reports whether the last start of group g failed here, and no other problem says so: neither that
// the group runs nowhere, nor that it has left this node after a monitor failed.
func (n *Node) warnsOfFailedStart(g int) bool {
	h := &n.here[g]
	if h.lastStart == nil || h.state.runs() || h.state == GroupFailed && n.runnerOf(g) == nil {
		return false
	}
	return !slices.ContainsFunc(n.monitorsOf(g), func(i int) bool { return n.serviceTrouble(i).Kind == kindGroupBarred })
}

func (n *Node) failedStartTroubles() (list []Trouble) {
	for g := range n.here {
		if n.warnsOfFailedStart(g) {
			list = append(list, n.noFailover(kindLastStartFailed, g, n.here[g].lastStart.reason+" (fix that, then run hb_cleanup)"))
		}
	}
	return list
}

// noFailover is the warning that this node could not start group g.
func (n *Node) noFailover(kind string, g int, why string) Trouble {
	key := n.cfg.Groups[g].Key
	return Trouble{Kind: kind, Subject: key,
		Text: fmt.Sprintf("a failover of group %s to %s would not work now: %s", withoutParameters(key), n.cfg.Node, why)}
}

// isFailedStartOf matches a peer's warning about group g.
func (n *Node) isFailedStartOf(g int) func(Trouble) bool {
	return func(t Trouble) bool {
		return t.Kind == kindLastStartFailed && t.Subject == oneField(n.cfg.Groups[g].Key)
	}
}

// viewFailedStarts adds the failed starts that the states of the groups no longer show.
func (n *Node) viewFailedStarts(v *View) {
	add := func(f FailureView) {
		if !slices.ContainsFunc(v.Failures, func(o FailureView) bool { return o.Node == f.Node && o.Group == f.Group && o.Op == f.Op }) {
			v.Failures = append(v.Failures, f)
		}
	}
	for g, group := range n.cfg.Groups {
		if f := n.here[g].lastStart; n.warnsOfFailedStart(g) {
			add(FailureView{Time: f.at, Node: n.cfg.Node, Group: group.Key, Op: "start", Reason: f.reason})
		}
		for _, p := range n.others {
			if p.alive() && slices.ContainsFunc(p.picture.ails, n.isFailedStartOf(g)) {
				add(FailureView{Node: p.name, Group: group.Key, Op: "start"})
			}
		}
	}
}

// forgetFailedStarts is hb_cleanup for the groups that contain a resource. It adds to list what the list lacks.
func (n *Node) forgetFailedStarts(resource string, list []Forgotten) []Forgotten {
	for g, group := range n.cfg.Groups {
		if resource != "" && !slices.ContainsFunc(group.Resources, func(r string) bool { return meant(resource, r) }) {
			continue
		}
		if n.here[g].lastStart != nil && n.readmit(g) {
			n.here[g].lastStart = nil
			n.log(Info, "the failed start of group %s has been cleared", group.Key)
			if !slices.ContainsFunc(list, func(f Forgotten) bool { return f.Node == n.cfg.Node && slices.Contains(group.Resources, f.Resource) }) {
				list = append(list, Forgotten{group.Key, n.cfg.Node, 1})
			}
		}
		for _, p := range n.others {
			if i := slices.IndexFunc(p.picture.ails, n.isFailedStartOf(g)); i >= 0 && p.alive() {
				p.picture.ails = slices.Delete(p.picture.ails, i, i+1)
				list = append(list, Forgotten{group.Key, p.name, 1})
			}
		}
	}
	return list
}

// readmit makes this node a candidate for group g again, and reports whether it is one. Of three nodes and more, a node
// in GroupFailed is never chosen. It stays so while the group runs nowhere, because hb_cleanup starts nothing.
func (n *Node) readmit(g int) bool {
	k, ok := n.policy.(*many)
	if !ok || n.here[g].state != GroupFailed {
		return true
	}
	if n.runnerOf(g) == nil || k.state != resStable {
		return false
	}
	n.here[g].become(GroupStopped, "")
	k.report("")
	return true
}

func (n *Node) savedFailedStarts() (list []SavedStuck) {
	for g := range n.here {
		if f := n.here[g].lastStart; f != nil {
			list = append(list, SavedStuck{Group: n.cfg.Groups[g].Key, Time: f.at, Reason: f.reason})
		}
	}
	return list
}

func (n *Node) initFailedStarts(saved Saved) {
	for _, s := range saved.FailedStarts {
		if g := slices.IndexFunc(n.cfg.Groups, func(g Group) bool { return g.Key == s.Group }); g >= 0 {
			n.here[g].lastStart = &failure{s.Time, s.Reason}
		}
	}
}
