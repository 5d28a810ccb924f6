package resource

import "context"

// CompleteGroup starts, in order, resources that a running group has more than before. Unlike a
// failed start of the whole group, one that fails here takes nothing else down: what runs goes
// on, and the rest is not started. Part is the index in more of the one that failed.
func (r *Runner) CompleteGroup(ctx context.Context, g Group, more []Resource, o GroupOptions) GroupResult {
	out := GroupResult{Group: g, OK: true}
	free, err := r.hold(ctx, o)
	if err != nil {
		out.OK, out.Err = false, err
		return out
	}
	defer free()
	env := r.env(r.o.HaDir, o.Env)
	r.log(entityRM, "info", "Completing resource group: "+g.Words())
	seq := r.newSequence(more, r.o.HaDir, env, false)
	for i, res := range more {
		r.followStamps(ctx, g, res)
		run, started := seq.take(ctx, i)
		if started {
			out.Started++
		}
		if run.OK() {
			continue
		}
		out.OK, out.Failed, out.Result, out.Part = false, res, run, i
		r.release(context.WithoutCancel(ctx), Group{Node: g.Node, Resources: []Resource{res}}, r.o.HaDir, env, nil)
		break
	}
	return out
}
