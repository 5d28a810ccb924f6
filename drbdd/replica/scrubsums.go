package replica

import (
	"slices"
	"time"

	"example.org/classicha.git/drbdd/internal/chunksum"
)

// chunkSectors is the size of a chunk of the scrub.
const chunkSectors = chunksum.ChunkSize / 512

// sumCache knows which chunks have a valid checksum, and holds the page of the checksum file that the scrub is using.
// A new checksum moves from fresh through storing to known. A write removes its chunks from all three.
type sumCache struct {
	b       *backing
	known   *chunksum.Set // nil if there is no file
	sectors uint64        // of the device, which decides the size of the last chunk

	page           uint64
	sums           *chunksum.Page // nil until the page is loaded
	fresh, storing []uint64       // chunks of the page
	pending        uint64         // the ID of the action under way, or 0

	lookups []sumLookup // They wait for their page, in order.
	chunkHistory
}

type sumLookup struct {
	chunk uint64
	scope scope
	found func(chunksum.Sum)
}

// chunkRange returns the chunks that n sectors touch, from first up to, but not including, end.
func chunkRange(sector, n uint64) (first, end uint64) {
	return sector / chunkSectors, (sector + n + chunkSectors - 1) / chunkSectors
}

func (c *sumCache) has(chunk uint64) bool { return c.known != nil && c.known.Has(chunk) }

// usesExpired reports whether a checksum that is no longer known to be valid is of use. A chunk that still matches it is
// not damaged, so the target of a resync after a crash saves that chunk before the source's copy replaces it.
func (c *sumCache) usesExpired(chunk uint64) bool {
	t, h := c.b.v.target, c.history(chunk)
	return c.known != nil && t != nil && t.afterCrash && h != chunksum.Written && h != chunksum.GivenUp
}

// lookUp passes the checksum of a chunk, or zero, to found, unless the scope ends first. Only the history of the chunk
// says whether that checksum is valid or expired.
func (c *sumCache) lookUp(chunk uint64, s scope, found func(chunksum.Sum)) {
	if !c.has(chunk) && !c.usesExpired(chunk) {
		found(chunksum.Sum{})
		return
	}
	c.lookups = append(c.lookups, sumLookup{chunk, s, found})
	if len(c.lookups) == 1 {
		c.serveLookups()
	}
}

func (c *sumCache) serveLookups() {
	r := c.b.v.r
	for ; len(c.lookups) > 0; c.lookups = c.lookups[1:] {
		x := c.lookups[0]
		if !x.scope.active() {
			continue
		}
		if !c.ready(x.chunk) {
			r.sched.After(time.Millisecond, c.serveLookups)
			return
		}
		sum := c.get(x.chunk)
		if c.usesExpired(x.chunk) {
			sum = c.sums[x.chunk%chunksum.PageChunks]
		}
		r.sched.Soon(x.scope.do(func() { x.found(sum) }))
	}
}

// forget drops the checksums of the chunks that n sectors touch.
func (c *sumCache) forget(sector, n uint64) {
	if c.known == nil {
		return
	}
	first, end := chunkRange(sector, n)
	c.known.Remove(first, end)
	touched := func(chunk uint64) bool { return first <= chunk && chunk < end }
	c.fresh, c.storing = slices.DeleteFunc(c.fresh, touched), slices.DeleteFunc(c.storing, touched)
}

// forgetOutOfSync drops the checksums of the chunks with an out-of-sync bit at an attach. A Primary can write before
// its new token is on disk, and after a crash in that moment only the activity log shows it.
func (c *sumCache) forgetOutOfSync() {
	if c.known == nil {
		return
	}
	bm := c.b.meta.Bitmap()
	for bit := bm.NextSet(0); bit < min(bm.Bits(), uint64(len(c.known.Words))*64*chunksum.Blocks); {
		end := bm.NextClear(bit)
		c.forget(bit*8, (end-bit)*8)
		bit = bm.NextSet((end + chunksum.Blocks - 1) / chunksum.Blocks * chunksum.Blocks)
	}
}

func (c *sumCache) holds(chunk uint64) bool {
	return c.sums != nil && c.page == chunk/chunksum.PageChunks
}

// ready reports whether a chunk can be compared now. If not, it takes the next step towards that.
func (c *sumCache) ready(chunk uint64) bool {
	if c.known == nil || c.holds(chunk) {
		return true
	}
	if c.store(); c.pending != 0 {
		return false
	}
	c.page, c.sums = chunk/chunksum.PageChunks, nil
	valid := false
	for i := range uint64(chunksum.PageChunks) {
		valid = valid || c.known.Has(c.page*chunksum.PageChunks+i)
	}
	if !valid && !c.usesExpired(chunk) {
		c.sums = new(chunksum.Page)
		return true
	}
	v := c.b.v
	c.pending = v.r.id()
	v.r.do(LoadSums{Vol: v.nr, ID: c.pending, Page: c.page, Expired: !valid})
	return false
}

// get returns the checksum of a chunk, or zero.
func (c *sumCache) get(chunk uint64) chunksum.Sum {
	if !c.holds(chunk) || !c.known.Has(chunk) {
		return chunksum.Sum{}
	}
	return c.sums[chunk%chunksum.PageChunks]
}

// put records the checksum on which both disks agree.
func (c *sumCache) put(chunk uint64, sum chunksum.Sum) {
	if c.get(chunk) == sum {
		return
	}
	c.written.Remove(chunk, chunk+1)
	if c.forget(chunk*chunkSectors, 1); c.holds(chunk) {
		c.sums[chunk%chunksum.PageChunks], c.fresh = sum, append(c.fresh, chunk)
	}
}

// store writes the page if it has new checksums.
func (c *sumCache) store() {
	if c.pending != 0 || len(c.fresh) == 0 || c.b.gone() {
		return
	}
	v, sums := c.b.v, *c.sums
	c.pending, c.storing, c.fresh = v.r.id(), c.fresh, nil
	v.r.do(StoreSums{Vol: v.nr, ID: c.pending, Page: c.page, Sums: &sums})
}

func (r *Resource) sumsDone(e SumsDone) {
	v := r.volume(e.Vol)
	if v == nil || v.dsk == nil || v.dsk.sums.pending != e.ID {
		return
	}
	c := &v.dsk.sums
	if !e.OK {
		const pageSectors = chunksum.PageChunks * chunkSectors
		c.forget(c.page*pageSectors, pageSectors)
		c.sums = new(chunksum.Page)
	} else if c.sums == nil {
		c.sums = e.Sums
	}
	for _, chunk := range c.storing {
		c.known.Add(chunk)
	}
	if c.pending, c.storing = 0, nil; !v.dsk.scrub.progress.running() {
		c.store()
	}
}
