package daemon

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/daemon/ctl"
	"example.org/classicha.git/heartbeatd/daemon/internal/addresses"
	"example.org/classicha.git/heartbeatd/message"
	"example.org/classicha.git/heartbeatd/resource"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/proc"
)

// run works through a job in a goroutine. The core has one at a time.
func (d *Daemon) run(a cluster.Run) {
	d.jobRuns = true
	stopped := !slices.ContainsFunc(a.Groups, func(i int) bool { return slices.Contains(d.mayRun, d.groups[i].Key()) })
	d.jobBegins(a)
	for i, w := range d.watched {
		w.killable.Store(slices.Contains(a.Kill, i))
	}
	groups := append([]int(nil), a.Groups...)
	env := append(modeEnv(d.conf, d.ownStatus()), ctl.JobEnv+"="+d.jobMark())
	checks, atOnce := d.droppedChecks(groups), extOf(d.conf).GroupsAtOnce
	listed := d.runningSaved
	d.spawn(func() {
		defer d.watchJob()()
		if listed != nil {
			<-listed
		}
		d.abortDrill()
		awaitChecks(checks)
		d.post(d.job(a, groups, env, atOnce, stopped))
	})
}

// job starts or stops the groups in their order, atOnce at a time, and tells the loop of each.
// stopped means that none of them ran before the job.
func (d *Daemon) job(a cluster.Run, groups []int, env []string, atOnce int, stopped bool) cluster.JobDone {
	done := cluster.JobDone{Job: a.Job}
	switch a.Kind {
	case cluster.Adapt:
		d.adaptGroups(groups, env, &done)
		return done
	case cluster.Restore:
		for _, i := range groups {
			if err := d.addresses.Restore(d.ctx, i, env); err != nil {
				done.Failed, done.Reason = append(done.Failed, i), err.Error()
			}
		}
		return done
	case cluster.Restart:
		d.restart(a, groups, env, &done)
		return done
	}
	results := make([]resource.GroupResult, len(groups))
	d.sideBySide(len(groups), atOnce, func(n int, o resource.GroupOptions) {
		o.Env, o.Stopped = env, stopped
		if a.Kind == cluster.Acquire {
			results[n] = d.take(a, groups[n], o)
		} else {
			results[n] = d.give(groups[n], o)
		}
	})
	homes := map[string]bool{}
	for n, res := range results {
		if a.Taking && res.Group.Node != d.conf.HA.Node {
			homes[res.Group.Node] = true
		}
		if res.Part > 0 {
			done.Parts = append(done.Parts, cluster.Part{Group: groups[n], From: res.Part})
		} else if !res.OK {
			done.Failed = append(done.Failed, groups[n])
		}
		if a.Kind == cluster.Acquire && res.StopFailed {
			done.Stuck = append(done.Stuck, groups[n])
		}
		if !res.OK && done.Reason == "" {
			done.Reason, done.Exit = failure(a.Kind, res), res.Result.Exit
		}
	}
	for home := range homes {
		nice := proc.Getenv(env, "HA_NICEFAILBACK") == "yes"
		d.runner.MachDownDone(home, nice)
	}
	return done
}

// sideBySide calls f for each of count groups in their order, while at most atOnce of the calls
// go on.
func (d *Daemon) sideBySide(count, atOnce int, f func(n int, o resource.GroupOptions)) {
	if atOnce <= 1 || count <= 1 {
		for n := range count {
			f(n, resource.GroupOptions{})
		}
		return
	}
	// Other operations wait as long as a script may take; they need no end of theirs from us.
	if free, err := d.runner.Hold(context.Background()); err == nil {
		defer free()
	}
	slots := make(chan struct{}, atOnce)
	var all sync.WaitGroup
	for n := range count {
		slots <- struct{}{}
		all.Go(func() {
			f(n, resource.GroupOptions{Held: true})
			<-slots
		})
	}
	all.Wait()
}

