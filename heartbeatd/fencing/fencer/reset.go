package fencer

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/node/resource"
)

// Reset tries the devices of a node in turn, and then those that had not said whose they are. done gets a word for the
// message to the other nodes; the disk, which may be slow, comes after that.
func (f *Fencer) Reset(ctx context.Context, node string, done func(ok bool, result string)) {
	f.Fence(ctx, ctx, node, done)
}

// Fence is like Reset, but the end of ctx aborts only the fencing. A node that may be off is powered on under restore.
func (f *Fencer) Fence(ctx, restore context.Context, node string, done func(ok bool, result string)) {
	f.stopAsking()
	a := f.newAttempt(node)
	f.mu.Lock()
	a.wasOff, a.probed = f.foundOff[node]
	delete(f.foundOff, node)
	f.mu.Unlock()
	release := f.blockPowerOn(node)
	ok, result := a.reset(ctx)
	release()
	done(ok, result)
	a.finish(restore)
}

func (f *Fencer) newAttempt(node string) *attempt {
	return &attempt{f: f, node: node, tried: map[int]bool{}, listed: map[int]bool{}, result: "bad"}
}

// finish powers the node on, stores what the calls have shown, and lets the tests of the devices continue.
func (a *attempt) finish(restore context.Context) {
	f, node := a.f, a.node
	var restoring sync.WaitGroup
	if len(a.switchedOff) > 0 {
		restoring.Go(func() { f.powerOn(restore, node, a.switchedOff, time.Now()) })
	}
	defer f.resumeAsking()
	defer restoring.Wait()
	if len(a.keptOff) > 0 {
		f.noteSuspended(node)
	}
	a.noteTime()
	for _, c := range a.calls {
		f.note(c.d, node, c.res)
	}
	for _, c := range a.failedLists {
		f.note(c.d, "", c.res)
	}
	f.notify()
}

func (a *attempt) reset(ctx context.Context) (ok bool, result string) {
	f := a.f
	defer func() { f.setPoweredOff(a.node, true, a.switchedOff...) }()
	if a.run(ctx) {
		return true, "OK"
	}
	for i := range f.known() {
		a.relist(ctx, i)
	}
	if a.run(ctx) {
		return true, "OK"
	}
	if len(a.tried) == 0 {
		f.log.Errorf("%s", noDevice(a.node))
		a.result = "badhost"
	}
	if slices.ContainsFunc(a.calls, call.timedOut) {
		return false, cluster.FenceTimedOut
	}
	return false, a.result
}

// attempt is one reset of a node.
type attempt struct {
	f      *Fencer
	node   string
	tried  map[int]bool
	result string
	calls  []call

	probed, wasOff bool          // A Probe came before this attempt, and has found the node off.
	took           time.Duration // The successful call needed this long to cut the power. It is zero if that is unknown.

	switchedOff []fence.Device // These must power the node on afterwards.
	keptOff     []fence.Device // These must not, because the node may be suspended.

	listed      map[int]bool // devices whose list was requested during this attempt
	failedLists []call
}

// relist fetches the list of device i once in each attempt, if the device needs one. With an old list, a reset could hit a
// plug that now belongs to another machine, and report success while the node is running.
func (a *attempt) relist(ctx context.Context, i int) {
	if a.listed[i] || !a.f.lists(a.f.known()[i]) {
		return
	}
	a.listed[i] = true
	said, err := a.f.runner.FenceHosts(ctx, a.f.known()[i])
	if failed := a.f.takeList(ctx, i, said, err); failed != nil {
		a.failedLists = append(a.failedLists, *failed)
	}
}

// current returns device i with a fresh list, and whether it still fences the node.
func (a *attempt) current(ctx context.Context, i int) (fence.Device, bool) {
	a.relist(ctx, i)
	d := a.f.known()[i]
	targets, _ := a.f.members.Targets(d)
	return d, slices.Contains(targets, a.node)
}

// supplies are the devices that power the node. complete is false if another device may power it too, but its plug is
// not known now or is discredited.
func (a *attempt) supplies(ctx context.Context) (supplies []int, complete bool) {
	complete = true
	for i := range a.f.known() {
		d, _ := a.current(ctx, i)
		_, doubt := a.f.members.Targets(d)
		if doubt == fence.Ask || a.f.members.Ambiguity(d, a.node) != "" || a.refuses(i, d) {
			complete = false
		}
	}
	devices := a.f.known()
	return slices.DeleteFunc(a.f.members.Ladder(a.node, devices), func(i int) bool { return !cutsPower(devices[i]) }), complete
}

