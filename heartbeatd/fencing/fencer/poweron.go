package fencer

import (
	"context"
	"slices"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/internal/pace"
)

// This file powers a fenced node on again. The failover does not wait for that.

const (
	// powerOnLimit ends the attempts. Later, an operator may be working on the machine.
	powerOnLimit = 5 * time.Minute
	powerOnPause = 10 * time.Second
)

// powerKey names the proof that exists from the power-off of a node, which is its time Off, until the power-on.
func powerKey(d fence.Device, node string) string { return plugKey(d, node) + " power" }

// powerSwitch keeps a power-on apart from the next fencing of the same node. An "on" between the "off" of two power
// supplies would keep the node running.
type powerSwitch struct {
	gate      sync.RWMutex       // Fence operations share it, and a power-on or a drill needs it alone.
	interrupt context.CancelFunc // It ends the running power-on. Fencer.mu guards it.
}

// switchOf must be called with mu held.
func (f *Fencer) switchOf(node string) *powerSwitch {
	if f.switches[node] == nil {
		f.switches[node] = &powerSwitch{interrupt: func() {}}
	}
	return f.switches[node]
}

// blockPowerOn ends a running power-on of the node, and prevents new ones until release is called.
func (f *Fencer) blockPowerOn(node string) (release func()) {
	f.mu.Lock()
	s := f.switchOf(node)
	s.interrupt()
	f.mu.Unlock()
	s.gate.RLock()
	return s.gate.RUnlock
}

// tryPowerOn calls each device once, unless the node is being fenced. It leaves out the calls that were interrupted.
func (f *Fencer) tryPowerOn(ctx context.Context, node string, devices []fence.Device) (calls []call) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	f.mu.Lock()
	s := f.switchOf(node)
	if ctx.Err() != nil || !s.gate.TryLock() {
		f.mu.Unlock()
		return nil
	}
	s.interrupt = cancel
	f.mu.Unlock()
	defer s.gate.Unlock()
	for _, d := range devices {
		if f.mayResume(d, node) { // The node has run since the power-off, so nothing is left to do.
			calls = append(calls, call{d: d})
			continue
		}
		res := f.runner.FencePower(ctx, d, node, true)
		if res.OK() {
			f.setPoweredOff(node, false, d)
		}
		if res.OK() || ctx.Err() == nil {
			calls = append(calls, call{d, res})
		}
	}
	return calls
}

// PowerOn makes one attempt to switch on a node that Probe has found off. It leaves out the devices with action=off.
// It fails for a node that may be suspended.
func (f *Fencer) PowerOn(ctx context.Context, node string) (ok bool) {
	f.stopAsking()
	defer f.resumeAsking()
	var devices []fence.Device
	f.mu.Lock()
	for _, i := range f.answered[node] {
		if switchable(f.devices[i]) {
			devices = append(devices, f.devices[i])
		}
	}
	delete(f.foundOff, node)
	f.mu.Unlock()
	if slices.ContainsFunc(devices, func(d fence.Device) bool { return f.mayResume(d, node) }) {
		f.noteSuspended(node)
		return false
	}
	calls := f.tryPowerOn(ctx, node, devices)
	return len(calls) > 0 && !slices.ContainsFunc(calls, func(c call) bool { return !c.res.OK() })
}

// powerOn restores the power that the devices have cut at the time off. If ctx ends first, the next daemon continues.
func (f *Fencer) powerOn(ctx context.Context, node string, devices []fence.Device, off time.Time) {
	var saving sync.WaitGroup // A disk that hangs must not keep the node off.
	saving.Go(func() {
		f.change(func(proofs map[string]proof) {
			for _, d := range devices {
				proofs[powerKey(d, node)] = proof{Off: off}
			}
		})
	})
	for {
		calls := f.tryPowerOn(ctx, node, devices)
		saving.Wait()
		for _, c := range calls {
			if f.notePowerOn(node, c, off); c.res.OK() {
				devices = slices.DeleteFunc(devices, func(d fence.Device) bool { return key(d) == key(c.d) })
			}
		}
		if len(devices) == 0 || !pace.Sleep(ctx, powerOnPause) {
			return
		}
		if time.Since(off) > powerOnLimit {
			f.log.Errorf("%s did not restore power to %s: power the node on by hand", resource.DescribeDevice(devices[0]), node)
			return
		}
	}
}

func (f *Fencer) notePowerOn(node string, c call, off time.Time) {
	f.change(func(proofs map[string]proof) {
		if k := powerKey(c.d, node); c.res.OK() {
			delete(proofs, k)
		} else {
			proofs[k] = proof{Off: off, Failed: time.Now(), Why: resource.FenceReason(c.d, c.res)}
		}
	})
}

// leftOff returns the devices that have not restored the power of a node, and what is known about the last of them.
func (f *Fencer) leftOff(node string) (devices []fence.Device, last proof) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, d := range f.devices {
		if p, found := f.proofs[powerKey(d, node)]; found {
			devices, last = append(devices, d), p
		}
	}
	return devices, last
}

// overdue reports whether a power-on has failed, or is too old to be continued.
func (p proof) overdue() bool {
	return !p.Off.IsZero() && (!p.Failed.IsZero() || time.Since(p.Off).Abs() > powerOnLimit)
}

// resumePowerOn continues what an earlier daemon has begun.
func (f *Fencer) resumePowerOn(ctx context.Context) {
	var nodes sync.WaitGroup
	for _, node := range f.members.Nodes {
		if devices, p := f.leftOff(node); time.Since(p.Off).Abs() < powerOnLimit {
			f.setPoweredOff(node, true, devices...)
			nodes.Go(func() { f.powerOn(ctx, node, devices, p.Off) })
		}
	}
	nodes.Wait()
}

// Returned ends the warning about a node that was not powered on.
func (f *Fencer) Returned(node string) {
	if devices, p := f.leftOff(node); p.overdue() || f.isLeftSuspended(node) {
		f.setPoweredOff(node, false, devices...)
		f.change(func(proofs map[string]proof) {
			delete(proofs, suspendedKey(node))
			for _, d := range devices {
				delete(proofs, powerKey(d, node))
			}
		})
	}
}

// PowerOnFailed is the kind of the trouble that Returned ends.
const PowerOnFailed = "power_on_failed"
