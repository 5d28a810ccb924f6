package edits

import (
	"cmp"
	"fmt"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/state/groups"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// This file starts the resources that a running group lacks: those that an edit has added, and those that a peer still
// had when the group started. Until the gate has let such a resource through, it is absent: no monitor checks it, and no
// restart or restore starts it.

// CompleteGroups queues the starts of absent resources. It needs no timer of its own, because each heartbeat runs it.
func (ap *Applier) CompleteGroups() {
	for g := range ap.groups.Here {
		h := &ap.groups.Here[g]
		if len(h.Absent) == 0 || ap.clock.Now.Before(h.Retry.At) || ap.groups.Jobs.Pending(g) || len(ap.completable(g)) == 0 {
			continue
		}
		ap.groups.Complete(g, ap.completable)
	}
}

// completable returns the absent resources of group g that may start now.
func (ap *Applier) completable(g int) (resources []int) {
	if ap.groups.Here[g].State != model.GroupRunning || ap.gate.Refuses() || ap.groups.Leftovers.Failed() {
		return nil
	}
	admitted, _, _ := ap.gate.Divide(g)
	for _, a := range admitted {
		resources = append(resources, a.Resource)
	}
	return resources
}

// completionLimit is how long the start of absent resources counts as a normal transition.
const completionLimit = 30 * time.Second

func (ap *Applier) Troubles() (list []problem.Trouble) {
	for g := range ap.groups.Here {
		h, group := &ap.groups.Here[g], &ap.cfg.Groups[g]
		if h.State == model.GroupStopped && h.Reason == groups.StoppedOnRequest && ap.policy.Holds(g) && !ap.life.InMaintenance() {
			list = append(list, problem.Trouble{Kind: "stopped_by_operator", Subject: group.Key,
				Text: fmt.Sprintf("group %s was stopped by hand on %s", model.WithoutParameters(group.Label()), ap.cfg.Node),
			}.Advise(problem.InBrackets, `"ResourceManager takegroup" on that node starts it`))
		}
		if h.State != model.GroupRunning {
			continue
		}
		if j := ap.groups.Jobs.Of(g); len(h.Absent) == 0 && (j == nil || len(j.Start) == 0) {
			continue
		}
		t := problem.Trouble{Kind: "resource_not_started", Subject: group.Key}
		switch _, withheld, b := ap.gate.Divide(g); {
		case h.Reason != "":
			t.Critical, t.Text = true, fmt.Sprintf("group %s is incomplete on %s", model.WithoutParameters(group.Label()), ap.cfg.Node)
			t = t.Quote(": ", h.Reason).Advise(problem.InBrackets, "fix that, then run hb cleanup")
		case b.Blocks() && b.Reason != problem.ReasonJoining && b.Reason != problem.ReasonMissingReport:
			word := model.WithoutParameters(group.Resources[withheld[0].Resource])
			t.Text = fmt.Sprintf("%s is not started on %s: %s", word, ap.cfg.Node, ap.gate.ExplainAs(ap.cfg.Node, g, b).Text)
		case ap.clock.Now.Sub(model.Later(h.CompletingSince, ap.clock.Started)) > completionLimit:
			t.Text = fmt.Sprintf("the start of %s has not finished on %s", model.WithoutParameters(group.Resources[ap.groups.Unstarted(g)[0]]), ap.cfg.Node)
		default:
			t.Kind, t.Text = model.KindCompleting, fmt.Sprintf("group %s is getting its new resources on %s", model.WithoutParameters(group.Label()), ap.cfg.Node)
		}
		list = append(list, t)
	}
	if running := ap.groups.Jobs.Running; ap.life.Reloading && len(running) > 0 && running[0] != ap.selfstop.Pause.Job {
		list = append(list, problem.Trouble{Kind: "reload_waiting", Subject: ap.cfg.Node,
			Text: fmt.Sprintf("the reload of %s waits for the scripts of %s", ap.cfg.Node, cmp.Or(ap.cfg.GroupLabels(running[0].Groups), "removed resources"))})
	}
	if ap.groups.Leftovers.Failed() {
		list = append(list, problem.Trouble{Kind: "removal_failed", Subject: ap.cfg.Node, Critical: true,
			Text: fmt.Sprintf("resources that were removed from haresources may still run on %s", ap.cfg.Node),
		}.Quote(": ", ap.groups.Leftovers.Failure).Advise(problem.InBrackets, "fix that, then run hb cleanup"))
	}
	return list
}
