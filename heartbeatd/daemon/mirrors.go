package daemon

import (
	"context"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/outdate"
	"example.org/classicha.git/heartbeatd/daemon/dopd"
	"example.org/classicha.git/heartbeatd/daemon/internal/clients"
	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
)

// mirrorEvidence reads DRBD first. An older reading could still show the connection whose loss the handler reports.
func (d *Daemon) mirrorEvidence(r outdate.Request) (dopd.Node, error) {
	d.mirrors.Refresh(d.loop.Context())
	result := make(chan dopd.Node, 1)
	err := d.loop.Do(d.loop.Context(), func() error {
		for left := len(d.loop.Events()); left > 0 && d.ending == nil; left-- { // That reading may still be queued.
			d.step(<-d.loop.Events())
		}
		if d.ending != nil {
			return loop.ErrStopping
		}
		d.perform(d.stepAt(time.Now(), cluster.Tick{}))
		n := clients.DopdNode(d.node.View(), r.Peer)
		n.Local = d.node.MirrorEvidence(r.Resource)
		result <- n
		return nil
	})
	if err != nil {
		return dopd.Node{}, err
	}
	return <-result, nil
}

// viewAfterRefresh returns the state after a new reading of the mirrors.
func (d *Daemon) viewAfterRefresh(ctx context.Context) (cluster.View, error) {
	d.mirrors.Refresh(ctx)
	var v cluster.View
	if err := d.loop.Do(ctx, func() error {
		d.drain() // The new reading may still be in the queue.
		v = d.snapshot()
		return nil
	}); err != nil {
		return cluster.View{}, err
	}
	return v, nil
}
