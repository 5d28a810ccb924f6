// Package scripts carries out the jobs of the cluster core with the resource scripts, and records which groups may run,
// so that a daemon which follows a killed one finds them.
package scripts

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/plan"
	"example.org/classicha.git/heartbeatd/daemon/internal/addresses"
	"example.org/classicha.git/heartbeatd/daemon/internal/synhold"
	"example.org/classicha.git/heartbeatd/network/netaddr"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/internal/proc"
)

// AddressWatch looks after the virtual IPs of running groups.
type AddressWatch interface {
	Begin(group int, g resource.Group)
	End(group int)
	Again(groups []int)
	Restore(ctx context.Context, group int, env []string) error
}

// Executor runs jobs. Jobs of different groups may run side by side.
type Executor struct {
	Node      string
	Groups    []resource.Group
	Leftovers []plan.Resource // An edit has removed these from the running groups.
	AtOnce    int             // So many groups of one job are started or stopped side by side.
	Runner    *resource.Runner
	Announcer *netaddr.Announcer
	Addresses AddressWatch
	Post      func(cluster.Event)
	Log       func(resource.Line)

	mu     sync.Mutex // It guards the state of the failover in progress.
	taking int        // So many of its jobs run.
	more   bool       // Further jobs are queued.
	homes  []string   // These are the preferred nodes of its groups.
}

