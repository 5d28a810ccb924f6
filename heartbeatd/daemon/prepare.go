package daemon

import (
	"context"
	"errors"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/daemon/internal/addresses"
	"example.org/classicha.git/heartbeatd/daemon/internal/synhold"
)

// prepareLimit is how long the preparation of services may delay a switchover.
const prepareLimit = 30 * time.Second

// preparation is that of one job. It belongs to the loop.
type preparation struct {
	groups []int
	cancel context.CancelCauseFunc
	ended  func() error
}

// planPreparation returns what a job does before its scripts.
func (d *Daemon) planPreparation(a cluster.Run, stopped bool) (prepare func()) {
	groups := a.Groups
	if a.Kind != cluster.Release || stopped || !d.node.StopCanWait(groups) {
		return func() {}
	}
	ctx, cancel := context.WithCancelCause(d.ctx)
	d.preparations = append(d.preparations, preparation{groups, cancel, ctx.Err})
	return func() {
		defer cancel(nil)
		ctx, stop := context.WithTimeoutCause(ctx, prepareLimit, errors.New("it has taken more than "+prepareLimit.String()))
		defer stop()
		sideBySide(len(groups), func(n int) { d.runner.PrepareStop(ctx, d.groups[groups[n]]) })
	}
}

// clientHolder returns nil for a failover, after which a client that retries by itself is back sooner, and for a stop that
// has a deadline.
func (d *Daemon) clientHolder(a cluster.Run, stopped bool) *synhold.Holder {
	if extOf(d.conf).HoldClients && (a.Kind == cluster.Acquire && stopped && !a.Taking || a.Kind == cluster.Release && !stopped && d.node.HasQuorum()) {
		return &synhold.Holder{IPs: addresses.Exclusive(d.groups, d.conf.RunsEverywhere), Logf: d.log.Infof,
			Urgent: a.Kind == cluster.Release && !d.node.StopCanWait(a.Groups)}
	}
	return nil
}

// hurryPreparations is called in each turn of the loop. It ends a preparation when a fault makes the stop urgent.
func (d *Daemon) hurryPreparations() {
	d.preparations = slices.DeleteFunc(d.preparations, func(p preparation) bool { return p.ended() != nil })
	for _, p := range d.preparations {
		if !d.node.StopCanWait(p.groups) {
			p.cancel(errors.New("a fault has made the stop urgent"))
		}
	}
}
