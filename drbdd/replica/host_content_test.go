package replica_test

import (
	"bytes"
	"cmp"
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// contentBlocks covers more than one page of checksums, and ends inside a chunk.
const contentBlocks = 17000

// content gives the disk of a timedNode data and faults. One byte stands for a block.
type content struct {
	*timedNode
	blocks     []byte
	unreadable []bool // A write cures a block.
	readOnly   bool
	buffers    map[replica.Buf][]byte // Both nodes share them.
	pages      map[uint64]chunksum.Page
	results    map[uint64]replica.Errno
	saved      map[uint64]byte // by block; nil makes saving fail
	handlers   map[string]int  // calls, by name
	merges     bool            // Adjacent reads that start in the same moment fail together, as in the kernel's block layer.
	batch      []replica.Disk  // the reads that have started in this moment

	beforeRead func(replica.Disk) // It may be nil.

	repairDelay  time.Duration // The write of a repair reaches the disk this late.
	repairsBegun int           // the number of such writes
}

// contentPair returns a Primary and a Secondary that are in sync, and have 1 in every block.
func contentPair(t *testing.T, change func(*timedSetup)) (primary, secondary *content) {
	t.Helper()
	fast := channel{bytesPerSecond: 1e9, latency: 100 * time.Microsecond}
	setup := timedSetup{disk: fast, link: fast, size: contentBlocks * 4096, net: replica.DefaultNetOptions(), options: replica.DefaultDiskOptions()}
	setup.net.VerifyAlg, setup.options.RepairErrors, setup.options.ResyncRate, setup.options.PlanAhead = "md5", true, 1<<20, 0
	if change != nil {
		change(&setup)
	}
	p := startTimedResync(t, setup)
	p.awaitSync()
	buffers := map[replica.Buf][]byte{}
	for _, n := range []*timedNode{p.source, p.target} {
		n.content = &content{
			timedNode: n, blocks: bytes.Repeat([]byte{1}, contentBlocks), unreadable: make([]bool, contentBlocks),
			buffers: buffers, pages: map[uint64]chunksum.Page{}, results: map[uint64]replica.Errno{}, saved: map[uint64]byte{},
			handlers: map[string]int{},
		}
	}
	return p.source.content, p.target.content
}

func (p *timedPair) awaitSync() {
	p.t.Helper()
	p.run(50 * time.Millisecond)
	p.runUntil("the disks are in sync", func(v replica.VolumeView) bool { return v.Conn == wire.Connected && v.Disk == wire.UpToDate })
	p.run(2 * time.Second)
}

// perform carries out the actions that concern data, and reports whether a is one of them.
func (c *content) perform(a replica.Action) bool {
	switch a := a.(type) {
	case replica.Disk:
		if c.merges && a.Op == replica.Read {
			if c.batch = append(c.batch, a); len(c.batch) == 1 {
				c.pair.After(10*time.Microsecond, c.readMerged)
			}
			break
		}
		if a.Repair && a.Op == replica.Write && c.repairDelay > 0 {
			c.repairsBegun++
			c.pair.After(c.repairDelay, func() { c.step(c.access(a)) })
			break
		}
		c.after(c.disk.transfer(c.pair.Now(), a.Size), c.access(a))
	case replica.LoadSums:
		page := c.pages[a.Page]
		c.after(time.Millisecond, replica.SumsDone{ID: a.ID, OK: true, Sums: &page})
	case replica.StoreSums:
		c.pages[a.Page] = *a.Sums
		c.after(time.Millisecond, replica.SumsDone{ID: a.ID, OK: true})
	case replica.SaveBlocks:
		for i, data := range c.buffers[a.Buf] {
			if c.saved != nil {
				c.saved[a.Sector/8+uint64(i)] = data
			}
		}
		c.after(time.Millisecond, replica.MetaDone{ID: a.ID, OK: c.saved != nil})
	case replica.RunHandler:
		c.handlers[a.Name]++
		return false
	case replica.Complete:
		if c.results[a.ID] = a.Err; a.From != 0 {
			c.buffers[replica.Buf(a.ID)] = c.buffers[a.From]
		}
		return c.pair.ends[a.ID] == nil
	default:
		return false
	}
	return true
}

// readMerged carries out the reads of a batch, with one result for each run of adjacent ones.
func (c *content) readMerged() {
	slices.SortStableFunc(c.batch, func(a, b replica.Disk) int { return cmp.Compare(a.Sector, b.Sector) })
	for len(c.batch) > 0 {
		var results []replica.DiskDone
		ok := true
		for end := c.batch[0].Sector; len(c.batch) > 0 && c.batch[0].Sector == end; c.batch = c.batch[1:] {
			done := c.access(c.batch[0])
			results, ok, end = append(results, done), ok && done.OK, end+uint64(c.batch[0].Size/512)
		}
		for _, done := range results {
			if !ok {
				done = replica.DiskDone{ID: done.ID}
			}
			c.after(c.disk.latency, done)
		}
	}
}

func (c *content) access(a replica.Disk) replica.DiskDone {
	first, end := a.Sector/8, a.Sector/8+uint64(a.Size/4096)
	done := replica.DiskDone{ID: a.ID, OK: true}
	if a.Op == replica.Read && c.beforeRead != nil {
		c.beforeRead(a)
	}
	switch {
	case a.Op == replica.Write && c.readOnly, a.Op == replica.Read && slices.Contains(c.unreadable[first:end], true):
		done.OK = false
	case a.Op == replica.Write:
		copy(c.blocks[first:end], c.buffers[a.Buf])
		clear(c.unreadable[first:end])
	case a.Digest != "":
		for block := first; block < end; block++ {
			done.Digest = append(done.Digest, chunksum.Hashes(block*4096, c.blocks[block:block+1])...)
		}
		fallthrough
	case a.Op == replica.Read:
		if a.Buf == 0 {
			done.Buf = replica.Buf(c.pair.newID())
		}
		c.buffers[max(a.Buf, done.Buf)] = bytes.Clone(c.blocks[first:end])
	}
	return done
}

// submit starts a request of the application, and returns its ID.
func (c *content) submit(op replica.Op, block uint64, data ...byte) uint64 {
	id := c.pair.newID()
	c.buffers[replica.Buf(id)] = data
	c.step(replica.Request{ID: id, Op: op, Sector: block * 8, Size: uint32(len(data)) * 4096, Buf: replica.Buf(id)})
	return id
}

// request runs a request of the application, and returns its data, or nil after an error.
func (c *content) request(op replica.Op, block uint64, data ...byte) []byte {
	c.pair.t.Helper()
	id := c.submit(op, block, data...)
	c.pair.run(time.Second)
	if err, ended := c.results[id]; !ended {
		c.pair.t.Fatalf("the %s of block %d has not ended", op, block)
	} else if err != replica.OK {
		return nil
	}
	return c.buffers[replica.Buf(id)]
}

func (c *content) read(block uint64, n int) []byte {
	return c.request(replica.Read, block, make([]byte, n)...)
}

func (c *content) scrub() replica.ScrubResult { return c.scrubUpTo(0) }

func (c *content) scrubUpTo(limit uint64) replica.ScrubResult {
	c.pair.t.Helper()
	c.command(replica.ScrubCmd{Limit: limit})
	c.pair.run(10 * time.Millisecond)
	c.pair.runUntil("the scrub has ended", func(v replica.VolumeView) bool { return !v.Scrub.Running })
	c.pair.run(10 * time.Millisecond)
	return c.volume().Scrub.Last
}
