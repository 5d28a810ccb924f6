package resource

import "context"

// CompleteGroup starts, in order, resources that a running group has more than before. Unlike a
// failed start of the whole group, one that fails here takes nothing else down: what runs goes
// on, and the rest is not started.
func (r *Runner) CompleteGroup(ctx context.Context, g Group, more []Resource, o GroupOptions) GroupResult {
	out := GroupResult{Group: g, OK: true}
	if err := r.lockGroups(ctx); err != nil {
		out.OK, out.Err = false, err
		return out
	}
	defer r.unlockGroups()
	env := r.env(r.o.HaDir, o.Env)
	r.log(entityRM, "info", "Completing resource group: "+g.Words())
	for _, res := range more {
		run, started := r.takeOne(ctx, res, r.o.HaDir, env, false)
		if started {
			out.Started++
		}
		if run.OK() {
			continue
		}
		out.OK, out.Failed, out.Result = false, res, run
		r.release(context.WithoutCancel(ctx), Group{Node: g.Node, Resources: []Resource{res}}, r.o.HaDir, env)
		break
	}
	return out
}
