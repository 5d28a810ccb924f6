// Package sumcache knows which chunks of one disk have a valid checksum, and what is known about the others. It holds
// the one page of the checksum file that the scrub is using.
//
// A checksum counts as evidence against the disk's content, so a stale one could undo a write. Each write therefore
// removes its chunks before it starts, wherever their new checksums are on the way to the file:
//
//	        Put          Store            Done
//	none ------> fresh -------> storing ------> known
package sumcache

import (
	"math"
	"slices"
	"time"

	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/drbdd/replica/internal/sched"
)

// ChunkSectors is the size of a chunk.
const ChunkSectors = chunksum.ChunkSize / 512

// Disk is the checksum file, and the resync of which the disk may be the target.
type Disk interface {
	// LoadPage and StorePage start the I/O, and return the ID, not 0, that Done will get. expired means that no
	// chunk of the page is known, and that whatever the file has from before a crash is wanted.
	LoadPage(page uint64, expired bool) (id uint64)
	StorePage(page uint64, sums *chunksum.Page) (id uint64)
	// Failed reports whether the disk takes no more I/O.
	Failed() bool
	// TargetAfterCrash reports whether the disk is the target of a resync that follows a crash.
	TargetAfterCrash() bool
	// SourceMatches reports whether the source of the resync has confirmed the checksum of a chunk.
	SourceMatches(chunk uint64) bool
}

// Config is what an attach knows.
type Config struct {
	Known   *chunksum.Set    // The Cache owns it until Close. It is nil if there is no checksum file.
	Sectors uint64           // This is the size of the device.
	History chunksum.History // It applies to the chunks that are not in Known.
}

// Cache belongs to one attached disk.
type Cache struct {
	disk    Disk
	sched   *sched.Scheduler
	known   *chunksum.Set
	sectors uint64 // The size of the device decides that of the last chunk.

	page           uint64
	sums           *chunksum.Page // It is nil until the page is loaded.
	fresh, storing []uint64       // These are chunks of the page.
	pending        uint64         // This is the ID of the I/O under way, or 0.

	lookups []lookup // They wait for their pages, in order.
	history history
}

type lookup struct {
	chunk  uint64
	wanted func() bool
	found  func(chunksum.Sum)
}

// New returns a cache without a page.
func New(disk Disk, scheduler *sched.Scheduler, c Config) *Cache {
	return &Cache{disk: disk, sched: scheduler, known: c.Known, sectors: c.Sectors, history: history{others: c.History}}
}

// Close gives Config.Known back to the caller.
func (c *Cache) Close() { c.known = nil }

// ChunkRange returns the chunks that n sectors touch, from first up to, but not including, end.
func ChunkRange(sector, n uint64) (first, end uint64) {
	return sector / ChunkSectors, (sector + n + ChunkSectors - 1) / ChunkSectors
}

// Has reports whether a chunk has a valid checksum.
func (c *Cache) Has(chunk uint64) bool { return c.known != nil && c.known.Has(chunk) }

// UsesExpired reports whether a checksum that is no longer known to be valid is of use. A chunk that still matches it is
// not damaged, so the target of a resync after a crash saves that chunk before the source's copy replaces it.
func (c *Cache) UsesExpired(chunk uint64) bool {
	h := c.History(chunk)
	return c.known != nil && c.disk.TargetAfterCrash() && h != chunksum.Written && h != chunksum.GivenUp
}

// LookUp passes the checksum of a chunk, or zero, to found, unless wanted has become false by then. Only the History of
// the chunk says whether that checksum is valid or expired.
func (c *Cache) LookUp(chunk uint64, wanted func() bool, found func(chunksum.Sum)) {
	if !c.Has(chunk) && !c.UsesExpired(chunk) {
		found(chunksum.Sum{})
		return
	}
	c.lookups = append(c.lookups, lookup{chunk, wanted, found})
	if len(c.lookups) == 1 {
		c.serveLookups()
	}
}

func (c *Cache) serveLookups() {
	for ; len(c.lookups) > 0; c.lookups = c.lookups[1:] {
		x := c.lookups[0]
		if !x.wanted() {
			continue
		}
		if !c.Ready(x.chunk) {
			c.sched.After(time.Millisecond, c.serveLookups)
			return
		}
		sum := c.Get(x.chunk)
		if c.UsesExpired(x.chunk) {
			sum = c.sums[x.chunk%chunksum.PageChunks]
		}
		c.sched.Soon(func() {
			if x.wanted() {
				x.found(sum)
			}
		})
	}
}

