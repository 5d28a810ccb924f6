package daemon

import (
	"context"
	"errors"

	"example.org/classicha.git/heartbeatd/cluster"
)

// cleanup answers the request of hb_cleanup: failures and marks of one resource, or of all, are
// forgotten on all nodes.
func (d *Daemon) cleanup(ctx context.Context, args []string) (any, error) {
	if len(args) > 1 {
		return nil, errors.New("usage: cleanup [RESOURCE]")
	}
	ev := cluster.Cleanup{ID: d.requests.ids.Add(1)}
	if len(args) > 0 {
		ev.Resource = args[0]
	} else {
		d.loop.Go(d.fencing.Devices().Forgive)
		d.fencing.Devices().Recheck()
		d.loop.Go(d.tiebreaker.RetestBucket)
	}
	return d.requests.cleanups.Request(ctx, d.loop, ev.ID, func() { d.step(ev) })
}
