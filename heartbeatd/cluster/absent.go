package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/model"
	"example.org/classicha.git/heartbeatd/internal/plan"
	"example.org/classicha.git/heartbeatd/internal/status/problem"
)

// This file starts the resources that a running group lacks: those that an edit has added, and those that a peer still
// had when the group started. Until the gate has let such a resource through, it is absent: no monitor checks it, and no
// restart or restore starts it.

// lacks reports whether resource r is absent.
func (g *groupHere) lacks(r int) bool {
	return slices.ContainsFunc(g.absent, func(a plan.Absent) bool { return a.Resource == r })
}

// awaits reports whether resource r is absent, and does not belong to this node yet.
func (g *groupHere) awaits(r int) bool {
	return slices.ContainsFunc(g.absent, func(a plan.Absent) bool { return a.Resource == r && a.Origin != plan.Own })
}

func (n *Node) absentIn(groups []int) (list []ResourceAt) {
	for _, g := range groups {
		for _, a := range n.here[g].absent {
			list = append(list, ResourceAt{Group: g, Resource: a.Resource})
		}
	}
	return list
}

// divide splits the resources of group g that do not run at the first one that must not start now.
func (t *startGate) divide(g int) (admitted, withheld []plan.Absent, b blocker) {
	h := &t.n.here[g]
	list := h.absent
	if !h.state.runs() {
		list = make([]plan.Absent, len(t.n.cfg.Groups[g].IDs))
		for r := range list {
			list[r].Resource = r
		}
	}
	for i, a := range list {
		if b = t.resourceBlocker(g, a); !b.blocks() && h.state.runs() && a.Origin != plan.Own {
			b = t.additionBlocker(g)
		}
		if b.blocks() {
			return list[:i], list[i:], b
		}
	}
	return list, nil, b
}

// additionBlocker returns why the running group g must not get a resource that this node did not have before.
func (t *startGate) additionBlocker(g int) blocker {
	n := t.n
	if b := t.refusal(); b.blocks() {
		return b
	}
	switch {
	case !n.commUp:
		return blocker{reason: blockedByJoining}
	case !n.quorum.mayStart():
		return blocker{reason: blockedByQuorum}
	}
	for _, p := range n.others {
		if p.stays() && p.ours && p.picture.at.IsZero() {
			return blocker{blockedByMissingReport, p}
		}
	}
	if !n.policy.keeps(g) {
		return blocker{reason: notStartedYet}
	}
	return blocker{}
}

// completeGroups queues the starts of absent resources. It needs no timer of its own, because each heartbeat runs it.
func (n *Node) completeGroups() {
	for g := range n.here {
		h := &n.here[g]
		if len(h.absent) == 0 || n.now.Before(h.retry.at) || n.jobs.about(g) || len(n.completable(g)) == 0 {
			continue
		}
		j := n.queueJob(Adapt, []int{g}, false, func([]int) {})
		j.admit = func(groups []int) []int {
			if j.start = n.completable(g); len(j.start) == 0 || len(groups) == 0 {
				return nil
			}
			h.absent, h.completingSince = h.absent[len(j.start):], n.now
			return groups
		}
	}
}

// completable returns the absent resources of group g that may start now.
func (n *Node) completable(g int) (resources []int) {
	if n.here[g].state != GroupRunning || n.jobs.gate.refuses() || n.leftovers.failed() {
		return nil
	}
	admitted, _, _ := n.jobs.gate.divide(g)
	for _, a := range admitted {
		resources = append(resources, a.Resource)
	}
	return resources
}

// noteAbsent takes the result of a job.
func (n *Node) noteAbsent(j *job, ev JobDone) {
	if j.kind == Adapt && len(j.start) == 0 && n.leftovers != nil {
		if n.leftovers.failure = ev.Reason; ev.Exit == 0 {
			n.leftovers = nil
		}
	}
	for _, g := range j.groups {
		h := &n.here[g]
		if !h.state.runs() {
			h.absent = nil
		}
		if len(j.start) == 0 || len(ev.Absent) == 0 {
			continue
		}
		for _, r := range ev.Absent {
			h.absent = append(h.absent, plan.Absent{Resource: r, Origin: plan.Own})
		}
		slices.SortFunc(h.absent, func(a, b plan.Absent) int { return a.Resource - b.Resource })
		h.retry.failed(n.now)
		n.log(Error, "group %s keeps running without some of its new resources: %s", n.cfg.Groups[g].Label(), ev.Reason)
	}
}

