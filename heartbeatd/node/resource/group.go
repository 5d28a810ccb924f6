package resource

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/internal/pace"
)

// GroupOptions are the differences between the ways to a group operation.
type GroupOptions struct {
	// BelowHarc: the original comes here through rc.d (mach_down, ip-request-resp)
	// and then shows paths with a double slash: /etc/ha.d//resource.d/IPaddr.
	BelowHarc bool
	// Env is added to the scripts' environment: HA_NICEFAILBACK, HA_OSTATUS and the
	// fields of the message that caused this, as in rc.d scripts.
	Env []string
	// Keep leaves what was started of a group that cannot be started whole.
	Keep bool
	// Held: the caller has [Runner.Hold], and works on several groups at a time.
	Held bool
	// Stopped: the caller has no reason to believe that anything of the group runs here.
	Stopped bool
	// BeforeStop is called before each resource that GiveGroup stops. It may be nil.
	BeforeStop func(Resource)
}

// GroupResult is the end of a group operation.
type GroupResult struct {
	Group      Group
	OK         bool     // take: everything runs; give: everything was stopped
	Failed     Resource // the first that failed, if not OK
	Result     Result   // its last run
	Started    int      // take: start operations that were run (the others ran already)
	Part       int      // take with Keep: the first resource that does not run; 0: nothing was kept
	GaveUp     bool     // take: the group was given up again after a failed start
	StopFailed bool     // a resource could not be stopped and still runs: Emergency was called, but not by a restart
	Err        error    // cancelled before the end
	Duration   time.Duration
}

// TakeGroup starts the resources of a group from left to right: each is asked for
// its status first and skipped if it runs. A failed start gives up the whole group
// (right to left, started or not). What to do then (hb_standby after 30 s) is for
// the core to decide.
func (r *Runner) TakeGroup(ctx context.Context, g Group, o GroupOptions) GroupResult {
	begin := time.Now()
	out := GroupResult{Group: g}
	free, err := r.hold(ctx, o)
	if err != nil {
		out.Err = err
		return out
	}
	defer free()
	dir, env := r.o.HaDir, o.Env
	if o.BelowHarc {
		dir += "/"
	}
	env = r.env(dir, env)
	r.log(entityRM, "info", "Acquiring resource group: "+g.Words())
	r.orderGroup(ctx, g)
	out.OK = true
	seq := r.newSequence(g.Resources, dir, env, o.Stopped)
	for i, res := range g.Resources {
		r.followStamps(ctx, g, res)
		endBoost := r.boostStart(g, i)
		run, started := seq.take(ctx, i)
		endBoost()
		if started {
			out.Started++
		}
		if run.OK() {
			continue
		}
		out.OK, out.Failed, out.Result = false, res, run
		if o.Keep && i > 0 && ctx.Err() == nil {
			if half := r.stopAgain(ctx, res, env); half.OK() { // what does not stop must not stay unnoticed
				r.log(entityRM, "ERROR", fmt.Sprintf("%s cannot be started: the resources before it in the group keep running", res.Word))
				out.Part = i
				break
			}
		}
		r.log(entityRM, "CRIT", "Giving up resources due to failure of "+res.Word)
		// What has begun must not stay: the release runs even if ctx has ended.
		give := r.release(context.WithoutCancel(ctx), g, dir, env, nil)
		out.GaveUp, out.StopFailed = true, give.StopFailed
		out.Err = ctx.Err()
		break
	}
	out.Duration = time.Since(begin)
	return out
}

// CancelPromotions ends the running starts of DRBD resources as their timeout would, and makes later ones fail.
func (r *Runner) CancelPromotions() { r.endPromotions() }

// takeOne makes one resource run. stopped is that of GroupOptions.
func (r *Runner) takeOne(ctx context.Context, res Resource, dir string, env []string, stopped bool) (run Result, started bool) {
	t, err := r.locate(ctx, res, dir)
	if err != nil {
		return r.noScript(res, "start", err), false
	}
	if res.Spec().Kind == catalog.Mirror {
		var cancel context.CancelFunc
		ctx, cancel = context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(r.promotions, cancel)()
	}
	if stopped && startChecksItself(t) {
		return r.doScript(ctx, t, "start", env), true
	}
	st, _, err := r.status(ctx, t, env)
	if err != nil {
		r.log(entityRM, "WARN", err.Error()+": starting it")
	}
	if st == up {
		return Result{Path: t.path, Args: withOp(t.pre, "status")}, false
	}
	return r.doScript(ctx, t, "start", env), true
}

// GiveGroup stops the resources of a group from right to left, without asking
// for status: a stop of what is stopped must succeed. A failed stop is repeated
// (1 s, 10 times); after that only a resource that is not running any more is
// passed over, otherwise the emergency action follows.
func (r *Runner) GiveGroup(ctx context.Context, g Group, o GroupOptions) GroupResult {
	begin := time.Now()
	free, err := r.hold(ctx, o)
	if err != nil {
		return GroupResult{Group: g, Err: err}
	}
	defer free()
	dir := r.o.HaDir
	if o.BelowHarc {
		dir += "/"
	}
	out := r.release(ctx, g, dir, r.env(dir, o.Env), o.BeforeStop)
	out.Duration = time.Since(begin)
	return out
}

