package daemon

import (
	"context"
	"path/filepath"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/fencer"
)

// fences is where it is kept what is known of the STONITH devices.
func (p Paths) fences() string { return filepath.Join(p.State, fencer.FileName) }

// newFencer is ready before the core is.
func (d *Daemon) newFencer() {
	d.fencer = fencer.New(d.conf, d.runner, d.log, d.paths.fences(), d.reportFencing)
}

// reportFencing shows the state of the fence devices on all nodes. The list is made in the loop, so an older list cannot
// overtake a newer one.
func (d *Daemon) reportFencing() {
	d.call(func() {
		d.step(cluster.HostTroubles{Source: "fencing", List: d.fencer.Troubles()})
	})
}

// watchFencing checks the devices until the daemon ends.
func (d *Daemon) watchFencing() {
	d.reportFencing()
	if len(d.fencer.Devices()) > 0 {
		d.fencer.Watch(d.ctx)
	}
}

// fence resets a node behind the loop's back.
func (d *Daemon) fence(node string, id uint64) {
	d.spawn(func() {
		d.fencer.Reset(d.ctx, node, func(ok bool, result string) {
			d.post(cluster.FenceDone{Node: node, ID: id, OK: ok, Result: result})
		})
	})
}

// declareOff answers hb_takeover --off. It returns the reason if the core refuses.
func (d *Daemon) declareOff(ctx context.Context, node string) error {
	return d.command(ctx, func() error {
		defer d.step(cluster.IsOff{Node: node})
		return d.node.CheckOff(node)
	})
}
