package resource

import (
	"context"
	"slices"
	"strings"
	"time"
)

// RestartGroup stops the resources of a running group from the last to the one with the index
// from, and starts them again. A stop that fails is no emergency, since the group stays here:
// nothing is started then. A start that fails ends the restart, and what runs stays.
func (r *Runner) RestartGroup(ctx context.Context, g Group, from int, o GroupOptions) GroupResult {
	begin := time.Now()
	out := GroupResult{Group: g}
	free, err := r.hold(ctx, o)
	if err != nil {
		out.Err = err
		return out
	}
	defer free()
	env := r.env(r.o.HaDir, o.Env)
	part := Group{Node: g.Node, Resources: g.Resources[from:]}
	r.log(entityRM, "info", "Restarting resources: "+strings.TrimPrefix(part.Words(), g.Node+" "))
	r.restart(ctx, part, env, &out)
	out.Duration = time.Since(begin)
	return out
}

func (r *Runner) restart(ctx context.Context, part Group, env []string, out *GroupResult) {
	for i, res := range slices.Backward(part.Resources) {
		if i == 0 && r.onlyAnInstanceCrashed(ctx, res) {
			break // The start leaves the other instances alone.
		}
		if run := r.stopAgain(context.WithoutCancel(ctx), res, env); !run.OK() { // half a stop helps nobody
			out.Failed, out.Result, out.StopFailed = res, run, true
			return
		}
	}
	for _, res := range part.Resources {
		if out.Err = ctx.Err(); out.Err != nil {
			return
		}
		run, started := r.takeOne(ctx, res, r.o.HaDir, env, false)
		if started {
			out.Started++
		}
		if !run.OK() {
			out.Failed, out.Result = res, run
			return
		}
	}
	out.OK = true
}

// restartStops is how often a restart tries to stop a resource. A service that hangs makes its script wait
// for long, each time, and is away meanwhile: what comes next may help more.
const restartStops = 2

// stopAgain stops a resource that may have ended by itself: some scripts fail then, and waiting
// for their success would make the outage longer.
func (r *Runner) stopAgain(ctx context.Context, res Resource, env []string) Result {
	t, err := r.locate(ctx, res, r.o.HaDir)
	if err != nil {
		return Result{Path: res.Script, Args: withOp(res.Args, "stop"), Exit: 1, Err: err}
	}
	for try := 1; ; try++ {
		run := r.stopOrKill(ctx, res, t, env)
		if run.OK() || run.Unfinished() {
			return run
		}
		if st, _, err := r.status(ctx, t, env); err == nil && st == down {
			return Result{Path: run.Path, Args: run.Args}
		}
		if try == restartStops {
			return run
		}
		time.Sleep(r.o.StopRetryWait)
		r.log(entityRM, "info", "Retrying failed stop operation ["+res.Word+"]")
	}
}
