package replica

import (
	mathbits "math/bits"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/drbdd/replica/internal/sumcache"
	"example.org/classicha.git/drbdd/wire"
)

// This file has what a scrub and a resync share to correct a block: hashing, the proof, and saving the old content.

// proof shows what a block should contain. It holds within its scope, and until the chunk is written.
type proof struct {
	scope      scope
	hash       chunksum.Sum // of the right content
	unreadable bool
	own, peer  chunksum.History // at the comparison
	differing  func() uint64
}

// plan returns the repair as it stands now.
func (p *proof) plan(b *backing, chunk uint64) chunksum.Repair {
	plan := chunksum.Repair{Unreadable: p.unreadable, Own: b.sums.History(chunk), Peer: p.peer, Differing: p.differing(), Limit: b.scrub.limit()}
	if plan.Own == p.own {
		plan.Source = chunksum.Matching
	}
	return plan
}

// correct queues the repair of a block for which only the peer's copy matches the checksum. done may be nil.
func (m *media) correct(block uint64, s scope, here, there *chunkReport, differing func() uint64, done func()) {
	i := block % chunksum.Blocks
	m.queue(&repair{next: block, end: block + 1, done: done, proof: &proof{
		scope: s, hash: there.Copy.Hashes[i], unreadable: here.Copy.Unreadable>>i&1 != 0,
		own: here.History, peer: there.History, differing: differing,
	}})
}

// undoesWrite reports whether the running repair may undo an unacknowledged write in a range. A read has to wait for it,
// because it could otherwise return that write just before it is gone.
func (m *media) undoesWrite(sector uint64, size uint32) bool {
	if len(m.repairs) == 0 {
		return false
	}
	x := m.repairs[0]
	first, n := metadata.Covering(sector, size)
	return x.proof != nil && x.proof.own == chunksum.Interrupted && x.next < x.end && first <= x.next && x.next < first+n
}

// differingChunks counts the chunks that have undecided blocks.
func (b *backing) differingChunks() (n uint64) {
	var next uint64
	for _, d := range b.undecided.blocks.Runs() {
		first, end := sumcache.ChunkRange(d.First*8, d.N*8)
		n += end - max(first, next)
		next = end
	}
	return n
}

// hashChunk passes the hashes of a chunk to done, and whether it is known to be empty, without reading the blocks that are known to be bad. After an error
// it calls failed instead, and later writes wait until that calls leave. It calls neither once wanted returns false.
func (b *backing) hashChunk(chunk uint64, wanted func() bool, failed func(sector uint64, size uint32, leave func()), done func(data *chunksum.Copy, empty bool)) {
	v, first, data, empty := b.v, chunk*chunksum.Blocks, new(chunksum.Copy), true
	var readFrom func(i uint64)
	readFrom = func(i uint64) {
		for ; i < chunksum.Blocks && b.media.isBad(first+i, 1); i++ {
			data.Unreadable |= 1 << i
		}
		n := chunksum.Blocks - i
		if bad := b.media.bad.Within(first+i, n); len(bad) > 0 {
			n = bad[0].First - first - i
		}
		n = min(n, uint64(b.maxBio)/chunksum.BlockSize)
		sector, size := v.blockRange(first+i, n)
		if size == 0 {
			done(data, empty)
			return
		}
		v.readOrdered(b, Disk{Op: Read, Sector: sector, Size: size, Digest: chunksum.Algorithm, WantZeroes: v.r.peer.dialect.Wide}, wanted, func(d DiskDone, leave func()) {
			v.r.free(d.Buf)
			empty = empty && d.Zeroes
			if d.failed() {
				failed(sector, size, leave)
				return
			}
			for k := range uint64(len(d.Digest) / chunksum.SumSize) {
				data.Hashes[i+k] = chunksum.Sum(d.Digest[k*chunksum.SumSize:])
			}
			leave()
			if d.OK && wanted() {
				readFrom(i + n)
			}
		})
	}
	readFrom(0)
}

// firstRun returns the lowest run of set bits in a mask of blocks, and the mask without it.
func firstRun(mask uint64) (first, n, rest uint64) {
	first = uint64(mathbits.TrailingZeros64(mask))
	n = uint64(mathbits.TrailingZeros64(^(mask >> first)))
	return first, n, mask &^ ((1<<n - 1) << first)
}

// logDifferences logs each run of a mask of blocks as a verify does.
func (v *volume) logDifferences(chunk, blocks uint64) {
	for blocks != 0 {
		var first, n uint64
		first, n, blocks = firstRun(blocks)
		if sector, size := v.blockRange(chunk*chunksum.Blocks+first, n); size > 0 {
			v.logf(Error, "Out of sync: start=%d, size=%d (sectors)", sector, size/512)
			v.r.changes++
		}
	}
}

// saveBlocks saves the content of a range, so that the operator can undo its replacement. It holds up no write.
func (b *backing) saveBlocks(sector uint64, size uint32, replacement chunksum.Sum, done func(saved bool)) {
	v, r := b.v, b.v.r
	v.readOrdered(b, Disk{Op: Read, Sector: sector, Size: size, Digest: chunksum.Algorithm}, nil, func(d DiskDone, leave func()) {
		leave()
		if !d.OK || b.gone() {
			r.free(d.Buf)
			done(false)
			return
		}
		id := r.id()
		r.metas[id] = func(saved bool) {
			r.free(d.Buf)
			done(saved)
		}
		r.do(SaveBlocks{Vol: v.nr, ID: id, Sector: sector, Size: size, Buf: d.Buf, Replacement: replacement})
	})
}

// sendIfMatching answers the request of a repair. The checksum proves the data, so the disk need not be UpToDate.
func (v *volume) sendIfMatching(head mediaHead, sum chunksum.Sum) {
	if !inside(v, head.Sector, head.Size) || head.Size > chunksum.ChunkSize {
		v.beyondEnd(head.Sector, head.Size)
		return
	}
	b, connection := v.dsk, v.r.connectionScope()
	wanted := func() bool { return b.sums.History(head.Sector/chunkSectors) != chunksum.GivenUp }
	v.readOrdered(b, Disk{Op: Read, Sector: head.Sector, Size: head.Size, Digest: chunksum.Algorithm}, wanted, func(d DiskDone, leave func()) {
		defer leave()
		if d.OK && chunksum.Of(d.Digest) == sum {
			v.reply(connection, wire.CmdDataReply, head.Sector, head.ID, head.Size, d.Buf)
			return
		}
		v.r.free(d.Buf)
		v.ackBlock(connection, wire.CmdNegDReply, wire.BlockAck{Sector: head.Sector, BlockID: head.ID, Size: head.Size})
	})
}
