package snapshots

import (
	"slices"

	"example.org/classicha.git/drbdd/config/snapconfig"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// fullState is what happens to a write for which the store has no room.
type fullState uint8

const (
	dropOldest fullState = iota
	disconnect           // when-full=hold, on a Secondary whose peer can continue alone
	held                 // that has happened, and the remaining writes of the connection are left out
	orphaned             // the connection was lost first; its remaining writes were not acknowledged, and are left out too
)

const heldText = "the store is full, so this node has disconnected to keep its snapshots; check the data on the Primary, " +
	"then make room with drbdadm snapshot-delete and run drbdadm connect"

// observeFull is called with mu held.
func (m *Manager) observeFull() {
	w := m.view
	connected := func(v replica.VolumeView) bool { return v.Conn >= wire.Connected }
	needed := func(v replica.VolumeView) bool { return !connected(v) || v.Pdsk != wire.UpToDate }
	switch {
	case m.config.WhenFull != snapconfig.Hold || w.Role == wire.Primary:
		m.full = dropOldest
	case m.full == held && w.Conn <= wire.Disconnecting:
	case m.full != dropOldest && m.protocol == 'C' && !slices.ContainsFunc(w.Volumes, connected):
		m.full = orphaned
	case slices.ContainsFunc(w.Volumes, needed):
		m.full = dropOldest // this disk may have the only copy of the write
	default:
		m.full = disconnect
		if w.Net != nil {
			m.protocol = w.Net.Options.Protocol
		}
	}
	if s := m.current.Load(); s != nil {
		s.store.SetHold(m.full != dropOldest)
	}
}

// hold reports whether a write for which the store has no room may be left out. It then has ended the connection, so to
// the Primary this is a Secondary that crashed before the write. The disks become Outdated, because the Primary
// continues alone. After false, the store drops snapshots instead.
func (m *Manager) hold() (leaveOut bool) {
	m.host.Command(func() []replica.Verb {
		m.mu.Lock()
		defer m.mu.Unlock()
		if leaveOut = m.full != dropOldest; m.full != disconnect {
			return nil
		}
		m.full = held
		m.host.Log(replica.Alert, "snapshots: "+heldText)
		commands := []replica.Verb{replica.Disconnect{Force: true}}
		for _, v := range m.view.Volumes {
			if v.Disk > wire.Outdated {
				commands = append(commands, replica.Outdate{Vol: v.Vol})
			}
		}
		return commands
	})
	return leaveOut
}

// DiscardRoom returns how many more bytes of the store discards may use, and whether it holds a snapshot. It does not wait.
func (m *Manager) DiscardRoom() (room int64, snapshots bool) {
	if s := m.current.Load(); s.alive() {
		return s.store.DiscardRoom()
	}
	return m.config.Size / 2, false
}
