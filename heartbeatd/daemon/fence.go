package daemon

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/fencer"
	"example.org/classicha.git/heartbeatd/internal/arbiter"
)

// fences is where it is kept what is known of the STONITH devices.
func (p Paths) fences() string { return filepath.Join(p.State, fencer.FileName) }

// newFencer is ready before the core is.
func (d *Daemon) newFencer() {
	d.fenceCalls = map[string]fenceCalls{}
	d.fencer = fencer.New(d.conf, d.runner, d.log, d.paths.fences(), d.reportFencing)
	d.fencer.Observe(d.view.Load)
}

// reportFencing shows the state of the fence devices on all nodes. The list is made in the loop, so an older list cannot
// overtake a newer one.
func (d *Daemon) reportFencing() {
	d.call(func() {
		d.step(cluster.HostTroubles{Source: "fencing", List: d.fencer.Troubles()})
		for _, node := range d.conf.HA.Nodes {
			d.step(cluster.FenceTime{Node: node, Took: d.fencer.OffTime(node)})
		}
	})
}

// watchFencing checks the devices until the daemon ends.
func (d *Daemon) watchFencing() {
	d.reportFencing()
	if len(d.fencer.Devices()) > 0 {
		d.fencer.Watch(d.ctx)
	}
}

// fenceCalls is the context of all running agents against one node.
type fenceCalls struct {
	ctx   context.Context
	abort context.CancelFunc
}

func (d *Daemon) fenceContext(node string) context.Context {
	calls, ok := d.fenceCalls[node]
	if !ok {
		calls.ctx, calls.abort = context.WithCancel(d.ctx)
		d.fenceCalls[node] = calls
	}
	return calls.ctx
}

func (d *Daemon) abortFence(node string) {
	if calls, ok := d.fenceCalls[node]; ok {
		d.log.Infof("node %s is alive again: its fence agent is ended", node)
		calls.abort()
		delete(d.fenceCalls, node)
	}
}

// fence fences a node in the background.
func (d *Daemon) fence(node string, id uint64) {
	ctx := d.fenceContext(node)
	d.spawn(func() {
		d.fencer.Fence(ctx, d.ctx, node, func(ok bool, result string) {
			d.post(cluster.FenceDone{Node: node, ID: id, OK: ok, Result: result})
		})
	})
}

func (d *Daemon) probeFence(node string, id uint64) {
	ctx := d.fenceContext(node)
	d.spawn(func() {
		reached, off := d.fencer.Probe(ctx, node)
		d.post(cluster.FenceDone{Node: node, ID: id, OK: reached, Off: off})
	})
}

func (d *Daemon) powerOn(node string, id uint64) {
	d.spawn(func() { d.post(cluster.FenceDone{Node: node, ID: id, OK: d.fencer.PowerOn(d.ctx, node)}) })
}

// notePoweredOn tells the fencer about the nodes that are back although it has not powered them on.
func (d *Daemon) notePoweredOn(v *cluster.View) {
	for _, t := range v.Troubles {
		back := func(n cluster.NodeView) bool { return n.Name == t.Subject && n.Status == cluster.StatusActive.String() }
		if (t.Kind == fencer.PowerOnFailed || t.Kind == fencer.NodeLeftOff) && t.Node == v.Node && slices.ContainsFunc(v.Nodes, back) {
			d.spawn(func() { d.fencer.Returned(t.Subject) })
		}
	}
}

// declareOff answers hb_takeover --off. It returns the reason for a refusal.
func (d *Daemon) declareOff(ctx context.Context, node string, force bool) error {
	return d.command(ctx, func() error {
		err := d.node.CheckOff(node)
		if loss := cluster.WorstLoss(d.node.View().Groups); err == nil && loss.Answer == arbiter.CertainLoss && !force {
			return fmt.Errorf("refused: %s; start %s, or give them up with --force", loss.Text, node)
		}
		d.step(cluster.IsOff{Node: node})
		return err
	})
}

// fenceDrill answers the requests of hb drill --fence.
func (d *Daemon) fenceDrill(ctx context.Context, args []string) (any, error) {
	usage := errors.New("usage: fence-drill devices|fence|passed|failed NODE")
	if len(args) != 2 || !slices.Contains(d.conf.HA.Nodes, args[1]) {
		return nil, usage
	}
	switch action, node := args[0], args[1]; action {
	case "devices":
		return append([]fencer.DrillDevice{}, d.fencer.DrillDevices(ctx, node)...), nil
	case "fence":
		return d.fenceForDrill(ctx, node)
	case "passed", "failed":
		d.fencer.NoteDrill(node, action == "passed")
		return nil, nil
	}
	return nil, usage
}

// fenceForDrill returns before the power-on, which does not depend on the caller.
func (d *Daemon) fenceForDrill(ctx context.Context, node string) ([]string, error) {
	var used []string
	result := make(chan error, 1)
	done := func(devices []string, err error) {
		used = devices
		result <- err
	}
	d.call(func() { d.spawn(func() { d.fencer.Drill(d.ctx, node, done) }) })
	select {
	case err := <-result:
		return used, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
