package snapshots

import (
	"context"
	"errors"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
	"example.org/classicha.git/drbdd/wire"
)

// This file passes what the core knows about bad blocks of the disks to the store.

// reported is what the store of a session was last told about a disk.
type reported struct {
	session *session
	bad     snapstore.BadBlocks
}

// Ranges converts runs of blocks to bytes.
func Ranges(runs []replica.Run) snapstore.Ranges {
	extents := make([]snapstore.Extent, len(runs))
	for i, r := range runs {
		extents[i] = snapstore.Extent{Off: int64(r.First) * snapstore.BlockSize, Len: int64(r.N) * snapstore.BlockSize}
	}
	return snapstore.Ranges{}.With(extents)
}

// ObserveBlocks takes the blocks in which a verify has found each volume to differ. Unlike Observe, it is called after the
// actions of a step: the core forgets a bad block when it overwrites it, but the copy for that write must be marked.
// It does not wait.
func (m *Manager) ObserveBlocks(undecided func(vol int) []replica.Run) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, v := range m.view.Volumes {
		d := m.disks[v.Vol]
		if d == nil || v.Disk < wire.Negotiating {
			continue
		}
		s, old := d.session.Load(), m.reported[v.Vol]
		bad := snapstore.BadBlocks{Suspect: Ranges(undecided(v.Vol))}
		if v.Media != nil {
			bad.Unreadable, bad.Lost = Ranges(v.Media.Unreadable), Ranges(v.Media.Lost)
		}
		if old.session == s && old.bad.Equal(bad) {
			continue
		}
		m.reported[v.Vol] = reported{s, bad}
		var superseded snapstore.Ranges
		if old.session == s && overwritten(v) {
			superseded = bad.Lost.Without(old.bad.Lost)
		}
		m.queueUpdate(s, func() error { return s.setBadBlocks(v.Vol, bad, superseded) })
	}
}

// setBadBlocks first copies the blocks that a resync should have overwritten, but could not get. Their old data is still
// right for the existing snapshots.
func (s *session) setBadBlocks(vol int, bad snapstore.BadBlocks, superseded snapstore.Ranges) error {
	for _, e := range superseded {
		if err := s.store.Preserve(vol, e.Off, e.Len); err != nil && !errors.Is(err, snapstore.ErrFull) {
			return err
		}
	}
	if err := s.store.SetBadBlocks(vol, bad); err != nil {
		return err
	}
	return s.review()
}

func (s *session) review() error {
	s.reviewing.Lock()
	defer s.reviewing.Unlock()
	more, err := s.store.Review()
	s.unreviewed.Store(more)
	return err
}

// queueUpdate changes what the store knows about damage, after all earlier writes and before all later ones. It is called
// with mu held, and s may be nil.
func (m *Manager) queueUpdate(s *session, update func() error) {
	if !s.alive() {
		return
	}
	done := make(chan struct{})
	m.updated = done
	m.gate.whenIdle(func(error) {
		defer close(done)
		defer m.limitDelay()()
		if err := s.call(update); err != nil {
			s.fail(err)
		}
	})
}

// Refresh returns when the store knows all damage that the core knows. The core does not announce each block that a
// running verify finds, or that a write replaces.
func (m *Manager) Refresh(ctx context.Context) error {
	if m.host.ShowBlocks != nil {
		m.host.ShowBlocks()
	}
	m.mu.Lock()
	updated := m.updated
	m.mu.Unlock()
	if updated != nil {
		select {
		case <-updated:
		case <-ctx.Done():
		}
	}
	for s := m.current.Load(); s.alive() && s.unreviewed.Load() && ctx.Err() == nil; {
		if err := s.call(s.review); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// isolateRepair is called before a repair enters the gate, and its result afterwards. No other write runs beside a
// repair, because it could copy the bad content along with its own block.
func (d *Disk) isolateRepair(q *blockdev.Request) (entered func()) {
	m, s := d.m, d.session.Load()
	off, good := q.Off, append([]byte(nil), q.Data...) // a store that hangs outlives the request
	m.mu.Lock()
	defer m.mu.Unlock()
	m.queueUpdate(s, func() error { return s.store.BeforeRepair(d.vol, off, good) })
	return func() { m.gate.whenIdle(func(error) {}) }
}

func (m *Manager) notCopied(vol int, off, n int64) {
	m.warn("snapshots have lost unreadable blocks of volume %d at byte %d; drbdadm snapshots shows which are damaged", vol, off)
	go m.host.Repair(vol, off, n)
}
