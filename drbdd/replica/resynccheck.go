package replica

import (
	"bytes"
	"time"

	"example.org/classicha.git/drbdd/internal/chunksum"
	"example.org/classicha.git/drbdd/wire"
)

// sourceCheck keeps a resync from overwriting a good copy with a damaged one. After a crash of the Primary, a resync
// copies many chunks that were never written. The source still has their checksums, and tests each before it sends it.
// If the test fails and the target's copy matches the checksum, the source first repairs its own disk from that copy.
type sourceCheck struct {
	checked chunksum.Set
	waiting map[uint64][]func() // by the chunk that is being checked
	unread  []uint64            // chunks that wait for their page of checksums, in order
}

// afterCheck calls send when the chunks of a range have been checked. It may never call it if the connection ends.
func (s *syncSource) afterCheck(sector uint64, size uint32, send func()) {
	c, known := &s.check, s.disk.sums.known
	for chunk := sector / chunkSectors; chunk*chunkSectors < sector+uint64(size/512); chunk++ {
		if !s.scope.active() || !s.v.peer.media || known == nil || !known.Has(chunk) || c.checked.Has(chunk) {
			continue
		}
		if c.waiting == nil {
			c.waiting = map[uint64][]func(){}
		}
		c.waiting[chunk] = append(c.waiting[chunk], func() { s.afterCheck(sector, size, send) })
		if len(c.waiting[chunk]) == 1 {
			if c.unread = append(c.unread, chunk); len(c.unread) == 1 {
				s.startChecks()
			}
		}
		return
	}
	send()
}

func (s *syncSource) startChecks() {
	c, r := &s.check, s.v.r
	for ; len(c.unread) > 0; c.unread = c.unread[1:] {
		chunk := c.unread[0]
		if s.scope.active() && !s.disk.sums.ready(chunk) {
			r.after(time.Millisecond, s.startChecks)
			return
		}
		x := &chunkCheck{syncSource: s, chunk: chunk}
		if s.scope.active() {
			x.sum = s.disk.sums.get(chunk)
		}
		r.soon(x.start)
	}
}

// chunkCheck is the test of one chunk.
type chunkCheck struct {
	*syncSource
	chunk  uint64
	sum    chunksum.Sum
	read   Disk
	hashes []byte // of the damaged copy; nil if it is unreadable
}

// valid reports whether the checksum still describes what the chunk should contain.
func (x *chunkCheck) valid() bool {
	return x.scope.active() && x.sum != chunksum.Sum{} && x.disk.sums.known.Has(x.chunk)
}

func (x *chunkCheck) end() {
	c := &x.check
	c.checked.Add(x.chunk)
	for _, f := range c.waiting[x.chunk] {
		x.v.r.soon(f)
	}
	delete(c.waiting, x.chunk)
}

func (x *chunkCheck) start() {
	v := x.v
	x.read = Disk{Op: Read, Digest: chunksum.Algorithm}
	if x.read.Sector, x.read.Size = v.blockRange(x.chunk*chunksum.Blocks, chunksum.Blocks); !x.valid() || x.read.Size > v.maxIO() {
		x.end()
		return
	}
	v.readOrdered(x.disk, x.read, x.valid, func(d DiskDone, leave func()) {
		defer leave()
		v.r.free(d.Buf)
		if !x.valid() || d.OK && chunksum.Of(d.Digest) == x.sum {
			x.end()
			return
		}
		if d.OK {
			x.hashes = bytes.Clone(d.Digest)
		}
		id := v.awaitData(x.read.Sector, x.read.Size, x.gotCopy)
		v.sendMedia(mediaHead{Kind: mediaMatching, ID: id, Sector: x.read.Sector, Size: x.read.Size}, x.sum)
	})
}

// sendIfMatching answers the source's request for a chunk. The state of this disk does not matter, because the
// checksum proves the data.
func (v *volume) sendIfMatching(head mediaHead, sum chunksum.Sum) {
	if !inside(v, head.Sector, head.Size) || head.Size > chunksum.ChunkSize {
		v.beyondEnd(head.Sector, head.Size)
		return
	}
	connection := v.r.connectionScope()
	v.readOrdered(v.dsk, Disk{Op: Read, Sector: head.Sector, Size: head.Size, Digest: chunksum.Algorithm}, nil, func(d DiskDone, leave func()) {
		defer leave()
		if d.OK && chunksum.Of(d.Digest) == sum {
			v.reply(connection, wire.CmdDataReply, head.Sector, head.ID, head.Size, d.Buf)
			return
		}
		v.r.free(d.Buf)
		v.ackBlock(connection, wire.CmdNegDReply, wire.BlockAck{Sector: head.Sector, BlockID: head.ID, Size: head.Size})
	})
}

// gotCopy repairs the chunk. data is 0 if the target's copy does not match either; the next scrub then reports it.
func (x *chunkCheck) gotCopy(data Buf) {
	v, sector, size := x.v, x.read.Sector, x.read.Size
	s := writing(sector, size)
	end := func() {
		v.r.free(data)
		v.diskOrder.leave(s)
		x.end()
	}
	v.diskOrder.enter(s, func() {
		if !x.valid() {
			end()
			return
		}
		if data == 0 {
			v.logf(Alert, "resync: neither disk has a copy of sector %d+%d that matches its checksum", sector, size/512)
			end()
			return
		}
		x.disk.writeAndReadBack(Disk{Op: Write, Sector: sector, Size: size, Buf: data, FUA: true, Repair: true}, func(hashes []byte) {
			if chunksum.Of(hashes) == x.sum {
				x.count(hashes)
			}
			end()
		})
	})
}

// count counts the blocks that have changed. An unreadable chunk counts as one block.
func (x *chunkCheck) count(good []byte) {
	m := &x.disk.media
	if x.hashes == nil {
		m.countRepair(x.read.Sector, false)
	}
	for i := 0; i < len(x.hashes); i += chunksum.SumSize {
		if chunksum.Sum(x.hashes[i:]) != chunksum.Sum(good[i:]) {
			m.countRepair(x.read.Sector+uint64(i/chunksum.SumSize)*8, true)
		}
	}
}
