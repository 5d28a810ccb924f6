package snapshots

import (
	"bytes"
	"slices"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
	"example.org/classicha.git/drbdd/wire"
)

// An operator who invalidates a disk distrusts the data on which its snapshots rest. They are Unchecked until the resync
// ends, and Distrusted for good if it has to change a block.

// observeInvalidation is called with mu held, before m.view and m.cut are replaced.
func (m *Manager) observeInvalidation(w replica.View) {
	s := m.current.Load()
	update := func(set, unset snapstore.Flags) {
		m.queueUpdate(s, func() error {
			return s.store.UpdateFlags(func(_ uint64, old snapstore.Flags) snapstore.Flags { return old&^unset | set })
		})
	}
	switch {
	case slices.ContainsFunc(w.Volumes, m.invalidated):
		update(snapstore.Unchecked, 0)
	case m.cut.refusal != nil && m.cutOf(w).refusal == nil:
		update(0, snapstore.Unchecked)
	}
}

// invalidated reports whether a volume was invalidated since the last state, with or without a connection.
func (m *Manager) invalidated(v replica.VolumeView) bool {
	return slices.ContainsFunc(m.view.Volumes, func(old replica.VolumeView) bool {
		return old.Vol == v.Vol && old.Disk >= wire.Outdated && !overwritten(old) &&
			(v.Conn == wire.StartingSyncT || v.Conn < wire.Connected && v.Disk == wire.Inconsistent)
	})
}

// checkResync starts a write of the resync that follows an invalidation.
func (d *Disk) checkResync(s *session, q *blockdev.Request) {
	old := blockdev.Aligned(int(q.Len))
	switch _, err := d.data.ReadAt(old, q.Off); {
	case err != nil: // the copy marks the unreadable blocks
	case q.Op == blockdev.WriteZeroes && bytes.Count(old, []byte{0}) == len(old): // start decides whether unmapping is safe
	case bytes.Equal(old, q.Data):
		d.lower.Submit(q)
		return
	default:
		stop := s.failAfter(d.delayLimit(), errSlow)
		if err := s.call(func() error { return s.store.UpdateFlags(distrust) }); err != nil {
			s.fail(err)
		}
		stop()
	}
	q.Flags &^= blockdev.Resync
	d.start(q)
}

func distrust(_ uint64, old snapstore.Flags) snapstore.Flags {
	if old&snapstore.Unchecked == 0 {
		return old
	}
	return old&^snapstore.Unchecked | snapstore.Distrusted
}
