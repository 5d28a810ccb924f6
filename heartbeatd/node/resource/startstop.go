package resource

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"

	"example.org/classicha.git/heartbeatd/node/startlog"
)

const entityRM = "ResourceManager"

// Start runs the start operation of one resource and logs it as ResourceManager
// does. It does not ask for status first.
func (r *Runner) Start(ctx context.Context, res Resource) Result {
	return r.operate(ctx, res, "start", r.o.HaDir, nil)
}

// Stop runs the stop operation of one resource, once.
func (r *Runner) Stop(ctx context.Context, res Resource) Result {
	return r.operate(ctx, res, "stop", r.o.HaDir, nil)
}

func (r *Runner) operate(ctx context.Context, res Resource, op, dir string, extra []string) Result {
	t, err := r.locate(ctx, res, dir)
	if err != nil {
		return r.noScript(res, op, err)
	}
	return r.doScript(ctx, t, op, r.env(dir, extra))
}

// noScript logs that a resource has no script, and is the result of the operation.
func (r *Runner) noScript(res Resource, op string, err error) Result {
	r.log(entityRM, "ERROR", "Cannot locate resource script "+res.Script)
	return Result{Path: res.Script, Args: withOp(res.Args, op), Exit: 1, Err: err}
}

// doScript is one run of start or stop with the lines around it. The blank after
// the path stays when there are no arguments, as in the original.
func (r *Runner) doScript(ctx context.Context, t target, op string, env []string) Result {
	p := program{path: t.path, limit: r.o.StartTimeout}
	if op == "stop" {
		p.limit = r.o.StopTimeout
	}
	p.env = append(env, agentEnv(p.limit)...)
	call := fmt.Sprintf("%s %s %s", t.shown, Resource{Args: t.pre}.argText(), op)
	if t.script {
		p.args = withOp(t.pre, op)
		if op == "start" {
			p.env = append(p.env, startMark(t))
		}
	} else {
		p.args = []string{op, t.unit}
		call = "systemctl " + op + " " + t.unit
	}
	p.name, p.exclusive = operationName(t, op), fmt.Sprintf("resource %q %q %q", filepath.Clean(t.path), t.unit, t.pre)
	r.log(entityRM, "info", "Running "+call)
	r.log(entityRM, "debug", "Starting "+call)
	var res Result
	if op == "start" && t.database != nil && p.limit > 0 {
		res = r.startDatabase(ctx, t, p)
	} else {
		res = r.carryOut(ctx, t, op, p)
	}
	r.log(entityRM, "debug", fmt.Sprintf("%s done. RC=%d", call, res.Exit))
	if res.Err != nil {
		r.log(entityRM, "ERROR", fmt.Sprintf("%s: %v", call, res.Err))
	}
	if !res.OK() {
		r.log(entityRM, "ERROR", fmt.Sprintf("Return code %d from %s", res.Exit, t.shown))
		for _, l := range Lines(res.Output, 5) {
			r.log(entityRM, "info", "output: "+l)
		}
	}
	return res
}

// operationName names a start or stop for the operator. It leaves out the arguments, which may be secret.
func operationName(t target, op string) string {
	return op + " of " + cmp.Or(t.unit, filepath.Base(t.path))
}

// carryOut runs the program of an operation. Where systemd runs the service, its word
// decides how that went.
func (r *Runner) carryOut(ctx context.Context, t target, op string, p program) Result {
	if t.unit == "" {
		return r.run(ctx, p)
	}
	defer r.unblocking(ctx, t.unit)()
	if op == "stop" {
		if r.freeToStop(ctx, t) {
			return Result{Path: p.path, Args: p.args}
		}
		p.limit = r.stopLimit(ctx, t)
		return r.stopped(ctx, t, r.run(ctx, p), p.limit)
	}
	if err := r.startable(ctx, t); err != nil {
		return Result{Path: p.path, Args: p.args, Exit: 1, Err: err}
	}
	logs := startlog.Before(startlog.Dir, t.unit)
	res := r.run(ctx, p)
	if res.OK() {
		res = r.started(ctx, t, res, p.limit)
	}
	return r.explainStart(ctx, t.unit, logs, res)
}
