package state

import "example.org/classicha.git/drbdd/wire"

// BothUpToDate reports whether both disks are UpToDate.
func (s State) BothUpToDate() bool { return s.Disk == wire.UpToDate && s.PDisk == wire.UpToDate }

// PeerMayWrite reports whether writes of an application on the peer can arrive.
func (s State) PeerMayWrite() bool { return s.Role != wire.Primary || s.Peer == wire.Primary }

// SyncTarget reports whether this node is the target of a resync, which may be paused.
func (s State) SyncTarget() bool { return s.Conn == wire.SyncTarget || s.Conn == wire.PausedSyncT }
