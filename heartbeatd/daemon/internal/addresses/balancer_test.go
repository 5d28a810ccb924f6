package addresses

import (
	"context"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestContactWithTheBalancer(t *testing.T) {
	const every = 500 * time.Millisecond
	for name, c := range map[string]struct {
		interval        time.Duration
		pings, peer, in bool
	}{
		"frequent checks":           {interval: every, in: true},
		"rare checks, but pings":    {interval: 15 * time.Second, pings: true, in: true},
		"rare checks, and no pings": {interval: 15 * time.Second},
		"the peer's requests":       {interval: every, pings: true, peer: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			var cut atomic.Bool
			var reports atomic.Int64
			b := &Balancer{Every: every, Counts: func(netip.Addr) bool { return !c.peer }, Reached: func() { reports.Add(1) },
				Ping: func(netip.Addr, time.Duration) bool { return c.pings && !cut.Load() }}
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			go b.Run(ctx)
			checkFor := func(d time.Duration) {
				for range d / c.interval {
					b.Checked(netip.MustParseAddr("10.0.0.2"))
					time.Sleep(c.interval)
				}
			}
			checkFor(time.Minute)
			reports.Store(0)
			checkFor(30 * time.Second)
			if got := reports.Load(); c.in && got < 59 || !c.in && got > 0 {
				t.Errorf("%s: %d reports in 30 s", name, got)
			}
			cut.Store(true)
			time.Sleep(2 * every)
			reports.Store(0)
			time.Sleep(time.Minute)
			if got := reports.Load(); got > 0 {
				t.Errorf("%s: %d reports without a network", name, got)
			}
		})
	}
}
