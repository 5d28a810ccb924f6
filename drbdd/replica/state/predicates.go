package state

import "example.org/classicha.git/drbdd/wire"

// BothUpToDate reports whether both disks are UpToDate.
func (s State) BothUpToDate() bool { return s.Disk == wire.UpToDate && s.PDisk == wire.UpToDate }

// PeerMayWrite reports whether writes of an application on the peer can arrive.
func (s State) PeerMayWrite() bool { return s.Role != wire.Primary || s.Peer == wire.Primary }

// SyncTarget reports whether this node is the target of a resync, which may be paused.
func (s State) SyncTarget() bool { return s.Conn == wire.SyncTarget || s.Conn == wire.PausedSyncT }

// SyncSource reports whether this node is the source of a resync, which may be paused.
func (s State) SyncSource() bool { return s.Conn == wire.SyncSource || s.Conn == wire.PausedSyncS }

// Resyncing reports whether a resync has begun, in either direction.
func (s State) Resyncing() bool { return s.SyncSource() || s.SyncTarget() }

// Verifying reports whether an online verify is running, on either side.
func (s State) Verifying() bool { return s.Conn == wire.VerifyS || s.Conn == wire.VerifyT }

// InSync reports whether the nodes are Connected with two UpToDate disks, and neither resync nor verify.
func (s State) InSync() bool { return s.Conn == wire.Connected && s.BothUpToDate() }