func (r *Runner) release(ctx context.Context, g Group, dir string, env []string, before func(Resource)) GroupResult {
	out := GroupResult{Group: g, OK: true}
	r.log(entityRM, "info", "Releasing resource group: "+g.Words())
	for _, res := range slices.Backward(g.Resources) {
		if before != nil {
			before(res)
		}
		if r.o.BeforeRelease != nil {
			r.o.BeforeRelease(res)
		}
		run, err := r.stopOne(ctx, res, dir, env)
		r.saveStamps(ctx, g, res)
		if err != nil {
			out.OK, out.Failed, out.Result, out.Err = false, res, run, err
			return out
		}
		if run.OK() {
			continue
		}
		t, err := r.locate(ctx, res, dir)
		st := down
		if err == nil {
			st, _, err = r.status(ctx, t, env)
		}
		if ctx.Err() != nil {
			out.OK, out.Failed, out.Result, out.Err = false, res, run, ctx.Err()
			return out
		}
		if st == down && !run.Unfinished() && !errors.Is(run.Err, errAddressLeft) {
			r.log(entityRM, "ERROR", fmt.Sprintf("Resource script for %s probably not LSB-compliant.", res.Word))
			r.log(entityRM, "WARN", fmt.Sprintf("it (%s) MUST succeed on a stop when already stopped", res.Word))
			r.log(entityRM, "WARN", "Machine reboot narrowly avoided!")
			continue
		}
		switch {
		case err != nil: // no answer is not "stopped"
			r.log(entityRM, "ERROR", err.Error())
		case st == down:
			r.log(entityRM, "ERROR", fmt.Sprintf("the stop of %s was interrupted, so its result is unknown", res.Word))
		}
		if out.OK {
			out.Failed, out.Result = res, run
		}
		out.OK, out.StopFailed = false, true
		r.log(entityRM, "CRIT", "Resource STOP failure. Reboot required!")
		r.log(entityRM, "CRIT", "Killing heartbeat ungracefully!")
		r.o.Emergency(fmt.Sprintf("resource %s cannot be stopped", res.Word))
	}
	return out
}

// stopOne stops one resource with the retries. A script that cannot be found is
// not tried again: it will not appear by waiting. err: ctx ended.
func (r *Runner) stopOne(ctx context.Context, res Resource, dir string, env []string) (Result, error) {
	begin := time.Now()
	for retries := 0; ; retries++ {
		t, err := r.locate(ctx, res, dir)
		if err != nil {
			return r.noScript(res, "stop", err), nil
		}
		run := r.ensureAddressGone(res, r.stopOrKill(ctx, res, t, env))
		if run.OK() || (r.o.StopRetryMax > 0 && retries >= r.o.StopRetryMax) {
			return run, nil
		}
		if retries == 0 { // the retries may take hours, or never end
			defer r.reportAfter(operationName(t, "stop"), begin, cmp.Or(max(r.o.StopTimeout, 0), HungWithoutTimeout))()
		}
		if !pace.Sleep(ctx, r.o.StopRetryWait) {
			return run, ctx.Err()
		}
		r.log(entityRM, "info", fmt.Sprintf("Retrying failed stop operation [%s]", res.Word))
	}
}

// GroupState is the answer of StatGroup: NONE, SOME or ALL.
type GroupState string

// States of a group, as "ResourceManager statgroup" prints them.
const (
	GroupNone GroupState = "NONE"
	GroupSome GroupState = "SOME"
	GroupAll  GroupState = "ALL"
)

// StatGroup asks the resources of a group for their status until the answer is
// known. An empty group is NONE; a resource without an answer counts as stopped.
func (r *Runner) StatGroup(ctx context.Context, g Group) GroupState {
	var ups, downs int
	for _, res := range g.Resources {
		if ok, _, _ := r.Status(ctx, res); ok {
			ups++
		} else {
			downs++
		}
		if ups > 0 && downs > 0 {
			return GroupSome
		}
	}
	if ups > 0 {
		return GroupAll
	}
	return GroupNone
}

// Hold waits until no group operation runs, and keeps others away until free is called. Its
// holder may take and give groups side by side, with the option Held.
func (r *Runner) Hold(ctx context.Context) (free func(), err error) {
	return r.unlockGroups, r.lockGroups(ctx)
}

func (r *Runner) hold(ctx context.Context, o GroupOptions) (free func(), err error) {
	if o.Held {
		return func() {}, ctx.Err()
	}
	return r.Hold(ctx)
}

func (r *Runner) lockGroups(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	select {
	case r.groups <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (r *Runner) unlockGroups() { <-r.groups }
