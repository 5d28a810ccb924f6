package resources

import (
	"context"
	"errors"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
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
func (m *Manager) planPreparation(a cluster.Run, stopped bool, core Core) (prepare func()) {
	groups := a.Groups
	if a.Kind != model.Release || stopped || !core.StopCanWait(groups) {
		return func() {}
	}
	ctx, cancel := context.WithCancelCause(m.Loop.Context())
	m.preparations = append(m.preparations, preparation{groups, cancel, ctx.Err})
	return func() {
		defer cancel(nil)
		ctx, stop := context.WithTimeoutCause(ctx, prepareLimit, errors.New("it has taken more than "+prepareLimit.String()))
		defer stop()
		sideBySide(len(groups), func(n int) { m.Runner.PrepareStop(ctx, m.Groups[groups[n]]) })
	}
}

// clientHolder returns nil for a failover, after which a client that retries by itself is back sooner, and for a stop that
// has a deadline.
func (m *Manager) clientHolder(a cluster.Run, stopped bool, core Core) *synhold.Holder {
	if m.Conf.Ext.HoldClients && (a.Kind == model.Acquire && stopped && !a.Taking || a.Kind == model.Release && !stopped && core.HasQuorum()) {
		return &synhold.Holder{IPs: addresses.Exclusive(m.Groups, m.Conf.RunsEverywhere), Logf: m.Log.Infof,
			Urgent: a.Kind == model.Release && !core.StopCanWait(a.Groups)}
	}
	return nil
}

// HurryPreparations is called in each turn of the loop. It ends a preparation when a fault makes the stop urgent.
func (m *Manager) HurryPreparations(core Core) {
	m.preparations = slices.DeleteFunc(m.preparations, func(p preparation) bool { return p.ended() != nil })
	for _, p := range m.preparations {
		if !core.StopCanWait(p.groups) {
			p.cancel(errors.New("a fault has made the stop urgent"))
		}
	}
}
