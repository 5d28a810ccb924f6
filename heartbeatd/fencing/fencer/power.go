package fencer

import (
	"context"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/internal/pace"
)

// This file compares the power state that a device reports with the heartbeats of its node. A device that reports a
// running node as off belongs to another machine, or is broken. An agent succeeds at once if it finds the power off, so
// such a device would confirm every fence operation.

const (
	// inFlight is how long heartbeats may still arrive after their sender has lost power.
	inFlight = time.Second
	// contradictions is the number of answers in a row that heartbeats must refute. One is not enough: the node may have
	// rebooted during the call, or this daemon may have read its last heartbeats late.
	contradictions = 2
	// heartbeatPoll is the interval at which a test looks for new heartbeats.
	heartbeatPoll = 250 * time.Millisecond
)

// Observe gives the Fencer its evidence that nodes are running: the status of the local daemon, which is nil if there is
// none, and the nodes that the caller has just logged in to. It must be called before the Fencer is used.
func (f *Fencer) Observe(status func() *cluster.View, running ...string) {
	f.status, f.running = status, running
}

// heardAt returns when the node was last known to be running. It is zero for a dead node, and known is false without a
// daemon.
func (f *Fencer) heardAt(node string) (at time.Time, known bool) {
	if slices.Contains(f.running, node) {
		return time.Now(), true
	}
	v := f.status()
	if v == nil {
		return at, false
	}
	for _, n := range v.Nodes {
		if n.Name == node && n.LastMS >= 0 && n.Status != model.StatusDead.String() {
			at = v.Now.Add(-time.Duration(n.LastMS) * time.Millisecond)
		}
	}
	return at, true
}

func (f *Fencer) alive(node string) bool {
	at, _ := f.heardAt(node)
	return !at.IsZero()
}

// keepsRunning waits for a heartbeat that the node has sent after this call began. It gives up when the node is dead.
func (f *Fencer) keepsRunning(ctx context.Context, node string) bool {
	if slices.Contains(f.running, node) {
		return true
	}
	for since := time.Now(); time.Since(since) < time.Minute+f.deadtime; {
		at, _ := f.heardAt(node)
		if at.After(since.Add(inFlight)) {
			return true
		}
		if at.IsZero() || !pace.Sleep(ctx, heartbeatPoll) {
			break
		}
	}
	return false
}

// reportsPower reports whether the device can say if a node has power. The plugins of cluster-glue cannot, and a node runs
// on behind the blocked port of a fabric agent.
func reportsPower(d fence.Device) bool { return d.Able.Status && cutsPower(d) && !d.Able.Fabric }

// test makes the status calls of a device for one node, or for the device itself, and notes the result.
func (f *Fencer) test(ctx context.Context, d fence.Device, node string) (res resource.Result) {
	for refuted := 0; refuted < contradictions; refuted++ {
		running := node != "" && reportsPower(d) && f.alive(node)
		var off bool
		f.query(ctx, d, node, func() bool {
			began := time.Now()
			res, off = f.askStatus(ctx, d, node)
			if res.OK() && reportsPower(d) {
				f.noteStatusTime(d, node, time.Since(began))
			}
			return res.OK() || off
		})
		if ctx.Err() != nil {
			return res
		}
		if !off {
			f.note(d, node, res)
			if res.OK() && running && !f.proofOf(d, node).Wrong.IsZero() && f.keepsRunning(ctx, node) {
				f.log.Infof("STONITH device %s reports %s as powered on again, and is used again", resource.DescribeDevice(d), node)
				f.edit(d, node, func(p *proof) { p.Wrong = time.Time{} })
			}
			return res
		}
		f.edit(d, node, func(p *proof) { p.Failed, p.Why, p.Off = time.Time{}, "", time.Now().Truncate(time.Second) })
		if !running || !f.proofOf(d, node).Wrong.IsZero() || !f.keepsRunning(ctx, node) {
			return res
		}
	}
	f.log.Errorf("STONITH device %s reports %s as powered off, but that node is running: the device is not used until it reports the node as on", resource.DescribeDevice(d), node)
	f.edit(d, node, func(p *proof) { p.Wrong = time.Now().Truncate(time.Second) })
	return res
}

// askStatus asks for each plug of the node separately, because an agent answers "on" if any of its plugs is on.
func (f *Fencer) askStatus(ctx context.Context, d fence.Device, node string) (res resource.Result, off bool) {
	d.AsksPower = reportsPower(d)
	for _, one := range eachPlug(d, node) {
		if res = f.runner.FenceStatus(ctx, one, node); !res.OK() {
			break
		}
	}
	return res, resource.PlugIsOff(d, node, res)
}

// eachPlug returns a copy of the device for each plug that it has for the node.
func eachPlug(d fence.Device, node string) (devices []fence.Device) {
	plugs := strings.Split(d.Plug(node), ",")
	ownSeparator := slices.ContainsFunc(d.Params, func(p fence.Param) bool { return p.Name == "plug_separator" })
	if node == "" || len(plugs) == 1 || ownSeparator || !d.Able.Plugs {
		return []fence.Device{d}
	}
	for _, plug := range plugs {
		one := d
		one.Outlets, one.Params = []fence.Outlet{{Host: node, Plug: plug}}, slices.Clone(d.Params)
		for i, p := range one.Params {
			if p.Name == "plug" || p.Name == "port" {
				one.Params[i].Value = plug
			}
		}
		devices = append(devices, one)
	}
	return devices
}

// discredited returns why the device must not fence the node, or "" if it may. It would switch another machine off and
// on, and its success would give a service two owners.
func (f *Fencer) discredited(d fence.Device, node string) string {
	return discredit(d, node, f.proofOf(d, node))
}

func discredit(d fence.Device, node string, p proof) string {
	switch {
	case !reportsPower(d):
	case !p.Wrong.IsZero():
		return "it reported the running node " + node + " as powered off"
	case !p.Lied.IsZero():
		return "it reported success, but " + node + " kept running"
	}
	return ""
}

// untested reports whether a node has been heard whose power state has not been compared with its heartbeats yet: it has
// joined or returned, perhaps as another machine, or its device has called it off.
func (f *Fencer) untested() (found bool) {
	devices := f.known()
	for _, node := range f.members.Nodes {
		if !slices.ContainsFunc(f.members.Ladder(node, devices), func(i int) bool { return reportsPower(devices[i]) }) {
			continue
		}
		at, _ := f.heardAt(node)
		f.mu.Lock()
		since, due := f.retest[node]
		if at.IsZero() && !due {
			f.retest[node] = time.Time{}
		}
		found = found || due && at.After(since) && f.resets == 0
		f.mu.Unlock()
	}
	return found
}
