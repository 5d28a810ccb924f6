package snapshots

import (
	"context"
	"errors"
	"slices"
	"time"

	"example.org/classicha.git/drbdd/config/snapconfig"
	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
)

const (
	tick       = 500 * time.Millisecond
	retryAfter = time.Minute // a scheduled snapshot that failed

	safetyLife = 7 * 24 * time.Hour
	resyncKept = 4           // safety snapshots before an ordinary resync, which an unstable link makes often
	viewLife   = time.Minute // without a reader
)

// Run watches the store, takes the scheduled snapshots and deletes expired ones until ctx ends.
func (m *Manager) Run(ctx context.Context) {
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	plan, wasSettled, hung := schedule{every: m.config.Every}, false, false
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		list := m.checkStore()
		if m.hung() != hung {
			hung = !hung
			m.host.HungChanged(hung)
		}
		m.saveWarning()
		_ = m.Refresh(ctx) // the next tick finds a failed store
		// One tick lets a resource that is coming up get all its volumes.
		settled := m.settled()
		if settled && wasSettled {
			m.maintain(ctx, &plan, list, time.Now())
		}
		wasSettled = settled
	}
}

// checkStore finds a failure that no write has run into, and returns the snapshots.
func (m *Manager) checkStore() []snapstore.Snapshot {
	s, err := m.working()
	if err != nil {
		return nil
	}
	if err := s.call(func() error { return s.watch(s.file.Check) }); err != nil {
		s.fail(err)
		return nil
	}
	return s.store.List()
}

// settled is false while the snapshots may be the only good data of this node, or its data is stale. None is taken or
// expires then: copies of one old state would replace the history.
func (m *Manager) settled() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.cut.refusal == nil && dataState(m.view) == control.DataCurrent && m.full != held
}

func (m *Manager) maintain(ctx context.Context, plan *schedule, list []snapstore.Snapshot, now time.Time) {
	for _, name := range expired(list, m.config, now) {
		_ = m.Delete(name) // the next tick tries again
	}
	if !plan.due(list, now) {
		return
	}
	if _, err := m.Take(ctx, "", Scheduled); err == nil {
		plan.done = now.Truncate(plan.every)
	} else if errors.Is(err, errRollingBack) {
		plan.retry = now.Add(min(retryAfter, plan.every))
	} else if m.settled() && ctx.Err() == nil {
		plan.retry = now.Add(min(retryAfter, plan.every))
		m.warn("a scheduled snapshot could not be taken: %v", err)
	}
}

// schedule takes one snapshot in each interval. Intervals start at multiples of their length in UTC.
type schedule struct {
	every time.Duration
	done  time.Time // the start of the last interval that got its snapshot
	retry time.Time
}

func (p *schedule) due(list []snapstore.Snapshot, now time.Time) bool {
	start := now.Truncate(p.every)
	taken := func(s snapstore.Snapshot) bool { return s.Reason == Scheduled && s.Time.Truncate(p.every).Equal(start) }
	return p.every > 0 && !p.done.Equal(start) && !now.Before(p.retry) && !slices.ContainsFunc(list, taken)
}

// expired returns the names of the snapshots that are no longer kept. A scheduled one also needs enough successors, so
// that neither a long downtime nor a wrong clock deletes the whole history.
func expired(list []snapstore.Snapshot, c snapconfig.Config, now time.Time) (names []string) {
	newer := map[string]int64{}
	for _, s := range slices.Backward(list) {
		age, over := now.Sub(s.Time), false
		switch s.Reason {
		case Scheduled:
			over = c.Every > 0 && age > c.Keep && newer[s.Reason] >= int64(c.Keep/c.Every)
		case BeforeResync:
			over = age > safetyLife || newer[s.Reason] >= resyncKept
		case BeforeDiscard, BeforeRepair, BeforeRollback:
			over = age > safetyLife
		case View:
			over = age > viewLife
		}
		if newer[s.Reason]++; over && s.Pins == 0 && !s.Protected {
			names = append(names, s.Name)
		}
	}
	return names
}