// trustOperator lets a manual start include the resources about which a peer cannot be asked.
func (n *Node) trustOperator(groups []int) {
	for _, g := range groups {
		for i := range n.here[g].absent {
			if a := &n.here[g].absent[i]; a.Origin == plan.Foreign {
				a.Origin = plan.New
			}
		}
	}
}

// KindCompleting is the problem of a group whose new resources are about to run.
const KindCompleting = "group_completing"

// completionLimit is how long that counts as a normal transition.
const completionLimit = 30 * time.Second

func (n *Node) absentTroubles() (list []model.Trouble) {
	for g := range n.here {
		h, group := &n.here[g], &n.cfg.Groups[g]
		if h.state == GroupStopped && h.reason == stoppedOnRequest && n.policy.keeps(g) && !n.handsOff() {
			list = append(list, model.Trouble{Kind: "stopped_by_operator", Subject: group.Key,
				Text: fmt.Sprintf("group %s was stopped by hand on %s", model.WithoutParameters(group.Label()), n.cfg.Node),
			}.Advise(problem.InBrackets, `"ResourceManager takegroup" on that node starts it`))
		}
		if h.state != GroupRunning {
			continue
		}
		if j := n.jobs.of(g); len(h.absent) == 0 && (j == nil || len(j.start) == 0) {
			continue
		}
		t := model.Trouble{Kind: "resource_not_started", Subject: group.Key}
		switch _, withheld, b := n.jobs.gate.divide(g); {
		case h.reason != "":
			t.Critical, t.Text = true, fmt.Sprintf("group %s is incomplete on %s", model.WithoutParameters(group.Label()), n.cfg.Node)
			t = t.Quote(": ", h.reason).Advise(problem.InBrackets, "fix that, then run hb_cleanup")
		case b.blocks() && b.reason != blockedByJoining && b.reason != blockedByMissingReport:
			word := model.WithoutParameters(group.Resources[withheld[0].Resource])
			t.Text = fmt.Sprintf("%s is not started on %s: %s", word, n.cfg.Node, n.jobs.gate.explainAs(n.cfg.Node, g, b).Text)
		case n.now.Sub(later(h.completingSince, n.started)) > completionLimit:
			t.Text = fmt.Sprintf("the start of %s has not finished on %s", model.WithoutParameters(group.Resources[n.unstarted(g)[0]]), n.cfg.Node)
		default:
			t.Kind, t.Text = KindCompleting, fmt.Sprintf("group %s is getting its new resources on %s", model.WithoutParameters(group.Label()), n.cfg.Node)
		}
		list = append(list, t)
	}
	if running := n.jobs.running; n.shutdown.reload && len(running) > 0 && running[0] != n.pause.job {
		list = append(list, model.Trouble{Kind: "reload_waiting", Subject: n.cfg.Node,
			Text: fmt.Sprintf("the reload of %s waits for the scripts of %s", n.cfg.Node, cmp.Or(n.cfg.groupLabels(running[0].groups), "removed resources"))})
	}
	if n.leftovers.failed() {
		list = append(list, model.Trouble{Kind: "removal_failed", Subject: n.cfg.Node, Critical: true,
			Text: fmt.Sprintf("resources that were removed from haresources may still run on %s", n.cfg.Node),
		}.Quote(": ", n.leftovers.failure).Advise(problem.InBrackets, "fix that, then run hb_cleanup"))
	}
	return list
}

// unstarted returns the resources of group g that are absent, or are just being added.
func (n *Node) unstarted(g int) (resources []int) {
	if j := n.jobs.of(g); j != nil {
		resources = slices.Clone(j.start)
	}
	for _, a := range n.here[g].absent {
		resources = append(resources, a.Resource)
	}
	return resources
}

// fieldAbsent has GROUP.RESOURCE for each absent resource, as indices.
const fieldAbsent = "hbd_absent"

func (n *Node) absentField() string {
	var words []string
	for g := range n.here {
		for _, r := range n.unstarted(g) {
			words = append(words, fmt.Sprintf("%d.%d", g, r))
		}
	}
	return strings.Join(words, " ")
}

func (p *peerPicture) absentOf(g int, group *Group) (words []string) {
	for r, word := range group.Resources {
		if p.runs != "" && len(p.absent) > 0 && slices.Contains(p.absent, fmt.Sprintf("%d.%d", g, r)) {
			words = append(words, word)
		}
	}
	return words
}
