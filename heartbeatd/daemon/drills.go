package daemon

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/daemon/internal/drillwatch"
	"example.org/classicha.git/heartbeatd/internal/catalog"
	"example.org/classicha.git/heartbeatd/internal/drill/drillstate"
	"example.org/classicha.git/heartbeatd/resource"
)

// This file is the daemon's part of hb_drill --standby: it connects package drillwatch, and keeps a drill out of
// the cluster's way.

const (
	// abortDrillLimit is the most that a drill can delay a failover.
	abortDrillLimit = 2 * time.Second
)

type drills struct {
	watch  atomic.Pointer[drillwatch.Watch] // nil on a single node
	files  atomic.Uint32                    // counts the changes of the compared files
	strays sync.Map                         // whether each resource, by its word, ran here when it was last asked without a drill
}

// abortDrill precedes every start and stop. A script that looks for its process by name would find the drill's.
func (d *Daemon) abortDrill() {
	if found, err := drillstate.LockIn(d.paths.Run).Abort(abortDrillLimit); err != nil {
		d.log.Warnf("the standby drill is aborted, but has not ended: %v; continuing without waiting for it", err)
	} else if found {
		d.log.Infof("the standby drill is aborted, because this node has to start or stop resources")
	}
}

// statusBesideDrill is Runner.Status for the search for strays. The host cannot see a drill's units, mounts and addresses,
// but it does see its processes. So a script that begins to report "running" during a drill is believed only afterwards.
func (d *Daemon) statusBesideDrill(ctx context.Context, r resource.Resource) (running bool, out string, err error) {
	lock := drillstate.LockIn(d.paths.Run)
	drilling := lock.Holder() != 0
	running, out, err = d.runner.Status(ctx, r)
	if running && (drilling || lock.Holder() != 0) && d.maySeeDrill(ctx, r) {
		before, _ := d.drills.strays.Load(r.Word)
		running, _ = before.(bool)
	}
	d.drills.strays.Store(r.Word, running)
	return running, out, err
}

func (d *Daemon) maySeeDrill(ctx context.Context, r resource.Resource) bool {
	if s := r.Spec(); s.Kind == catalog.VirtualIP || s.Kind.IsStorage() || s.NoDrill != "" {
		return false
	}
	q, err := d.runner.Question(ctx, r)
	return err == nil && q.Unit == ""
}

// recallDrills is part of the start. A restart in place finds the results in the runtime directory, and must not wait for the disk.
func (d *Daemon) recallDrills() {
	if d.opt.restart {
		return
	}
	for i := range d.groups {
		g := d.conf.Resources.Groups[i]
		if err := drillstate.FileOf(d.paths.State, g).CopyTo(drillstate.FileOf(d.paths.Run, g)); err != nil {
			d.log.Warnf("the last standby drill of %s cannot be shown: %v", g.Label(), err)
		}
	}
}

func (d *Daemon) watchDrills() {
	w := drillwatch.New(d.conf, drillwatch.Node{
		RunDir: d.paths.Run, StateDir: d.paths.State, Env: childEnv(d.conf, d.paths), Start: d.starter.Start,
		View: d.view.Load, Redact: d.secrets.Text, Files: d.drills.files.Load,
		VerbRuns: func() bool { return notedMachine{d}.VerbRuns("") },
		Log:      func(line string) { d.log.Infof("hb_drill: %s", d.cleanOutput(line)) },
		Report:   func(list []cluster.Trouble) { d.post(cluster.HostTroubles{Source: "drill", List: list}) },
	})
	d.drills.watch.Store(w)
	d.spawn(func() { w.Run(d.ctx) })
}

func (d *Daemon) viewDrills(v *cluster.View) {
	if w := d.drills.watch.Load(); w != nil {
		v.Drills, d.proofs.tracker.VerbRuns = w.Exchange(func(g int) (uint32, bool) { return d.proofs.tracker.OwnerFacts(time.Now(), g) })
	}
}
