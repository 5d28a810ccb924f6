package replica

import (
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/drbdd/replica/gi"
	"example.org/classicha.git/drbdd/wire"
)

// noteHistory records a Disk action that is not part of a repair. A read with a digest shows its data to no application.
func (m *media) noteHistory(d *Disk) {
	switch sums := m.b.sums; {
	case d.Resync:
		sums.NoteResync(d.Sector, d.Size)
	case d.Op != Read:
		sums.NoteWrite(d.Sector, d.Size)
	case d.Digest == "":
		sums.NoteRead(d.Sector, d.Size)
	}
}

// historyAtAttach derives the history of the chunks from the super block. A Primary that crashed has lost its checksums. But
// if it had started no new generation, and was replicating synchronously, its peer has seen every acknowledged write.
// The peer's checksums then speak for this disk too, apart from the writes that were in flight.
func historyAtAttach(v *volume, super *metadata.Superblock, wasSynchronous bool) chunksum.History {
	switch {
	case super.UUIDs.Bitmap != 0, super.Flags.Has(metadata.PeerOutdated): // A connected peer whose disk has had an error gets no writes.
		return chunksum.Unknown
	case !super.Find(false, false).CrashedPrimary: // A Secondary can have a write that its Primary lost in a crash.
		return chunksum.Unconfirmed
	case !wasSynchronous || !super.Flags.Has(metadata.ConnectedInd) || !super.Flags.Has(metadata.WasUpToDate) || v.st.Role == wire.Primary:
		return chunksum.Unconfirmed
	case !v.data.Waiting():
		return chunksum.Interrupted
	case v.data.AwaitsGeneration():
		return chunksum.Resumed
	default:
		return chunksum.Unconfirmed
	}
}

// notResumed is called when the applications of the previous daemon are gone, and repeat no write. b may be nil.
func (b *backing) notResumed() {
	if b != nil {
		b.sums.NotResumed()
	}
}

// peerSeesAllWrites reports whether a connected Primary acknowledges only writes that the peer has, and is the only writer.
func (r *Resource) peerSeesAllWrites() bool {
	return r.net != nil && r.net.Protocol == 'C' && !r.net.TwoPrimaries
}

// saveProtocol persists health.Synchronous after the options of a connection have changed.
func (r *Resource) saveProtocol() {
	for _, v := range r.vols {
		if b := v.dsk; !b.gone() && b.scrub.progress.Number > 0 {
			b.meta.SyncSuper(nil)
		}
	}
}

// noteHandshake drops the checksums if a handshake discards one node's data, as opposed to bringing it up to date.
func (v *volume) noteHandshake(d gi.Decision) {
	chosen := v.discardMyData || v.peer.uuids.Flags&wire.UUIDDiscardMyData != 0
	split := d.Compare.Result == gi.SplitBrain || d.Compare.Result == gi.HardSplitBrain
	isTarget := d.Conn == wire.WFBitMapT
	if chosen || split || d.FullSync && (isTarget || !v.peer.disputed) { // markAllForReverted decides about the source
		v.dsk.sums.GiveUp(isTarget)
	}
}

// invalidatedTarget reports whether a resync that begins replaces a disk that was invalidated, however that was done.
// The nodes have merged their bitmaps by then, so both get the same answer.
func (b *backing) invalidatedTarget(target wire.DiskState) bool {
	return target == wire.Inconsistent && b.meta.Bitmap().Count() == b.meta.Bitmap().Bits()
}
