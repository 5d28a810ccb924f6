package fencer

import (
	"context"
	"slices"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/fence"
	"example.org/classicha.git/heartbeatd/resource"
	"example.org/classicha.git/internal/pace"
)

// This file has the steps around the fencing itself: the status call before it, and the power-on after it.

const (
	// preferredGrace is how long a probe waits for the first device of a node after another one has answered.
	preferredGrace = 2 * time.Second
	powerOnTries   = 30
	powerOnPause   = 10 * time.Second
)

// Probe reports whether a device of the node answers. Only fence agents are asked, because other devices may be able to
// fence although their status fails. The next Reset tries the devices that have answered first.
func (f *Fencer) Probe(ctx context.Context, node string) bool {
	devices := f.known()
	ladder := f.members.Ladder(node, devices)
	if len(ladder) == 0 || slices.ContainsFunc(ladder, func(i int) bool { return !fence.Agent(devices[i].Type) }) {
		return true
	}
	f.stopAsking()
	defer f.resumeAsking()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answered := make([]bool, len(devices))
	var calls sync.WaitGroup
	for _, i := range ladder {
		calls.Go(func() {
			res := f.runner.FenceStatus(ctx, devices[i], node)
			switch answered[i] = res.OK() || resource.PlugIsOff(devices[i], node, res); {
			case answered[i] && i == ladder[0]:
				cancel()
			case answered[i]:
				time.AfterFunc(preferredGrace, cancel)
			}
		})
	}
	calls.Wait()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.answered[node] = slices.DeleteFunc(ladder, func(i int) bool { return !answered[i] })
	return len(f.answered[node]) > 0
}

// ladder returns the devices of a node in the order in which they are tried. A device may appear twice.
func (f *Fencer) ladder(node string) []int {
	all := f.members.Ladder(node, f.known())
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Concat(f.answered[node], all)
}

// switchable reports whether a device can power a node off and on again in two calls.
func switchable(d fence.Device) bool {
	return fence.Agent(d.Type) && cutsPower(d) && d.NoOff() == "" && !d.StaysOff()
}

// fence calls one device, and notes whether the node must be powered on afterwards. That is also so after a failure,
// because the agent may have been ended between its off and its on.
func (a *attempt) fence(ctx context.Context, d fence.Device) (res resource.Result) {
	steps := a.f.steps && switchable(d)
	if steps {
		a.f.log.Infof("Resetting node %s with [%s]", a.node, resource.DescribeDevice(d))
		res = a.f.runner.FencePower(ctx, d, a.node, false)
	} else {
		res = a.f.runner.Fence(ctx, d, a.node)
	}
	if steps && res.OK() {
		a.f.log.Infof("node %s now reset.", a.node)
	}
	if steps && res.OK() || switchable(d) && !res.OK() && ctx.Err() != nil {
		a.switchedOff = append(a.switchedOff, d)
	}
	return res
}

// powerOn restores the power of a node. The failover does not wait for it.
func (f *Fencer) powerOn(ctx context.Context, d fence.Device, node string) {
	for range powerOnTries {
		if ctx.Err() == nil && f.runner.FencePower(ctx, d, node, true).OK() {
			return
		}
		if !pace.Sleep(ctx, powerOnPause) {
			break
		}
	}
	f.log.Errorf("%s did not restore power to %s: power the node on by hand", resource.DescribeDevice(d), node)
}
