package snapshots

import (
	"context"
	"errors"
	"fmt"
	"time"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
)

// health is what the operator has to know about the store.
type health struct {
	failure    error  // why it cannot be used now
	warning    string // of a past loss; Acknowledge, a manual snapshot or warningLife ends it
	warned     time.Time
	lastManual string // the last manual snapshot that was dropped during the warning

	misassigned string // the mistake in drbdd.cf despite which the store is used
}

const warningLife = 24 * time.Hour

func (m *Manager) unusable(cause error) error {
	if m.temporary && errors.Is(cause, errSlow) {
		cause = errHangs
	}
	if m.temporary {
		return fmt.Errorf("the temporary store in %s cannot be used: %w", m.host.StateDir, cause)
	}
	return fmt.Errorf("the store %s cannot be used: %w", m.config.Path, cause)
}

func (m *Manager) storeFailed(cause error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	failure := m.unusable(cause)
	if m.temporary {
		m.host.Log(replica.Info, "the snapshot of the drill has ended: "+failure.Error())
	} else if old := m.health.failure; old == nil || old.Error() != failure.Error() {
		m.host.Log(replica.Alert, fmt.Sprintf("snapshots: %v. The mirror continues without snapshots; after the repair, run drbdadm snapshot-ack %s", failure, m.host.Resource))
	}
	m.health.failure = failure
}

func (m *Manager) storeWorks(s *session) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.current.Swap(s) == nil && m.health.warning == "" {
		m.health.warning, m.health.warned = s.store.Warning()
	}
	m.observeFull()
	if s.alive() {
		m.health.failure = nil
	}
}

func (m *Manager) warn(format string, args ...any) {
	m.mu.Lock()
	defer m.mu.Unlock()
	text := fmt.Sprintf(format, args...)
	if text != m.health.warning {
		m.host.Log(replica.Error, "snapshots: "+text)
	}
	m.health.warning, m.health.warned = text, time.Now()
}

func (m *Manager) taken(name, reason string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.host.Log(replica.Info, "snapshot "+name+" taken")
	if reason == Manual {
		m.health.warning = ""
	}
}

func (m *Manager) dropped(s snapstore.Snapshot) {
	m.drops.Add(1)
	m.host.Log(replica.Warn, "snapshot "+s.Name+" dropped, because the store is full")
	if s.Reason == View { // It was temporary, and the user of the view gets the errors.
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	h := &m.health
	if h.warning == "" || time.Since(h.warned) >= warningLife {
		h.lastManual = ""
	}
	h.warning, h.warned = "the store was full, so snapshots were dropped early, most recently "+s.Name, time.Now()
	if s.Reason == Manual {
		h.lastManual = s.Name
	} else if h.lastManual != "" {
		h.warning += ", and before that " + h.lastManual
	}
}

// Acknowledge ends the warning about a past loss, and opens a store that has failed. It takes no snapshot, because that
// would fill the store again.
func (m *Manager) Acknowledge(ctx context.Context) error {
	if _, failed := m.working(); failed != nil {
		if err := m.reopen(ctx); err != nil {
			return err
		}
	}
	m.mu.Lock()
	m.health.warning = ""
	m.mu.Unlock()
	m.saveWarning()
	return nil
}

func (m *Manager) reopen(ctx context.Context) error {
	if m.hung() { // Inside the gate, writes would have to wait too.
		select {
		case <-m.latest.Load().closed:
		case <-time.After(time.Second):
			return m.unusable(errHangs)
		}
	}
	result := make(chan error, 1)
	m.gate.whenIdle(func(err error) {
		defer m.limitDelay()()
		if err == nil {
			_, err = m.ready()
		}
		result <- err
	})
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// saveWarning lets the warning, or its end, survive a restart.
func (m *Manager) saveWarning() {
	m.mu.Lock()
	h := m.health
	m.mu.Unlock()
	if s := m.current.Load(); s.alive() {
		_ = s.call(func() error { return s.store.SetWarning(h.warning, h.warned) }) // the next use of the store reports a failure
	}
}

// hung reports whether a system call on the store still hangs, which keeps the process from exiting.
func (m *Manager) hung() bool {
	s := m.latest.Load()
	if s == nil || s.alive() || errors.Is(context.Cause(s.ctx), errClosed) {
		return false
	}
	select {
	case <-s.closed:
		return false
	default:
		return true
	}
}

// Status describes the store and its snapshots, without their damaged blocks. It does not wait for I/O.
func (m *Manager) Status() (control.SnapshotStore, []control.Snapshot) {
	out := control.SnapshotStore{
		Path: m.config.Path, State: control.StoreDetached, WhenFull: string(m.config.WhenFull), Size: m.config.Size, Dropped: int(m.drops.Load()),
	}
	list := []control.Snapshot{}
	if store, err := m.Store(); err == nil {
		for _, s := range store.List() {
			out.Newest = s.Time.UTC()
			list = append(list, summary(s))
		}
		usage := store.Usage()
		out.State, out.Size, out.Used, out.Count = control.StoreOK, usage.Capacity, usage.Used, len(list)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	switch h := m.health; {
	case h.failure != nil:
		out.State, out.Problem = control.StoreFailed, h.failure.Error()
	case m.full == held:
		out.State, out.Problem = control.StoreFull, heldText
	case h.warning != "" && time.Since(h.warned) < warningLife:
		out.Problem = h.warning + " (drbdadm snapshot-ack " + m.host.Resource + " clears this warning)"
	default:
		out.Problem = h.misassigned
	}
	return out, list
}
