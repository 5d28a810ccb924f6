package fencer

import (
	"context"
	"slices"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/pace"
)

const (
	// again is when devices are asked again at the latest while one does not work.
	again = time.Hour
	// soon is the interval after an interrupted round, and while a device reports a node as powered off: that warning
	// must end when the node is back. No login has failed in these cases, so the calls cannot lock an account.
	soon = time.Minute
	// retryPause is the time before a failed call is repeated. A busy BMC drops a request now and then.
	retryPause = 5 * time.Second
)

// interval returns the time between the tests of the devices. hb_init of 0.2.0 wrote "stonith_check 1d" together with
// status-off-on, so that a broken device could pass for a good one for a day. That pair counts as one minute.
func interval(ext *config.Ext) time.Duration {
	if ext.FenceInSteps && ext.StonithCheck == 24*time.Hour {
		return time.Minute
	}
	if ext.Proofs { // The proof of a failover needs a recent answer.
		return min(ext.StonithCheck, arbiter.FenceAnswerLasts/3)
	}
	return ext.StonithCheck
}

// retryInterval returns the longest time between the tests while a device fails. With proofs, the status should return
// to OK soon after a repair.
func retryInterval(ext *config.Ext) time.Duration {
	if ext.Proofs {
		return time.Minute
	}
	return again
}

// Watch asks the devices whom they reset and whether they work, now and from time to time.
func (f *Fencer) Watch(ctx context.Context) {
	f.watching.Store(true)
	var resuming sync.WaitGroup
	defer resuming.Wait()
	resume := sync.OnceFunc(func() { resuming.Go(func() { f.resumePowerOn(ctx) }) })
	for ctx.Err() == nil {
		f.Ask(ctx)
		resume() // The plugs are known now.
		if ctx.Err() == nil {
			f.uncovered()
		}
		var next <-chan time.Time
		if wait := f.every; wait > 0 {
			good, complete := f.check(ctx)
			if !good {
				wait = min(wait, f.retry)
			}
			discredited := slices.ContainsFunc(f.View(), func(d cluster.FenceDevice) bool { return d.Discredited })
			if !complete || discredited || len(f.reportedOff()) > 0 {
				wait = min(wait, soon)
			}
			next = time.After(wait)
		}
		f.await(ctx, next)
	}
}

// await serves Relist and Recheck until next fires, or until a node is heard whose devices need a test.
func (f *Fencer) await(ctx context.Context, next <-chan time.Time) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-next:
			return
		case <-time.After(pace.Aligned(time.Second)):
			if next != nil && f.untested() {
				return
			}
		case <-f.relist:
			f.Ask(ctx)
		case <-f.recheck:
			f.Ask(ctx)
			f.check(ctx)
		}
	}
}

// Relist makes Watch fetch the lists again. The operator may have repaired a device or renamed an outlet.
func (f *Fencer) Relist() {
	select {
	case f.relist <- struct{}{}:
	default:
	}
}

// Recheck makes Watch call the status of the devices now if one has failed. Otherwise the warning about a device
// that the operator has repaired would last until the next check, which can be an hour away.
func (f *Fencer) Recheck() {
	if !slices.ContainsFunc(f.View(), func(d cluster.FenceDevice) bool { return d.State == cluster.FenceFailed }) {
		return
	}
	select {
	case f.recheck <- struct{}{}:
	default:
	}
}

// round starts a series of calls that a reset interrupts. The caller calls stop when it is done.
func (f *Fencer) round(ctx context.Context) (_ context.Context, stop context.CancelFunc) {
	ctx, stop = context.WithCancel(ctx)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.stop = stop
	if f.resets > 0 {
		stop()
	}
	return ctx, stop
}

// session runs one call of a round. A reset waits for the end of the call, because many devices allow only one login.
func (f *Fencer) session(ctx context.Context, call func()) {
	select {
	case f.busy <- struct{}{}:
		defer func() { <-f.busy }()
		if ctx.Err() == nil {
			call()
		}
	case <-ctx.Done():
	}
}

// query is session for a call whose failure raises a warning. Under Watch, a device that has worked so far gets a second
// attempt. One that has failed gets none, because more failed logins could lock its account.
func (f *Fencer) query(ctx context.Context, d fence.Device, node string, call func() (answered bool)) {
	var answered bool
	f.session(ctx, func() { answered = call() })
	p := f.proofOf(d, node)
	if answered || !f.watching.Load() || p.Proven.IsZero() || !p.Failed.IsZero() {
		return
	}
	if pace.Sleep(ctx, retryPause) {
		f.session(ctx, func() { call() })
	}
}

// stopAsking interrupts the current round, and prevents new ones until resumeAsking.
func (f *Fencer) stopAsking() {
	f.mu.Lock()
	f.resets++
	stop := f.stop
	f.mu.Unlock()
	if stop == nil {
		return
	}
	stop()
	select {
	case f.busy <- struct{}{}:
		<-f.busy
	case <-time.After(5 * time.Second): // it will not end
	}
}

func (f *Fencer) resumeAsking() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.resets--
}

// Check makes status calls of each device, never a reset. A reset that is wanted meanwhile ends it.
func (f *Fencer) Check(ctx context.Context) (good bool) {
	good, _ = f.check(ctx)
	return good
}

func (f *Fencer) check(ctx context.Context) (good, complete bool) {
	ctx, stop := f.round(ctx)
	defer stop()
	defer f.notify() // A node that was reported as off may have been declared dead meanwhile.
	good = true
	alive := slices.DeleteFunc(slices.Clone(f.members.Nodes), func(node string) bool { return !f.alive(node) })
	for _, d := range f.known() {
		for _, node := range f.subjects(d) {
			res := f.test(ctx, d, node)
			if ctx.Err() != nil {
				return false, false
			}
			good = good && res.OK()
			if !res.OK() && !perNode(d, node) {
				break
			}
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, node := range f.members.Nodes {
		if slices.Contains(alive, node) {
			delete(f.retest, node)
		} else {
			f.retest[node] = time.Time{}
		}
	}
	return good, true
}

// subjects are the nodes to name in the status calls of a device. The empty name stands for the device itself.
func (f *Fencer) subjects(d fence.Device) []string {
	targets, doubt := f.members.Targets(d)
	switch {
	case doubt == fence.Unusable:
		return nil
	case doubt == fence.Ask && f.listFailed(d):
		return nil // A good login must not hide that failure.
	case d.Boards && len(targets) > 0:
		return targets
	case d.ChecksPlug():
		return append([]string{""}, targets...)
	case reportsPower(d) && len(targets) > 0:
		return targets
	}
	return []string{""}
}
