package statusport

import (
	"context"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"example.org/classicha.git/heartbeatd/daemon/internal/packetloss"
)

func TestContactWithTheBalancer(t *testing.T) {
	const every, rarely = 500 * time.Millisecond, 15 * time.Second
	type answers int
	const (
		never answers = iota
		untilCut
		always // as with proxy ARP
	)
	for name, c := range map[string]struct {
		interval time.Duration
		probes   [2]answers
		peer, in bool
	}{
		"frequent checks":            {interval: every, in: true},
		"rare checks, but pings":     {interval: rarely, probes: [2]answers{untilCut, never}, in: true},
		"only a later probe":         {interval: rarely, probes: [2]answers{never, untilCut}, in: true},
		"a later probe that lies":    {interval: rarely, probes: [2]answers{untilCut, always}, in: true},
		"rare checks, and no answer": {interval: rarely},
		"the peer's requests":        {interval: every, probes: [2]answers{untilCut, never}, peer: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			var cut atomic.Bool
			var reports atomic.Int64
			b := &balancer{every: every, counts: func(netip.Addr) bool { return !c.peer }, reached: func() { reports.Add(1) }, found: func() {}, silent: func(Checker) {}, loss: new(packetloss.Meter)}
			for _, a := range c.probes {
				b.probes = append(b.probes, func(context.Context, netip.AddrPort, time.Duration) bool {
					return a == always || a == untilCut && !cut.Load()
				})
			}
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			go b.run(ctx)
			checkFor := func(d time.Duration) {
				for range d / c.interval {
					b.checked(netip.MustParseAddrPort("10.0.0.2:40000"), netip.MustParseAddr("10.0.0.11"))
					time.Sleep(c.interval)
				}
			}
			checkFor(time.Minute)
			reports.Store(0)
			checkFor(45 * time.Second)
			if got := reports.Load(); c.in && got < 89 || !c.in && got > 0 {
				t.Errorf("%s: %d reports in 45 s", name, got)
			}
			cut.Store(true)
			time.Sleep(2 * every)
			reports.Store(0)
			time.Sleep(25 * time.Second)
			if got := reports.Load(); got > 0 {
				t.Errorf("%s: %d reports without a network", name, got)
			}
		})
	}
}

func TestTheEndOfTheChecksIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var silent atomic.Bool
		b := &balancer{every: time.Second, counts: func(netip.Addr) bool { return true }, reached: func() {}, found: func() {}, loss: new(packetloss.Meter),
			silent: func(last Checker) { silent.Store(last.From.IsValid()) }}
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go b.run(ctx)
		for _, step := range []struct {
			name, from     string
			checks         int
			interval, then time.Duration
			want           bool
		}{
			{"an operator's requests", "10.0.0.9:1", 5, time.Second, time.Minute, false},
			{"one missed check", "10.0.0.2:1", 20, 15 * time.Second, 15 * time.Second, false},
			{"the checks cease", "10.0.0.2:1", 3, 15 * time.Second, 35 * time.Second, true},
			{"an hour later", "", 0, 0, time.Hour, true},
			{"another balancer", "10.0.0.3:1", 20, time.Second, 0, false},
			{"frequent checks cease", "", 0, 0, 11 * time.Second, true},
		} {
			for range step.checks {
				b.checked(netip.MustParseAddrPort(step.from), netip.MustParseAddr("10.0.0.11"))
				time.Sleep(step.interval)
			}
			if time.Sleep(step.then); silent.Load() != step.want {
				t.Errorf("%s: got silent %v", step.name, !step.want)
			}
		}
	})
}
