package daemon

import (
	"context"
	"errors"

	"example.org/classicha.git/heartbeatd/cluster"
)

// resetLinks answers the request of "hb_link reset".
func (d *Daemon) resetLinks(ctx context.Context, args []string) (any, error) {
	if len(args) == 0 || len(args) > 2 || args[0] != "reset" {
		return nil, errors.New("usage: link reset [LINK]")
	}
	ev := cluster.ResetLinks{ID: d.requests.ids.Add(1)}
	if len(args) > 1 {
		ev.Link = args[1]
	}
	return d.requests.linkResets.Request(ctx, d.loop, ev.ID, func() { d.step(ev) })
}
