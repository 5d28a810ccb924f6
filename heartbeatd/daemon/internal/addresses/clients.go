package addresses

import (
	"context"
	"slices"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/network/traffic"
)

// WatchClients carries out cluster.WatchClients. Only the daemon's loop may call it.
func (w *Watch) WatchClients(groups []int) {
	for g, cancel := range w.clients {
		if !slices.Contains(groups, g) {
			cancel()
			delete(w.clients, g)
		}
	}
	for _, g := range groups {
		if w.clients[g] != nil {
			continue
		}
		ctx, cancel := context.WithCancel(w.ctx)
		w.clients[g] = cancel
		for _, ip := range Of(w.o.Groups[g]) {
			w.o.Spawn(func() {
				if err := traffic.AwaitClient(ctx, ip); err == nil {
					w.o.Post(cluster.ClientArrived{Group: g})
				} else if ctx.Err() == nil {
					w.o.Warnf("clients of %s cannot be observed, so they do not decide which node keeps it after a split brain: %v", ip, err)
				}
			})
		}
	}
}