// Expect must be called for each job before Do, in the order in which the core has started the jobs.
func (e *Executor) Expect(run cluster.Run) {
	if !run.Taking {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.taking, e.more = e.taking+1, run.More
	for _, i := range run.Groups {
		if home := e.Groups[i].Node; home != e.Node && !slices.Contains(e.homes, home) {
			e.homes = append(e.homes, home)
		}
	}
}

// Present returns group i without its absent resources, and the index in the line of each resource that is left.
func (e *Executor) Present(i int, absent []model.ResourceAt) (g resource.Group, indices []int) {
	g.Node = e.Groups[i].Node
	for at, r := range e.Groups[i].Resources {
		if !slices.Contains(absent, model.ResourceAt{Group: i, Resource: at}) {
			g.Resources, indices = append(g.Resources, r), append(indices, at)
		}
	}
	return g, indices
}

// job is one run of the Executor.
type job struct {
	*Executor
	run     cluster.Run
	options resource.GroupOptions
	done    cluster.JobDone
	clients *synhold.Holder
}

// Do runs a job to its end. stopped says that none of its groups ran before. clients may be nil.
func (e *Executor) Do(ctx context.Context, run cluster.Run, env []string, stopped bool, clients *synhold.Holder) cluster.JobDone {
	// The core decides which jobs exclude each other, so the runner's lock is not needed.
	j := job{e, run, resource.GroupOptions{Env: env, Stopped: stopped, Held: true}, cluster.JobDone{Job: run.Job}, clients}
	switch {
	case run.Kind == model.Adapt && len(run.Start) == 0:
		j.stopLeftovers(ctx)
	case run.Kind == model.Adapt:
		j.complete(ctx, run.Groups[0])
	case run.Kind == model.Restart:
		j.restart(ctx, run.Groups[0])
	case run.Kind == model.Restore:
		if err := e.Addresses.Restore(ctx, run.Groups[0], env); err != nil {
			j.done.Failed, j.done.Reason = run.Groups, err.Error()
		}
	default:
		j.moveGroups(ctx)
	}
	return j.done
}

// fail records the first failure of the job.
func (j *job) fail(kind model.JobKind, res resource.GroupResult) {
	if j.done.Reason == "" {
		j.done.Reason, j.done.Exit = failure(kind, res), res.Result.Exit
	}
}

// moveGroups starts or stops the groups in their order.
func (j *job) moveGroups(ctx context.Context) {
	move := j.take
	if j.run.Kind == model.Release {
		move = j.give
	}
	results, slots := make([]resource.GroupResult, len(j.run.Groups)), make(chan struct{}, max(j.AtOnce, 1))
	defer j.endTakeover()
	var all sync.WaitGroup
	for n, i := range j.run.Groups {
		slots <- struct{}{}
		all.Go(func() {
			results[n] = move(ctx, i)
			<-slots
		})
	}
	all.Wait()
	for n, res := range results {
		i := j.run.Groups[n]
		if res.Part > 0 {
			j.done.Parts = append(j.done.Parts, cluster.Part{Group: i, From: res.Part})
		} else if !res.OK {
			j.done.Failed = append(j.done.Failed, i)
			if kind := res.Failed.Spec().Kind; j.run.Kind == model.Acquire && kind != catalog.Mirror && kind != catalog.VirtualIP && kind != catalog.Route {
				j.done.Faulty = append(j.done.Faulty, i)
			}
		}
		if j.run.Kind == model.Acquire && res.StopFailed {
			j.done.Stuck = append(j.done.Stuck, i)
		}
		if !res.OK {
			j.fail(j.run.Kind, res)
		}
	}
}

// endTakeover logs the end of a failover when the last of its jobs ends.
func (j *job) endTakeover() {
	if !j.run.Taking {
		return
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.taking--; j.taking > 0 || j.more {
		return
	}
	for _, home := range j.homes {
		j.Runner.MachDownDone(home, proc.Getenv(j.options.Env, "HA_NICEFAILBACK") == "yes")
	}
	j.homes = nil
}

func (j *job) take(ctx context.Context, i int) resource.GroupResult {
	g, indices := j.Present(i, j.run.Absent)
	if j.run.Taking && g.Node != j.Node {
		j.Log(resource.Line{Entity: "mach_down", Level: "info", Text: "Taking over resource group " + g.Key()})
	}
	o := j.options // Heartbeat starts groups from rc.d scripts, except in a switchover.
	o.BelowHarc, o.Keep = !j.run.Direct, slices.Contains(j.run.Keep, i)
	started := j.clients.Start(ctx, g)
	res, state := j.Runner.TakeGroup(ctx, g, o), model.GroupRunning
	started(res.OK)
	if res.Part > 0 {
		g.Resources, res.Part = g.Resources[:res.Part], indices[res.Part]
	}
	switch {
	case res.StopFailed:
		state = model.GroupStuck
	case !res.OK && res.Part == 0:
		state = model.GroupFailed
	default:
		j.Announcer.Keep(addresses.Of(g)...)
		j.Addresses.Begin(i, g)
	}
	j.Post(cluster.GroupChanged{Group: i, State: state})
	return res
}

func (j *job) give(ctx context.Context, i int) resource.GroupResult {
	g := j.Groups[i]
	o, held := j.options, false
	endHold := func() {}
	defer func() { endHold() }()
	o.BeforeStop = func(res resource.Resource) { // A job can need long to stop, and clients are served meanwhile.
		if !held && !services.IsJobTrigger(res.Word) {
			held, endHold = true, j.clients.Stop(ctx, g)
		}
	}
	j.Addresses.End(i)
	j.Announcer.Remove(addresses.Of(g)...)
	res, state := j.Runner.GiveGroup(context.WithoutCancel(ctx), g, o), model.GroupStopped
	if !res.OK {
		state = model.GroupStuck
	}
	j.Post(cluster.GroupChanged{Group: i, State: state})
	return res
}

func (j *job) restart(ctx context.Context, i int) {
	g, indices := j.Present(i, j.run.Absent)
	from, _ := slices.BinarySearch(indices, j.run.From)
	if j.run.Only {
		end, _ := slices.BinarySearch(indices, j.run.From+1)
		g.Resources = g.Resources[:end]
	}
	ips := addresses.Of(resource.Group{Resources: g.Resources[from:]})
	if len(ips) > 0 { // They must not be restored while they are stopped on purpose.
		j.Addresses.End(i)
		j.Announcer.Remove(ips...)
	}
	if res := j.Runner.RestartGroup(ctx, g, from, j.options); !res.OK {
		j.done.Failed = j.run.Groups
		if res.StopFailed {
			j.fail(model.Release, res)
		}
		j.fail(model.Acquire, res)
	}
	if len(ips) > 0 {
		j.Announcer.Add(ips...)
		j.Addresses.Begin(i, g)
		j.Addresses.Again([]int{i})
	}
}

func (j *job) stopLeftovers(ctx context.Context) {
	old := resource.Group{Node: j.Node}
	for _, r := range j.Leftovers {
		old.Resources = append(old.Resources, resource.Resource{Word: r.Word, Script: r.Script, Args: r.Args})
	}
	if len(old.Resources) == 0 {
		return
	}
	j.Announcer.Remove(addresses.Of(old)...)
	if res := j.Runner.GiveGroup(context.WithoutCancel(ctx), old, j.options); !res.OK {
		j.fail(model.Release, res)
		j.done.Exit = cmp.Or(j.done.Exit, 1)
		j.Log(resource.Line{Entity: "heartbeat", Level: "ERROR", Text: "resources that were removed from haresources may still run here: " + j.done.Reason})
	}
}

// complete starts resources in a running group. The services after new storage are started again on it.
func (j *job) complete(ctx context.Context, i int) {
	g, indices := j.Present(i, j.run.Absent)
	var more []resource.Resource
	var places []int
	newStorage := false
	for n, r := range g.Resources {
		if kind := r.Spec().Kind; slices.Contains(j.run.Start, indices[n]) || newStorage && kind == catalog.Service {
			more, places, newStorage = append(more, r), append(places, indices[n]), newStorage || kind.IsStorage()
		}
	}
	absent := slices.Clone(j.run.Absent)
	if res := j.Runner.CompleteGroup(ctx, g, more, j.options); !res.OK {
		j.fail(model.Acquire, res)
		j.done.Failed, j.done.Absent = j.run.Groups, places[res.Part:]
		for _, at := range j.done.Absent {
			absent = append(absent, model.ResourceAt{Group: i, Resource: at})
		}
	}
	g, _ = j.Present(i, absent)
	j.Announcer.Add(addresses.Of(g)...)
	j.Addresses.Begin(i, g)
}

// failure describes a failed start or stop for the operator.
func failure(k model.JobKind, res resource.GroupResult) string {
	op := "start"
	if k == model.Release {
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
