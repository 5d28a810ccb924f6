package daemon

import (
	"bufio"
	"context"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/internal/catalog"
	"example.org/classicha.git/heartbeatd/internal/drill/drillstate"
	"example.org/classicha.git/heartbeatd/resource"
	"example.org/classicha.git/internal/pace"
	"example.org/classicha.git/internal/proc"
)

// This file is the daemon's part of hb_drill --standby: it runs the schedule, shows the results, and keeps a drill out of
// the cluster's way.

const (
	readDrillsEvery = 2 * time.Second
	// abortDrillLimit is the most that a drill can delay a failover.
	abortDrillLimit = 2 * time.Second
)

type drills struct {
	views  atomic.Pointer[[]cluster.DrillView]
	strays sync.Map // whether each resource, by its word, ran here when it was last asked without a drill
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

// watchDrills reads the results from their files, so a drill that an operator has started counts like a scheduled one.
func (d *Daemon) watchDrills() {
	trackers := make([]*drillstate.Tracker, len(d.groups))
	for i := range trackers {
		trackers[i] = &drillstate.Tracker{Group: d.conf.Resources.Groups[i], Drill: d.conf.DrillOf(i)}
	}
	var (
		reported []cluster.Trouble
		running  *drillstate.Tracker
		attempts = make(chan drillstate.Result, 1)
	)
	for d.view.Load() == nil && d.ctx.Err() == nil {
		pace.Sleep(d.ctx, 20*time.Millisecond)
	}
	for d.ctx.Err() == nil {
		if troubles := d.readDrills(trackers); !slices.Equal(troubles, reported) {
			reported = troubles
			d.post(cluster.HostTroubles{Source: "drill", List: troubles})
		}
		if t := drillstate.MostDue(time.Now(), trackers); t != nil && running == nil && drillstate.LockIn(d.paths.Run).Holder() == 0 {
			running = t
			d.spawn(func() { attempts <- d.runDrill(t.Group.Home + "/" + d.secrets.Text(t.Group.Key)) })
		}
		select {
		case attempt := <-attempts:
			d.readDrills(trackers) // A new result would erase the attempt.
			running.Attempted(attempt)
			running = nil
		case <-time.After(readDrillsEvery):
		case <-d.ctx.Done():
		}
	}
}

func (d *Daemon) readDrills(trackers []*drillstate.Tracker) (troubles []cluster.Trouble) {
	var views []cluster.DrillView
	for _, t := range trackers {
		last, err := drillstate.FileOf(d.paths.Run, t.Group).Load()
		now := time.Now()
		t.Observe(now, d.view.Load(), last, err)
		troubles = append(troubles, t.Troubles(now, d.conf.HA.Node)...)
		if view, ok := t.View(now); ok {
			views = append(views, view)
		}
	}
	d.drills.views.Store(&views)
	return troubles
}

// runDrill runs hb_drill --standby and logs its output. The result is zero if the command has stored a verdict.
func (d *Daemon) runDrill(group string) drillstate.Result {
	notRun := func(why string) drillstate.Result {
		return drillstate.Result{Outcome: drillstate.NotRun, Reason: why, Ended: time.Now()}
	}
	cmd := exec.CommandContext(d.ctx, "/proc/self/exe", "--standby", "--", group)
	cmd.Args[0], cmd.Env = "hb_drill", childEnv(d.conf, d.paths)
	out, err := cmd.StdoutPipe()
	if err != nil {
		return notRun(err.Error())
	}
	cmd.Stderr = cmd.Stdout
	if err := d.starter.Start(cmd); err != nil {
		return notRun(err.Error())
	}
	defer context.AfterFunc(d.ctx, func() { _ = out.Close() })()
	last := "hb_drill printed nothing"
	for lines := bufio.NewScanner(out); lines.Scan(); {
		last = d.cleanOutput(lines.Text())
		d.log.Infof("hb_drill: %s", last)
	}
	_ = proc.Wait(d.ctx, cmd)
	word, reason, _ := strings.Cut(last, ": ")
	switch outcome := drillstate.Outcome(word); outcome {
	case drillstate.Passed, drillstate.Incomplete, drillstate.Failed:
		return drillstate.Result{}
	case drillstate.NotRun, drillstate.Aborted:
		return drillstate.Result{Outcome: outcome, Reason: reason, Ended: time.Now()}
	}
	return notRun("hb_drill ended after: " + last)
}

func (d *Daemon) viewDrills(v *cluster.View) {
	if views := d.drills.views.Load(); views != nil {
		v.Drills = *views
	}
}
