package hosttest

import (
	"context"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/service/drillstate"
)

// Drills are the standby drills of a node.
type Drills struct {
	Sandbox func(group string) drillstate.Result // Without it, each drill passes.
	drilled map[string]drillstate.Result
}

func (h *twin) Drill(ctx context.Context, group string) (r drillstate.Result, err error) {
	err = h.withDaemon(ctx, "Drill", func(d *Daemon) error {
		i, err := d.conf.FindGroup(group)
		if err != nil {
			return err
		}
		if r.Outcome = drillstate.Passed; h.Sandbox != nil {
			r = h.Sandbox(group)
		}
		r.Ended = time.Now()
		if h.drilled == nil {
			h.drilled = map[string]drillstate.Result{}
		}
		if r.Outcome != drillstate.NotRun {
			h.drilled[d.conf.Resources.Groups[i].Key] = r
		}
		return nil
	})
	return r, err
}

func (w *World) showDrills(v *cluster.View, n *Node) {
	for i, g := range v.Groups {
		if n.Daemon.conf.DrillOf(i).Auto {
			v.Drills = append(v.Drills, cluster.DrillView{Group: g.Key, Home: g.Home, Auto: true, Ended: n.drilled[g.Key].Ended, Result: string(n.drilled[g.Key].Outcome)})
		}
		for _, member := range w.members() {
			if r := member.drilled[g.Key]; r.Outcome == drillstate.Failed && g.Owner != member.Name {
				v.Troubles = append(v.Troubles, problem.Trouble{Node: member.Name, Kind: drillstate.KindFailed, Subject: g.Key, Text: r.Reason})
			}
		}
	}
}