// refuses reports whether device i is discredited for the node. It then counts as a device that has failed.
func (a *attempt) refuses(i int, d fence.Device) bool {
	targets, _ := a.f.members.Targets(d)
	why := a.f.discredited(d, a.node)
	if why == "" || !slices.Contains(targets, a.node) {
		return false
	}
	if !a.tried[i] {
		a.f.log.Errorf("STONITH device %s is not used: %s", resource.DescribeDevice(d), why)
	}
	a.tried[i] = true
	return true
}

func cutsPower(d fence.Device) bool { return !d.Person() && !d.Passive() }

// call of a device.
type call struct {
	d   fence.Device
	res resource.Result
}

// timedOut reports whether the agent was killed, or has stopped waiting for its device. Agents exit with 1 after every
// failure, so only their message shows the latter.
func (c call) timedOut() bool {
	return c.res.TimedOut || strings.Contains(strings.ToLower(c.res.Output), "timed out")
}

// record keeps the result of a call. A call that fails because a reload or a stop has cancelled it says nothing about
// the device.
func (a *attempt) record(ctx context.Context, d fence.Device, res resource.Result) {
	if res.OK() || ctx.Err() == nil {
		a.calls = append(a.calls, call{d, res})
	}
}

func (a *attempt) run(ctx context.Context) bool {
	singly := true // A single device may reset the node.
	if a.f.all {
		supplies, complete := a.supplies(ctx)
		singly = complete && len(supplies) <= 1
		untried := slices.ContainsFunc(supplies, func(i int) bool { return !a.tried[i] })
		if complete && !singly && untried && a.cycle(ctx, a.f.known(), supplies) {
			return true
		}
	}
	for _, i := range a.f.ladder(a.node) {
		if a.tried[i] || len(a.tried) > 0 && ctx.Err() != nil {
			continue
		}
		d, fences := a.current(ctx, i)
		if !fences || !singly && cutsPower(d) || a.refuses(i, d) {
			continue
		}
		a.tried[i] = true
		res := a.fence(ctx, d)
		a.record(ctx, d, res)
		if res.OK() {
			a.f.remember(a.node, i)
			return true
		}
		a.result = word(d, res)
	}
	return false
}

// cycle takes the power of a machine away at all its supplies, and only then gives it back: of two resets one after the
// other it would notice nothing.
func (a *attempt) cycle(ctx context.Context, devices []fence.Device, supplies []int) bool {
	var off []int
	suspended := map[int]bool{}
	began := time.Now()
	for _, i := range supplies {
		a.tried[i] = true
		suspended[i] = a.askSuspended(ctx, devices[i])
		res := a.f.runner.FencePower(ctx, devices[i], a.node, false)
		a.record(ctx, devices[i], res)
		if !res.OK() {
			if ctx.Err() != nil && !devices[i].StaysOff() && !suspended[i] {
				a.switchedOff = append(a.switchedOff, devices[i])
			}
			a.result = word(devices[i], res)
			a.f.log.Errorf("%s still has power from %s: the node is not fenced", a.node, resource.DescribeDevice(devices[i]))
			break
		}
		off = append(off, i)
	}
	if len(off) == len(supplies) {
		a.took = time.Since(began)
	}
	for _, i := range off {
		if devices[i].StaysOff() {
			continue
		}
		switch {
		case suspended[i]:
			a.keptOff = append(a.keptOff, devices[i])
		case a.f.steps:
			a.switchedOff = append(a.switchedOff, devices[i])
		case a.f.runner.FencePower(ctx, devices[i], a.node, true).OK():
		case ctx.Err() != nil:
			a.switchedOff = append(a.switchedOff, devices[i])
		default:
			a.f.log.Errorf("%s did not restore power to %s: power the node on by hand", resource.DescribeDevice(devices[i]), a.node)
		}
	}
	if len(off) < len(supplies) {
		return false
	}
	a.f.remember(a.node, off...)
	return true
}

// word is for the message to the other nodes.
func word(d fence.Device, res resource.Result) string {
	if res.Err == nil && res.Exit == resource.FenceBadHost && !fence.Agent(d.Type) {
		return "badhost"
	}
	return "bad"
}

func (f *Fencer) remember(node string, devices ...int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.used[node] = devices
}
