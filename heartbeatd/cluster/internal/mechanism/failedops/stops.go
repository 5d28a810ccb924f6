package failedops

import (
	"fmt"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// This file keeps a failed stop visible in two cases: the group is started again on the same node, where the next stop
// will probably fail too, or the daemon of that node ends, and a peer takes over although the group may still run there.

// KindLastStopFailed is the kind of the warning in the first case.
const KindLastStopFailed = "last_stop_failed"

// StopFailed records that group g could not be stopped.
func (r *Record) StopFailed(now time.Time, g int, reason string) {
	r.stops[g] = &model.SavedStuck{Group: r.Groups[g].Key, Time: now, Reason: reason}
}

// Stopped records that group g has been stopped.
func (r *Record) Stopped(g int) { r.stops[g] = nil }

// PeerReported takes the groups whose stop has failed on a node, and those that it is stopping. A further attempt to
// stop a group changes nothing until it has ended.
func (r *Record) PeerReported(node int, failed, stopping []int) {
	retried := slices.DeleteFunc(stopping, func(g int) bool { return !slices.Contains(r.unstopped[node], g) })
	r.unstopped[node] = append(failed, retried...)
	slices.Sort(r.unstopped[node])
}

// ClearPeer discards the failed stops of a node that has been fenced or has restarted.
func (r *Record) ClearPeer(node int) { r.unstopped[node] = nil }

// RunsAfterFailedStop reports whether group g was started again here after its last stop had failed.
func (r *Record) RunsAfterFailedStop(g int) bool { return r.stops[g] != nil && r.cluster.Running(g) }

// StopTroubles returns the warnings about failed stops on this node.
func (r *Record) StopTroubles() (list []problem.Trouble) {
	for g, f := range r.stops {
		if r.RunsAfterFailedStop(g) {
			list = append(list, problem.Trouble{Kind: KindLastStopFailed, Subject: f.Group,
				Text: fmt.Sprintf("the last stop of group %s failed on %s, so a switchover may fail", r.Groups[g].Label(), r.Node()),
			}.Advise(problem.InBrackets, "fix the cause, then run hb cleanup"))
		}
	}
	return list
}

// Stops returns the failed stops of all nodes, and a trouble for each group that may still run on a dead node.
func (r *Record) Stops() (list []model.FailureView, troubles []problem.Trouble) {
	for g, f := range r.stops {
		if r.RunsAfterFailedStop(g) {
			list = append(list, r.view("stop", f))
		}
	}
	for _, node := range r.Others {
		name := r.Nodes[node]
		if r.cluster.Alive(node) {
			for _, t := range r.cluster.Reported(node) {
				if t.Kind == KindLastStopFailed {
					list = append(list, model.FailureView{Node: name, Group: t.Subject, Op: "stop"})
				}
			}
			continue
		}
		for _, g := range r.unstopped[node] {
			key := r.Groups[g].Key
			list = append(list, model.FailureView{Node: name, Group: key, Op: "stop"})
			troubles = append(troubles, problem.Trouble{Node: r.Node(), Kind: "group_may_still_run", Subject: key, Critical: true,
				Text: fmt.Sprintf("group %s may still run on %s, where its stop failed", r.Groups[g].Label(), name),
			}.Advise(problem.InBrackets, "stop it there or power that node off, then run hb cleanup"))
		}
	}
	return list, troubles
}

// ForgetStops is hb_cleanup for the groups that contain a resource.
func (r *Record) ForgetStops(typed string) (list []model.Forgotten) {
	for g, group := range r.Groups {
		if !r.meant(typed, g) {
			continue
		}
		if r.RunsAfterFailedStop(g) {
			r.stops[g] = nil
			list = append(list, r.forgotten(r.Self, g))
		}
		isStop := func(t problem.Trouble) bool { return t.Kind == KindLastStopFailed && t.Subject == group.Key }
		for _, node := range r.Others {
			if i := slices.Index(r.unstopped[node], g); i >= 0 && !r.cluster.Alive(node) {
				r.unstopped[node] = slices.Delete(r.unstopped[node], i, i+1)
			} else if !r.reports(node, isStop) {
				continue
			}
			r.out.DropReported(node, isStop)
			list = append(list, r.forgotten(node, g))
		}
	}
	for _, f := range list {
		r.out.Logf(model.Info, "the failed stop of group %s on %s has been cleared", r.label(f.Resource), f.Node)
	}
	return list
}

// SaveStops returns what the next daemon has to know.
func (r *Record) SaveStops() (list []model.SavedFailedStop) {
	for g, f := range r.stops {
		if r.RunsAfterFailedStop(g) {
			list = append(list, model.SavedFailedStop{Node: r.Node(), SavedStuck: *f})
		}
	}
	for _, node := range r.Others {
		for _, g := range r.unstopped[node] {
			list = append(list, model.SavedFailedStop{Node: r.Nodes[node], SavedStuck: model.SavedStuck{Group: r.Groups[g].Key}})
		}
	}
	return list
}

// ResumeStops takes over what SaveStops has returned, and the groups that are still in the state of a failed stop.
func (r *Record) ResumeStops(list []model.SavedFailedStop, stuck []model.SavedStuck) {
	list = slices.Clone(list)
	for _, f := range stuck {
		list = append(list, model.SavedFailedStop{Node: r.Node(), SavedStuck: f})
	}
	for _, f := range list {
		switch node, g := slices.Index(r.Nodes, f.Node), r.GroupIndex(f.Group); {
		case node < 0 || g < 0:
		case node == r.Self:
			r.stops[g] = &f.SavedStuck
		default:
			r.unstopped[node] = append(r.unstopped[node], g)
		}
	}
}

func (r *Record) label(key string) string {
	if g := r.GroupIndex(key); g >= 0 {
		return r.Groups[g].Label()
	}
	return key
}