// take starts a group and looks after its addresses from then on.
func (d *Daemon) take(a cluster.Run, i int, o resource.GroupOptions) resource.GroupResult {
	g := d.groups[i]
	if a.Taking && g.Node != d.conf.HA.Node {
		d.logScript(resource.Line{Entity: "mach_down", Level: "info", Text: "Taking over resource group " + g.Key()})
	}
	// The original starts groups from rc.d scripts, but not in a standby.
	o.BelowHarc, o.Keep = !a.Direct, slices.Contains(a.Keep, i)
	res := d.runner.TakeGroup(d.ctx, g, o)
	state := cluster.GroupRunning
	if res.Part > 0 {
		g.Resources = g.Resources[:res.Part]
	}
	if res.StopFailed {
		state = cluster.GroupStuck
	} else if !res.OK && res.Part == 0 {
		state = cluster.GroupFailed
	} else {
		d.announcer.Keep(addresses.Of(g)...)
		d.addresses.Begin(i, g)
	}
	d.post(cluster.GroupChanged{Group: i, State: state})
	return res
}

// give stops a group.
func (d *Daemon) give(i int, o resource.GroupOptions) resource.GroupResult {
	g := d.groups[i]
	d.addresses.End(i)
	d.announcer.Remove(addresses.Of(g)...)
	res := d.runner.GiveGroup(context.WithoutCancel(d.ctx), g, o)
	state := cluster.GroupStopped
	if !res.OK {
		state = cluster.GroupStuck
	}
	d.post(cluster.GroupChanged{Group: i, State: state})
	return res
}

// failure is one sentence for people.
func failure(k cluster.JobKind, res resource.GroupResult) string {
	op := "start"
	if k == cluster.Release {
		op = "stop"
	}
	switch {
	case res.Failed.Word == "":
		return fmt.Sprintf("%s of %s: %v", op, res.Group.Key(), res.Err)
	case res.Result.Err != nil:
		return fmt.Sprintf("%s of %s: %v", op, res.Failed.Word, res.Result.Err)
	}
	text := fmt.Sprintf("%s of %s: exit code %d", op, res.Failed.Word, res.Result.Exit)
	if why := resource.Cause(res.Result.Output); why != "" {
		text += ": " + why
	}
	return text
}

const (
	// maxWaitingRC bounds what a peer can make us remember while a job runs.
	maxWaitingRC = 256
	// firstAnswers is how long after a job nothing else is started: clients have waited for the
	// services, which shall have the processors for a moment.
	firstAnswers = 100 * time.Millisecond
)

// releaseRC hands rc.d jobs to the runner, which queues them. While a job runs they
// wait here: no script of an administrator shall delay a takeover.
func (d *Daemon) releaseRC() {
	if d.jobRuns || len(d.waitingRC) == 0 || d.runner == nil || time.Since(d.jobEndedAt) < firstAnswers {
		return
	}
	env := modeEnv(d.conf, d.ownStatus())
	for _, a := range d.waitingRC {
		d.runner.RunRC(a.Type, stringFields(a.Msg), env...)
	}
	clear(d.waitingRC)
	d.waitingRC = d.waitingRC[:0]
}

// stringFields are the fields that scripts get as HA_<name>.
func stringFields(m *message.Message) [][2]string {
	var out [][2]string
	for _, f := range m.Fields {
		if f.Kind == message.String {
			out = append(out, [2]string{f.Name, string(f.Value)})
		}
	}
	return out
}

// ownStatus is our status as scripts know it: what was published last, which is the
// past by 50 ms at most.
func (d *Daemon) ownStatus() string {
	if v := d.view.Load(); v != nil {
		return v.Status
	}
	return cluster.StatusUp.String()
}

// announce repeats the announcements of the groups that run here.
func (d *Daemon) announce(groups []int) {
	var ips []netip.Addr
	for _, i := range groups {
		ips = append(ips, addresses.Of(d.groups[i])...)
	}
	if len(ips) == 0 {
		return
	}
	d.log.Log(hlog.Info, fmt.Sprintf("announcing %d address(es) of this node again", len(ips)))
	d.spawn(func() { d.announcer.Add(ips...) })
}

// prepareUnits has systemd leave the services of all groups to us, and says what of its
// settings is against that.
func (d *Daemon) prepareUnits(groups []resource.Group) {
	d.runner.Order(d.ctx, groups...)
	for _, g := range groups {
		for _, p := range d.runner.UnitProblems(d.ctx, g) {
			d.log.Warnf("%s: %s; %s", g.Resources[p.Resource].Word, p.Text, p.Remedy)
		}
	}
}
