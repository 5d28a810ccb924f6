package snapshots

import (
	"errors"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/snapshot/rollback"
	"example.org/classicha.git/drbdd/wire"
)

var errRollingBack = errors.New("a rollback is unfinished, so a snapshot would not be consistent; wait until it has finished")

// noticeRollback puts a safety snapshot ahead of the first write of the peer's rollback. If the peer is lost in the
// middle, that snapshot may be the only consistent data that is left.
func (m *Manager) noticeRollback(q *blockdev.Request) {
	if q.Off != 0 || rollback.ParseMarker(q.Data) == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.view.Role != wire.Primary && m.cut.refusal == nil {
		m.queueSafetyCut(BeforeRollback)
	}
}

// refuseRollingBack returns an error if the disk has the marker of a rollback.
func (d *Disk) refuseRollingBack() error {
	switch marker, err := rollback.ReadMarker(d.data); {
	case err != nil:
		// A bad sector must not prevent all snapshots. A rollback checks its target for a marker again.
		go d.m.host.Repair(d.vol, 0, rollback.MarkerSize)
	case marker != nil:
		return errRollingBack
	}
	return nil
}
