package replica

import (
	"math"

	"example.org/classicha.git/drbdd/internal/chunksum"
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/gi"
	"example.org/classicha.git/drbdd/wire"
)

// chunkHistory is what a node knows about the chunks that have no checksum. It is kept only in memory.
type chunkHistory struct {
	written chunksum.Set     // Applications have written these since the attach, or since a scrub last found them equal.
	read    chunksum.Set     // These have been read while others is Interrupted.
	others  chunksum.History // It applies to the chunks that were not written, and GivenUp to all.
}

// history returns what is known about the writes to a chunk.
func (c *sumCache) history(chunk uint64) chunksum.History {
	switch {
	case c.others == chunksum.GivenUp:
		return chunksum.GivenUp
	case c.has(chunk):
		return chunksum.Unchanged
	case c.written.Has(chunk):
		return chunksum.Written
	case c.others == chunksum.Interrupted && c.read.Has(chunk):
		return chunksum.Unconfirmed
	}
	return c.others
}

// noteIO records a Disk action that is not part of a repair. A read with a digest shows its data to no application.
func (c *sumCache) noteIO(d *Disk) {
	sectors := uint64(d.Size / 512)
	switch {
	case d.Resync:
		c.resynced(d.Sector, d.Size)
	case d.Op != Read:
		c.forget(d.Sector, sectors)
		c.written.AddRange(chunkRange(d.Sector, sectors))
	case c.others == chunksum.Interrupted && d.Digest == "":
		c.read.AddRange(chunkRange(d.Sector, sectors))
	}
}

// resynced drops the checksums of a range that now has the peer's data, except those that the peer's data matches.
func (c *sumCache) resynced(sector uint64, size uint32) {
	t := c.b.v.target
	for chunk, end := chunkRange(sector, uint64(size/512)); chunk < end; chunk++ {
		if t == nil || !t.check.confirmed.Has(chunk) {
			c.forget(chunk*chunkSectors, 1)
		}
	}
}

// noteCrash derives the history from the super block at an attach. A Primary that crashed has lost its checksums. But
// if it had started no new generation, and was replicating synchronously, its peer has seen every acknowledged write.
// The peer's checksums then speak for this disk too, apart from the writes that were in flight.
func (c *sumCache) noteCrash(wasSynchronous bool) {
	v, super := c.b.v, c.b.meta.Super()
	switch {
	case super.UUIDs.Bitmap != 0:
	case !super.Find(false, false).CrashedPrimary: // A Secondary can have a write that its Primary lost in a crash.
		c.others = chunksum.Unconfirmed
	case !wasSynchronous || !super.Flags.Has(metadata.ConnectedInd) || !super.Flags.Has(metadata.WasUpToDate) || v.st.Role == wire.Primary:
		c.others = chunksum.Unconfirmed
	case !v.data.Waiting():
		c.others = chunksum.Interrupted
	case v.data.AwaitsGeneration():
		c.others = chunksum.Resumed
	default:
		c.others = chunksum.Unconfirmed
	}
}

// notResumed is called when the applications of the previous daemon are gone, and repeat no write. b may be nil.
func (b *backing) notResumed() {
	if b != nil && b.sums.others == chunksum.Resumed {
		b.sums.others = chunksum.Unconfirmed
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

// inSync ends the histories that last only until the resync.
func (c *sumCache) inSync() { c.others, c.read = chunksum.Unknown, chunksum.Set{} }

// forgetAll drops all evidence against the present content of the disk.
func (c *sumCache) forgetAll() {
	c.forget(0, math.MaxInt64)
	if c.others != chunksum.GivenUp {
		c.inSync()
	}
}

// giveUp is called on both nodes when the data of a resync's target has been given up. The source's data counts as it
// is from then on, because the operator may have changed it on the backing disk.
func (c *sumCache) giveUp(isTarget bool) {
	c.inSync()
	c.forgetAll()
	if isTarget {
		c.others = chunksum.GivenUp
	}
}

// noteHandshake drops the checksums if a handshake discards one node's data, as opposed to bringing it up to date.
func (v *volume) noteHandshake(d gi.Decision) {
	chosen := v.discardMyData || v.peer.uuids.Flags&wire.UUIDDiscardMyData != 0
	split := d.Compare.Result == gi.SplitBrain || d.Compare.Result == gi.HardSplitBrain
	isTarget := d.Conn == wire.WFBitMapT
	if chosen || split || d.FullSync && (isTarget || !v.peer.disputed) { // markAllForReverted decides about the source
		v.dsk.sums.giveUp(isTarget)
	}
}

// invalidatedTarget reports whether a resync that begins replaces a disk that was invalidated, however that was done.
// The nodes have merged their bitmaps by then, so both get the same answer.
func (b *backing) invalidatedTarget(target wire.DiskState) bool {
	return target == wire.Inconsistent && b.meta.Bitmap().Count() == b.meta.Bitmap().Bits()
}
