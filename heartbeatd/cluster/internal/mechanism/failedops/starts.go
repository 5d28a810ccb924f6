package failedops

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// This file keeps a failed start visible after another node has started the group. The cause is probably still there,
// so the standby warns until the group has started on it or the operator runs hb_cleanup.

// KindLastStartFailed is the kind of that warning.
const KindLastStartFailed = "last_start_failed"

// StartFailed records that group g could not be started, or only in part.
func (r *Record) StartFailed(now time.Time, g int, reason string) {
	r.starts[g] = &model.SavedStuck{Group: r.Groups[g].Key, Time: now, Reason: reason}
}

// Started records that all of group g has been started.
func (r *Record) Started(g int) { r.starts[g] = nil }

// warnsOfStart reports whether the last start of group g failed here, and no other problem says so.
func (r *Record) warnsOfStart(g int) bool {
	if r.starts[g] == nil || r.cluster.MayRun(g) {
		return false
	}
	return !r.cluster.FailedEverywhere(g) && !r.cluster.Barred(g)
}

// StartTroubles returns the warnings about failed starts on this node.
func (r *Record) StartTroubles() (list []problem.Trouble) {
	for g, f := range r.starts {
		if r.warnsOfStart(g) {
			list = append(list, r.NoFailover(KindLastStartFailed, g, f.Reason).Advise(problem.InBrackets, "fix that, then run hb cleanup"))
		}
	}
	return list
}

// isStartOf matches a peer's warning about group g.
func (r *Record) isStartOf(g int) func(problem.Trouble) bool {
	return func(t problem.Trouble) bool {
		return t.Kind == KindLastStartFailed && t.Subject == model.OneField(r.Groups[g].Key)
	}
}

// PeerWithFailedStart returns the name of a peer that reports a failed start of group g.
func (r *Record) PeerWithFailedStart(g int) (name string, ok bool) {
	for _, node := range r.Others {
		if r.reports(node, r.isStartOf(g)) {
			return r.Nodes[node], true
		}
	}
	return "", false
}

// AddStarts adds the failed starts of all nodes that the list lacks.
func (r *Record) AddStarts(list []model.FailureView) []model.FailureView {
	add := func(f model.FailureView) {
		if !slices.ContainsFunc(list, func(o model.FailureView) bool { return o.Node == f.Node && o.Group == f.Group && o.Op == f.Op }) {
			list = append(list, f)
		}
	}
	for g, f := range r.starts {
		if r.warnsOfStart(g) || f != nil && r.cluster.FailedEverywhere(g) { // The peer may be starting the group.
			add(r.view("start", f))
		}
		for _, node := range r.Others {
			if r.reports(node, r.isStartOf(g)) {
				add(model.FailureView{Node: r.Nodes[node], Group: r.Groups[g].Key, Op: "start"})
			}
		}
	}
	return list
}

// ForgetStarts is hb_cleanup for the groups that contain a resource, and adds to list what it lacks. A failed start on
// this node is only cleared if readmit reports that the node is a candidate for the group again.
func (r *Record) ForgetStarts(typed string, list []model.Forgotten, readmit func(group int) bool) []model.Forgotten {
	for g, group := range r.Groups {
		if !r.meant(typed, g) {
			continue
		}
		if r.starts[g] != nil && readmit(g) {
			r.starts[g] = nil
			r.out.Logf(model.Info, "the failed start of group %s has been cleared", group.Label())
			if !slices.ContainsFunc(list, func(f model.Forgotten) bool {
				return f.Node == r.Node() && slices.Contains(group.Resources, f.Resource)
			}) {
				list = append(list, r.forgotten(r.Self, g))
			}
		}
		for _, node := range r.Others {
			if r.reports(node, r.isStartOf(g)) {
				r.out.DropReported(node, r.isStartOf(g))
				list = append(list, r.forgotten(node, g))
			}
		}
	}
	return list
}

// SaveStarts returns what the next daemon has to know.
func (r *Record) SaveStarts() (list []model.SavedStuck) {
	for _, f := range r.starts {
		if f != nil {
			list = append(list, *f)
		}
	}
	return list
}

// ResumeStarts takes over what SaveStarts has returned, for the groups that are still in haresources.
func (r *Record) ResumeStarts(list []model.SavedStuck) {
	for _, f := range list {
		if g := r.GroupIndex(f.Group); g >= 0 {
			r.starts[g] = &f
		}
	}
}
