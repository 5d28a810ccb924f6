package sumcache

import (
	"math"

	"example.org/classicha.git/drbdd/metadata/chunksum"
)

// history is what is known about the chunks that have no checksum. It is kept only in memory.
type history struct {
	written chunksum.Set     // Applications have written these since the attach, or since a scrub last found them equal.
	read    chunksum.Set     // These have been read while others is Interrupted.
	others  chunksum.History // It applies to the chunks that were not written, and GivenUp to all.
}

// History returns what is known about the writes to a chunk.
func (c *Cache) History(chunk uint64) chunksum.History {
	h := &c.history
	switch {
	case h.others == chunksum.GivenUp:
		return chunksum.GivenUp
	case c.Has(chunk):
		return chunksum.Unchanged
	case h.written.Has(chunk):
		return chunksum.Written
	case h.others == chunksum.Interrupted && h.read.Has(chunk):
		return chunksum.Unconfirmed
	}
	return h.others
}

// NoteWrite must be called before an application's write starts.
func (c *Cache) NoteWrite(sector uint64, size uint32) {
	c.Forget(sector, uint64(size/512))
	c.history.written.AddRange(ChunkRange(sector, uint64(size/512)))
}

// NoteRead records a read whose data an application may see.
func (c *Cache) NoteRead(sector uint64, size uint32) {
	if c.history.others == chunksum.Interrupted {
		c.history.read.AddRange(ChunkRange(sector, uint64(size/512)))
	}
}

// NoteResync drops the checksums of a range that gets the peer's data, except those that the peer's data matches.
func (c *Cache) NoteResync(sector uint64, size uint32) {
	for chunk, end := ChunkRange(sector, uint64(size/512)); chunk < end; chunk++ {
		if !c.disk.SourceMatches(chunk) {
			c.Forget(chunk*ChunkSectors, 1)
		}
	}
}

// NotResumed is called when the applications of the previous daemon are gone, and will repeat no write.
func (c *Cache) NotResumed() {
	if c.history.others == chunksum.Resumed {
		c.history.others = chunksum.Unconfirmed
	}
}

// InSync ends the histories that last only until the resync.
func (c *Cache) InSync() { c.history.others, c.history.read = chunksum.Unknown, chunksum.Set{} }

// ForgetAll drops all evidence against the present content of the disk.
func (c *Cache) ForgetAll() {
	c.Forget(0, math.MaxInt64)
	if c.history.others != chunksum.GivenUp {
		c.InSync()
	}
}

// GiveUp is called on both nodes when the data of a resync's target has been given up. The source's data counts as it
// is from then on, because the operator may have changed it on the backing disk.
func (c *Cache) GiveUp(isTarget bool) {
	c.InSync()
	c.ForgetAll()
	if isTarget {
		c.history.others = chunksum.GivenUp
	}
}