// Forget drops the checksums of the chunks that n sectors touch.
func (c *Cache) Forget(sector, n uint64) {
	if c.known == nil {
		return
	}
	first, end := ChunkRange(sector, n)
	c.known.Remove(first, end)
	touched := func(chunk uint64) bool { return first <= chunk && chunk < end }
	c.fresh, c.storing = slices.DeleteFunc(c.fresh, touched), slices.DeleteFunc(c.storing, touched)
}

// OutOfSync is a bitmap with one bit for each block of 4 KiB.
type OutOfSync interface {
	Bits() uint64
	NextSet(bit uint64) uint64
	NextClear(bit uint64) uint64
}

// ForgetOutOfSync drops the checksums of the chunks with an out-of-sync bit at an attach. A Primary can write before
// its new token is on disk, and after a crash in that moment only the activity log shows it.
func (c *Cache) ForgetOutOfSync(bitmap OutOfSync) {
	if c.known == nil {
		return
	}
	for bit := bitmap.NextSet(0); bit < min(bitmap.Bits(), uint64(len(c.known.Words))*64*chunksum.Blocks); {
		end := bitmap.NextClear(bit)
		c.Forget(bit*8, (end-bit)*8)
		bit = bitmap.NextSet((end + chunksum.Blocks - 1) / chunksum.Blocks * chunksum.Blocks)
	}
}

// Resize drops the checksums from the earlier of the old and the new end on, and reports whether the size is another one.
func (c *Cache) Resize(sectors uint64) (changed bool) {
	if sectors == c.sectors {
		return false
	}
	c.Forget(min(sectors, c.sectors), math.MaxInt64)
	c.sectors = sectors
	return true
}

func (c *Cache) hasPageOf(chunk uint64) bool {
	return c.sums != nil && c.page == chunk/chunksum.PageChunks
}

// Ready reports whether Get and Put work for a chunk now. If not, it takes the next step towards that.
func (c *Cache) Ready(chunk uint64) bool {
	if c.known == nil || c.hasPageOf(chunk) {
		return true
	}
	c.Store()
	if c.pending != 0 {
		return false
	}
	c.page, c.sums = chunk/chunksum.PageChunks, nil
	valid := false
	for i := range uint64(chunksum.PageChunks) {
		valid = valid || c.known.Has(c.page*chunksum.PageChunks+i)
	}
	if !valid && !c.UsesExpired(chunk) {
		c.sums = new(chunksum.Page)
		return true
	}
	c.pending = c.disk.LoadPage(c.page, !valid)
	return false
}

// Get returns the checksum of a chunk, or zero.
func (c *Cache) Get(chunk uint64) chunksum.Sum {
	if !c.hasPageOf(chunk) || !c.known.Has(chunk) {
		return chunksum.Sum{}
	}
	return c.sums[chunk%chunksum.PageChunks]
}

// Put records the checksum on which both disks agree.
func (c *Cache) Put(chunk uint64, sum chunksum.Sum) {
	if c.Get(chunk) == sum {
		return
	}
	c.history.written.Remove(chunk, chunk+1)
	c.Forget(chunk*ChunkSectors, 1)
	if c.hasPageOf(chunk) {
		c.sums[chunk%chunksum.PageChunks], c.fresh = sum, append(c.fresh, chunk)
	}
}

// Store writes the page if it has new checksums.
func (c *Cache) Store() {
	if c.pending != 0 || len(c.fresh) == 0 || c.disk.Failed() {
		return
	}
	c.storing, c.fresh = c.fresh, nil
	c.pending = c.disk.StorePage(c.page, new(*c.sums))
}

// Done ends a LoadPage, which brings its page, or a StorePage. After an error the checksums of that page are dropped.
// It returns false for an ID that this Cache is not waiting for.
func (c *Cache) Done(id uint64, ok bool, loaded *chunksum.Page) bool {
	if id != c.pending {
		return false
	}
	if !ok {
		const pageSectors = chunksum.PageChunks * ChunkSectors
		c.Forget(c.page*pageSectors, pageSectors)
		c.sums = new(chunksum.Page)
	} else if c.sums == nil {
		c.sums = loaded
	}
	for _, chunk := range c.storing {
		c.known.Add(chunk)
	}
	c.pending, c.storing = 0, nil
	return true
}
