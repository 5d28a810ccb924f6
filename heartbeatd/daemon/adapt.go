package daemon

import (
	"context"
	"slices"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/daemon/internal/addresses"
	"example.org/classicha.git/heartbeatd/daemon/state"
	"example.org/classicha.git/heartbeatd/monitor"
	"example.org/classicha.git/heartbeatd/resource"
)

// adaptation is what a changed haresources means for the resources that run here, when the
// daemon has executed itself again. What the file no longer has is stopped, from the last to
// the first; what a running group has more is started, in order. A group that no node can know
// of yet is started by whoever has its class. What the old file gave to the other node is left
// alone: that node may run it until it reads the new file too.
type adaptation struct {
	running []string                       // keys of the groups that run here
	stuck   []cluster.SavedStuck           // those of them that could not be stopped
	changed []string                       // those of them of which something is to be started
	fresh   []string                       // keys of new groups
	moved   []string                       // keys of groups that another node had, and may run still
	stops   []resource.Resource            // in the order of the old file; stopped backwards
	starts  map[string][]resource.Resource // by key of the changed group
	others  []string                       // words that are not started, for the log
}

// carriers are resources on which others stand: when one of them stops, what stands behind it
// in its group has to stop before, and is started again.
var carriers = []string{"Filesystem", "drbddisk", "drbdupper", "LVM", "Raid1", "LinuxSCSI", "ServeRAID", "ICP"}

// adapt compares the groups of the old file with those of the new one.
func adapt(was []state.HeldGroup, is []resource.Group) adaptation {
	a := adaptation{starts: map[string][]resource.Resource{}}
	byKey := func(key string) *resource.Group {
		for i := range is {
			if is[i].Key() == key {
				return &is[i]
			}
		}
		return nil
	}
	// What left its line: it went into another one, or away.
	left := make([][]string, len(was))
	elsewhere := map[string]bool{}
	for i, w := range was {
		now := byKey(w.Key())
		for _, r := range w.Resources {
			if now == nil || !has(*now, r.Word) {
				left[i] = append(left[i], r.Word)
				if !w.Runs {
					elsewhere[r.Word] = true
				}
			}
		}
	}
	kept := map[string]bool{} // words of groups that run here by the new file
	var runs []resource.Group
	for _, g := range is {
		old := slices.IndexFunc(was, func(w state.HeldGroup) bool { return w.Key() == g.Key() })
		for i := 0; old < 0 && i < len(was); i++ { // a new first word, or a part of an old line
			if slices.ContainsFunc(left[i], func(word string) bool { return has(g, word) }) {
				old = i
			}
		}
		switch {
		case old < 0:
			a.fresh = append(a.fresh, g.Key())
		case was[old].Runs:
			runs = append(runs, g)
			a.running = append(a.running, g.Key())
			if f := was[old].Stuck; f != nil {
				a.stuck = append(a.stuck, cluster.SavedStuck{Group: g.Key(), Time: f.Time, Reason: f.Reason})
			}
			for _, r := range g.Resources {
				kept[r.Word] = true
			}
		case was[old].Home != g.Node:
			a.moved = append(a.moved, g.Key())
		}
	}
	up := map[string]bool{}
	for _, w := range was {
		if !w.Runs {
			continue
		}
		carried := false
		for _, r := range w.Resources {
			if gone := !kept[r.Word]; gone || carried {
				a.stops = append(a.stops, resource.Resource{Word: r.Word, Script: r.Script, Args: r.Args})
				carried = carried || gone && slices.Contains(carriers, r.Script)
			} else {
				up[r.Word] = true
			}
		}
	}
	for _, g := range runs {
		for _, r := range g.Resources {
			switch {
			case up[r.Word]:
			case elsewhere[r.Word]:
				a.others = append(a.others, r.Word)
			default:
				a.starts[g.Key()] = append(a.starts[g.Key()], r)
			}
		}
		if len(a.starts[g.Key()]) > 0 {
			a.changed = append(a.changed, g.Key())
		}
	}
	return a
}

func has(g resource.Group, word string) bool {
	return slices.ContainsFunc(g.Resources, func(r resource.Resource) bool { return r.Word == word })
}

