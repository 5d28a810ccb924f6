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

// PeerHasDisk reports whether the peer is known to have a disk that it can write to.
func (s State) PeerHasDisk() bool { return s.PDisk >= wire.Inconsistent && s.PDisk != wire.DUnknown }

// PeerNeedsResync reports whether the local disk is UpToDate, and the peer's has the state of a resync target.
func (s State) PeerNeedsResync() bool {
	return s.Disk == wire.UpToDate && (s.PDisk == wire.Inconsistent || s.PDisk == wire.Consistent)
}

// DisklessPrimary reports whether this is a Primary that has no disk and works with the peer's.
func (s State) DisklessPrimary() bool {
	return s.Role == wire.Primary && s.Disk <= wire.Failed && s.PeerServes()
}

// AttachingPrimary reports whether this is a Primary whose new disk has not been compared with the peer's yet.
func (s State) AttachingPrimary() bool { return s.Role == wire.Primary && s.Disk == wire.Negotiating }
