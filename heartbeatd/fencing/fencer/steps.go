package fencer

import (
	"context"
	"slices"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/node/resource"
)

// This file has the steps of stonith_sequence status-off-on up to the power-off.

// preferredGrace is how long a probe waits for the other devices of a node after one has answered.
const preferredGrace = 2 * time.Second

// Probe reports whether a device of the node answers, and whether the node is powered off. Only fence agents are asked,
// because other devices may be able to fence although their status fails. The next Reset tries the devices that have
// answered first.
func (f *Fencer) Probe(ctx context.Context, node string) (reached, off bool) {
	devices := f.known()
	ladder := f.members.Ladder(node, devices)
	supplies := len(ladder)
	ladder = slices.DeleteFunc(ladder, func(i int) bool { return f.discredited(devices[i], node) != "" })
	if len(ladder) == 0 || slices.ContainsFunc(ladder, func(i int) bool { return !fence.Agent(devices[i].Type) }) {
		return true, false
	}
	f.stopAsking()
	defer f.resumeAsking()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answered, isOff := make([]bool, len(devices)), make([]bool, len(devices))
	var calls sync.WaitGroup
	for _, i := range ladder {
		calls.Go(func() {
			d := devices[i]
			d.AsksPower = true
			res := f.runner.FenceStatus(ctx, d, node)
			isOff[i] = resource.PlugIsOff(d, node, res)
			switch answered[i] = res.OK() || isOff[i]; {
			case answered[i] && i == ladder[0] && !f.all:
				cancel()
			case answered[i]:
				time.AfterFunc(preferredGrace, cancel)
			}
		})
	}
	calls.Wait()
	f.mu.Lock()
	defer f.mu.Unlock()
	if slices.Contains(isOff, true) {
		f.retest[node] = time.Now().Add(inFlight)
	}
	mayBeOn := f.all && len(ladder) < supplies || slices.ContainsFunc(ladder, func(i int) bool {
		return (answered[i] || f.all) && (!isOff[i] || !reportsPower(devices[i]) || devices[i].Lied)
	})
	f.answered[node] = slices.DeleteFunc(ladder, func(i int) bool { return !answered[i] })
	reached = len(f.answered[node]) > 0
	f.foundOff[node] = reached && !mayBeOn
	if f.foundOff[node] {
		f.used[node] = f.answered[node] // This answer may count as a fence, so Lied must find its devices.
	}
	return reached, f.foundOff[node]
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

// wantsReboot reports whether the operator has chosen a single command for the device.
func wantsReboot(d fence.Device) bool {
	return slices.ContainsFunc(d.Params, func(p fence.Param) bool { return p.Name == "action" })
}

// fence calls one device, and notes whether the node must be powered on afterwards. That is also so after an abort,
// because the agent may have been ended between its off and its on.
func (a *attempt) fence(ctx context.Context, d fence.Device) resource.Result {
	if suspended := a.askSuspended(ctx, d); suspended {
		res := a.f.runner.FencePower(ctx, d, a.node, false)
		if res.OK() {
			a.keptOff = append(a.keptOff, d)
		}
		return res
	}
	if switchable(d) && !d.Cycles() && (a.f.steps || a.f.offOn && d.Able.Status && !wantsReboot(d)) {
		return a.switchOff(ctx, d)
	}
	began := time.Now()
	res := a.f.runner.Fence(ctx, d, a.node)
	if res.OK() && cutsPower(d) && (a.f.steps || d.Cycles()) { // Other reboots include the time of the power-on.
		a.took = time.Since(began)
	}
	cyclesOff := a.wasOff && d.Cycles() // A BMC may ignore or refuse a cycle while the power is off.
	switch {
	case !switchable(d):
	case !res.OK() && ctx.Err() != nil, res.OK() && cyclesOff:
		a.switchedOff = append(a.switchedOff, d)
	case cyclesOff:
		return a.switchOff(ctx, d)
	}
	return res
}

func (a *attempt) switchOff(ctx context.Context, d fence.Device) resource.Result {
	a.f.log.Infof("Resetting node %s with [%s]", a.node, resource.DescribeDevice(d))
	began := time.Now()
	res := a.f.runner.FencePower(ctx, d, a.node, false)
	if res.OK() {
		a.took = time.Since(began)
		a.f.log.Infof("node %s now reset.", a.node)
	}
	if res.OK() || ctx.Err() != nil {
		a.switchedOff = append(a.switchedOff, d)
	}
	return res
}