// heldBy is what the next run must know: what runs here, and the haresources by which it was
// started.
func (d *Daemon) heldBy(s cluster.Saved) state.Held {
	h := state.Held{Class: s.Held.String(), Took: s.Took.String(), Groups: s.Groups, Idle: s.Idle, Dead: s.Dead,
		PerGroup: s.PerGroup, Pinned: s.Pinned}
	for _, g := range d.groups {
		line := state.HeldGroup{Home: g.Node, Runs: slices.Contains(s.Groups, g.Key())}
		for _, r := range g.Resources {
			line.Resources = append(line.Resources, state.HeldResource{Word: r.Word, Script: r.Script, Args: r.Args})
		}
		if i := slices.IndexFunc(s.Stuck, func(x cluster.SavedStuck) bool { return x.Group == g.Key() }); i >= 0 {
			line.Stuck = &state.HeldFailure{Time: s.Stuck[i].Time, Reason: s.Stuck[i].Reason}
		}
		h.Lines = append(h.Lines, line)
	}
	for _, v := range s.Services {
		h.Services = append(h.Services, state.HeldService{Group: v.Group, Resource: v.Resource, Starts: v.Memory.Starts, Failures: v.Memory.Failures,
			Pauses: v.Memory.Pauses, Reason: v.Reason, Marked: v.Marked, Stopped: v.Stopped, Failing: v.Failing})
	}
	for _, f := range s.FailedStops {
		h.FailedStops = append(h.FailedStops, state.HeldStop{Node: f.Node, Group: f.Group, HeldFailure: state.HeldFailure{Time: f.Time, Reason: f.Reason}})
	}
	return h
}

func savedFailedStops(list []state.HeldStop) (out []cluster.SavedFailedStop) {
	for _, f := range list {
		out = append(out, cluster.SavedFailedStop{Node: f.Node, SavedStuck: cluster.SavedStuck{Group: f.Group, Time: f.Time, Reason: f.Reason}})
	}
	return out
}

// savedServices reads that back.
func savedServices(list []state.HeldService) (out []cluster.SavedService) {
	for _, v := range list {
		out = append(out, cluster.SavedService{Group: v.Group, Resource: v.Resource, Reason: v.Reason, Marked: v.Marked, Stopped: v.Stopped, Failing: v.Failing,
			Memory: monitor.Memory{Starts: v.Starts, Failures: v.Failures, Pauses: v.Pauses}})
	}
	return out
}

// changedGroups compares the file of the run before with ours.
func (d *Daemon) changedGroups(was []state.HeldGroup, s *cluster.Saved) {
	a := adapt(was, d.groups)
	d.adapt = a
	s.Groups, s.Stuck = a.running, a.stuck
	s.Changed, s.New, s.Moved, s.Leftovers = a.changed, a.fresh, a.moved, len(a.stops) > 0
	for _, word := range a.others {
		d.log.Warnf("%s is not started: another node may still run it under its old haresources; reload that node, then start the group here with "+
			"\"/usr/share/heartbeat/ResourceManager takegroup %s\"", word, word)
	}
}

// adaptGroups is the job of the changes in running groups.
func (d *Daemon) adaptGroups(groups []int, env []string, done *cluster.JobDone) {
	o := resource.GroupOptions{Env: env}
	if len(d.adapt.stops) > 0 {
		old := resource.Group{Node: d.conf.HA.Node, Resources: d.adapt.stops}
		d.announcer.Remove(addresses.Of(old)...)
		if res := d.runner.GiveGroup(context.WithoutCancel(d.ctx), old, o); !res.OK {
			d.log.Errorf("resources that were removed from haresources may still run here: %s", failure(cluster.Release, res))
		}
	}
	for _, i := range groups {
		g := d.groups[i]
		more := d.adapt.starts[g.Key()]
		res := d.runner.CompleteGroup(d.ctx, g, more, o)
		if !res.OK {
			done.Failed = append(done.Failed, i)
			done.Reason, done.Exit = failure(cluster.Acquire, res), res.Result.Exit
		}
		d.announcer.Add(addresses.Of(g)...)
		d.addresses.Begin(i, g)
	}
}
