package currency

import (
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// This file has the events of a handshake and of a resync, in the order in which they happen.

// HandshakeDecided records the result of a handshake: conn is the state that follows, and peerContinued says that the
// peer has a generation that this disk lacks. A source is UpToDate by definition. If the disk was not, that only
// holds once the peer has agreed, because the peer may have decided differently.
func (f *Facts) HandshakeDecided(v Volume, conn wire.ConnState, peerContinued bool) {
	f.connection.beforeSource = wire.Diskless
	own := v.OwnDisk()
	doubtful := own == wire.Outdated || (own == wire.Consistent && peerContinued)
	if conn == wire.WFBitMapS && v.Role != wire.Primary && doubtful {
		f.connection.beforeSource = own
	}
}

// MetPeer is called when a handshake has found nothing to sync. own is the state of the local disk before it.
//
// A suspended Primary may have blocks that are missing here, and starts their resync before it resumes. If it has fenced
// this node, it may also continue alone before it learns of this connection. Until then the local disk is only
// provisionally UpToDate.
func (f *Facts) MetPeer(own wire.DiskState, peer state.State, uuids *wire.UUIDs) {
	if uuids == nil || peer.Role != wire.Primary || !peer.Suspended() {
		return
	}
	fenced := peer.PDisk == wire.Outdated || peer.PDisk == wire.Inconsistent // fence-peer has one result for all volumes
	upgraded := own == wire.Consistent || own == wire.Outdated
	if upgraded && (uuids.DirtyBits > 0 || fenced) {
		f.connection.beforeFrozen = own
	}
}

// PeerWrote records a write of the Primary, which shows that it continues with this disk.
func (f *Facts) PeerWrote() { f.connection.beforeFrozen = wire.Diskless }

// BeforeFrozenPeer returns the state that the disk had before it met a suspended Primary, as long as it may have to
// return to that state. Otherwise it returns wire.Diskless.
func (f *Facts) BeforeFrozenPeer() wire.DiskState { return f.connection.beforeFrozen }

// FallsBack reports whether the disk must return to BeforeFrozenPeer, because the suspended Primary has lost its own
// disk before it accepted this one. Its out-of-sync blocks were then never sent.
func (f *Facts) FallsBack(self, peer state.State) bool {
	provisional := f.connection.beforeFrozen != wire.Diskless && self.Role != wire.Primary && self.Disk == wire.UpToDate
	return provisional && peer.Disk <= wire.Failed && peer.PDisk != wire.UpToDate
}

// WithoutPeer returns the change that takes back what the disk was only because of the peer, which is lost. The change is
// empty if there is nothing to take back. Call ConnectionEnded after it has been applied.
func (f *Facts) WithoutPeer(v Volume) state.Change {
	switch c := f.connection; {
	case v.Role == wire.Primary || !v.HasDisk:
	case c.beforeSource != wire.Diskless:
		return state.Join(state.SetDisk(c.beforeSource), state.SetPDisk(wire.DUnknown))
	case c.beforeFrozen != wire.Diskless && v.Disk == wire.UpToDate:
		return state.SetDisk(c.beforeFrozen)
	}
	return state.Change{}
}

// ConnectionEnded forgets the facts of the connection.
func (f *Facts) ConnectionEnded() { f.connection = connectionFacts{} }

// ChosenAsSource records that bitmaps are being exchanged for a resync from this node. The handshake has seen the peer's
// UUIDs, and has corrected the local ones.
func (f *Facts) ChosenAsSource() { f.generation.peerSynced, f.generation.peerMayShare = false, false }

// ChosenAsTarget records that bitmaps are being exchanged for a resync to this node: the peer's data is the newer.
func (f *Facts) ChosenAsTarget() { f.apps.notOnPeer, f.connection.beforeFrozen = false, wire.Diskless }

// TargetAgreed records that the peer has sent its bitmap, and so accepts this disk as the source.
func (f *Facts) TargetAgreed() { f.connection.beforeSource = wire.Diskless }

// SyncUUIDMade is called before the source sets its bitmap UUID to the sync UUID. A peer that has the current
// generation keeps it until it receives that UUID.
func (f *Facts) SyncUUIDMade(v Volume) {
	f.generation.peerMayShare = f.generation.peerMayShare || v.UUIDs.Bitmap == 0
}

// SourceBegan records the start of a resync from this node. targetInSync says that the peer was UpToDate until now,
// and that nothing it has sent shows that it knows better.
func (f *Facts) SourceBegan(targetInSync bool) {
	f.generation.peerSynced = false
	f.resync = resyncFacts{unanswered: targetInSync}
}

// TargetBegan records the start of a resync to this node.
func (f *Facts) TargetBegan() {
	f.generation.peerSynced, f.generation.peerMayShare = false, false
	f.resync = resyncFacts{}
}

// TargetAnswered records that the target has requested a block.
func (f *Facts) TargetAnswered() { f.resync.unanswered = false }

// TargetUnanswered reports whether the target may not know of the resync yet, and may still call its disk UpToDate.
func (f *Facts) TargetUnanswered() bool { return f.resync.unanswered }

// TargetHasSyncUUID records that the peer has replaced its current UUID by that of the resync.
func (f *Facts) TargetHasSyncUUID() { f.generation.peerMayShare = false }

// LastPingAnswered records that the target may end the resync from now on, and then has the current generation.
func (f *Facts) LastPingAnswered() { f.generation.peerSynced, f.resync.mayBeOver = true, true }

// TargetMayHaveEnded reports whether LastPingAnswered was called in the running resync.
func (f *Facts) TargetMayHaveEnded() bool { return f.resync.mayBeOver }

// TargetReported records that the source knows how the resync has ended on the target.
func (f *Facts) TargetReported() { f.generation.peerSynced = false }

// TargetComplete records that the local disk has all data of the source on stable storage. The resync has also
// overwritten whatever a crash had left.
func (f *Facts) TargetComplete() { f.resync.complete, f.disk.crashed = true, false }

// ResyncEnded forgets the facts of a resync that has finished or was aborted.
func (f *Facts) ResyncEnded() { f.resync = resyncFacts{} }

// targetMayBeUpToDate reports whether the target may call its disk UpToDate, although it is Inconsistent here.
func (r resyncFacts) targetMayBeUpToDate() bool { return r.mayBeOver || r.unanswered }
