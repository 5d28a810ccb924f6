package replica

import (
	"slices"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/internal/pace"
	"example.org/classicha.git/drbdd/replica/internal/rangelock"
	"example.org/classicha.git/drbdd/wire"
)

// syncTarget is the target's side of a resync: it requests the out-of-sync blocks and writes what arrives.
type syncTarget struct {
	*resync
	ready      bool // the start of the resync is on disk, so blocks may be overwritten
	afterCrash bool // a Primary has crashed, so csums-after-crash-only applies

	blocks []*rsBlock           // requested, and not written yet
	pages  uint64               // of these blocks, 4 KiB each
	next   uint64               // the bit at which the next request starts to search
	skip   map[uint64]bool      // bits that have failed and are not requested again
	singly metadata.Differences // ranges in which the source has a bad sector; they are requested block by block
	check  targetCheck

	pace *pace.Pacer
}

// newSyncTarget begins a resync to this node. It requests nothing until start is called.
func newSyncTarget(v *volume) *syncTarget {
	t := &syncTarget{resync: newResync(v), skip: map[uint64]bool{}}
	v.target = t
	v.data.TargetBegan()
	if u := v.peer.uuids; u != nil {
		t.afterCrash = v.data.Crashed() || u.Flags&wire.UUIDCrashedPrimary != 0
	}
	t.pace = pace.New(t.paceOptions(), v.app.sectors)
	return t
}

// start sends the first requests.
func (t *syncTarget) start() {
	t.ready = true
	t.takeTurn()
}

// requesting reports whether blocks are requested now: the resync has started, is not paused, and is not ending.
func (t *syncTarget) requesting() bool {
	return t.ready && !t.finishes && t.v.st.Conn == wire.SyncTarget
}

// newRate applies the speed options of the disk. t may be nil.
func (t *syncTarget) newRate() {
	if t != nil {
		t.pace.Set(t.paceOptions())
	}
}

// paceOptions doubles the window on a node with a snapshot store, where each block also waits for a read and for a flush
// of the store. A kernel source would run out of buffers.
func (t *syncTarget) paceOptions() pace.Options {
	o := t.disk.paceOptions()
	if r := t.v.r; r.discardCosts.own.Store && r.peer.dialect.Ordered {
		o.MaxBuffers *= 2
	}
	return o
}

// paceOptions are the options that set the speed of a resync or a verify.
func (b *backing) paceOptions() pace.Options {
	o := b.opts
	return pace.Options{
		MinRate: o.MinRate, ResyncRate: o.ResyncRate, PlanAhead: o.PlanAhead, DelayTarget: o.DelayTarget,
		FillTarget: o.FillTarget, MaxRate: o.MaxRate, MaxBuffers: b.v.r.net.MaxBuffers,
	}
}

// find returns the request for a range, or nil if there is none. t may be nil.
func (t *syncTarget) find(sector uint64, size uint32) *rsBlock {
	if t == nil {
		return nil
	}
	for _, x := range t.blocks {
		if x.sector == sector && x.size == size {
			return x
		}
	}
	return nil
}

// remove forgets a request. It can be gone already: a late P_RS_CANCEL of the previous resync may have matched it.
func (t *syncTarget) remove(x *rsBlock) {
	if i := slices.Index(t.blocks, x); i >= 0 {
		t.blocks = slices.Delete(t.blocks, i, i+1)
		t.pages -= x.pages()
		t.v.count.Pending--
	}
}

// dropRequests lets the writes continue that wait for the requests of a resync that has ended.
func (t *syncTarget) dropRequests() {
	v := t.v
	v.count.Pending -= len(t.blocks)
	v.r.sched.Soon(func() {
		for _, x := range t.blocks {
			v.peerOrder.Leave(x.span)
		}
	})
}

// takeTurn requests as many blocks as the speed allows, ten times a second. After a pause, followSync calls it again.
func (t *syncTarget) takeTurn() {
	t.turn.Stop()
	if !t.requesting() {
		return
	}
	t.turn = t.v.r.sched.After(pace.Turn, t.scope.do(t.takeTurn))
	t.pace.Turn(t.v.app.sectors, t.disk.meta.Log().Waiting())
	t.askOn()
	t.checkEnd()
}

// askOn requests blocks as far as the rate and the window allow. Each answer calls it, because it makes room in the window.
func (t *syncTarget) askOn() {
	bm := t.disk.meta.Bitmap()
	for t.requesting() && t.next < bm.Bits() {
		blocks := t.pace.Next(t.pages, t.v.app.sectors)
		if blocks == 0 {
			return
		}
		bit := bm.NextSet(t.next)
		if bit >= bm.Bits() || t.skip[bit] {
			t.next = min(bit+1, bm.Bits())
			continue
		}
		var size uint32
		if thin := t.thinBlocks(); thin == 0 {
			size = t.piece(bit, blocks)
		} else if size = t.thinPiece(bit, thin); t.pages > 0 && !t.pace.Fits(t.pages+uint64(size)/4096) {
			return // wait for room, because a part of the piece could not be discarded
		}
		size = t.beforeOffer(bit, size)
		if len(t.singly.Within(bit, 1)) > 0 {
			size = min(size, metadata.BlockSize)
		}
		t.next = bit + (uint64(size)+4095)/4096
		t.ask(bit*8, size)
	}
}

// wants reports whether a block is still to be requested.
func (t *syncTarget) wants(bit uint64) bool {
	return bit < t.disk.meta.Bitmap().Bits() && t.disk.meta.Bitmap().Test(bit) && !t.skip[bit]
}

// maxPiece is the size in bytes of the largest request of a resync or a verify.
func (v *volume) maxPiece() uint64 {
	if v.peer.maxBio >= 4096 {
		return uint64(min(v.maxIO(), v.peer.maxBio))
	}
	return uint64(v.maxIO())
}

// thinPiece is how many bytes from a set bit on are requested at once with rs-discard-granularity. The piece ends at
// the next multiple of thin blocks, even if the rate allows fewer: the target can only discard whole units.
func (t *syncTarget) thinPiece(bit, thin uint64) uint32 {
	bm := t.disk.meta.Bitmap()
	end := min(bit-bit%thin+thin, bit+t.v.maxPiece()/4096, (bit|4095)+1, bm.Bits()) // not beyond a resync extent
	next := bit + 1
	for next < end && t.wants(next) {
		next++
	}
	return uint32(min((next-bit)*4096, (t.v.sizing.sectors-bit*8)*512))
}

// piece is how many bytes from a set bit on are asked for at once (section 13).
func (t *syncTarget) piece(bit, pages uint64) uint32 {
	maxBio := t.v.maxPiece()
	size, align := uint64(4096), uint(1)
	for size+4096 <= maxBio && size/4096 < pages {
		if bit*8&(1<<(align+3)-1) != 0 {
			break // the start is not aligned for a larger piece
		}
		next := bit + size/4096
		if next&4095 == 0 || !t.wants(next) {
			break
		}
		size += 4096
		for 4096<<align <= size {
			align++
		}
	}
	return uint32(min(size, (t.v.sizing.sectors-bit*8)*512))
}

// ask requests one block, or offers its checksum.
func (t *syncTarget) ask(sector uint64, size uint32) {
	v := t.v
	x := &rsBlock{sector: sector, size: size, span: rangelock.Read(sector, size), asked: v.r.sched.Now()}
	t.blocks = append(t.blocks, x)
	t.pages += x.pages()
	t.pace.Requested(x.pages())
	v.count.Pending++
	v.peerOrder.Enter(x.span, t.scope.do(func() { t.offerSums(x, x.sector/chunkSectors) }))
}

// requestBlock sends the request for a block, or the offer of its checksum.
func (t *syncTarget) requestBlock(x *rsBlock) {
	v, r := t.v, t.v.r
	req := wire.BlockReq{Sector: x.sector, BlockID: wire.IDSyncer, Size: x.size}
	checksums := r.net.CsumsAlg != "" && r.peer.dialect.Version >= 89
	switch {
	case t.withdraws(x):
	case x.size <= metadata.BlockSize && t.offersToKeep(x.sector/8):
		req.BlockID = wire.IDUndecided
		v.send(wire.CmdRSDataRequest, req)
	case checksums && (!r.net.CsumsCrash || t.afterCrash):
		t.offerChecksum(x, req, r.net.CsumsAlg)
	case v.peerReportsZeroes():
		v.send(wire.CmdRSThinReq, req)
	default:
		v.send(wire.CmdRSDataRequest, req)
	}
}

// offerChecksum reads the local copy of a block and sends its checksum. If the block cannot be read, it requests the
// source's data, which will repair it.
func (t *syncTarget) offerChecksum(x *rsBlock, req wire.BlockReq, alg string) {
	v, r := t.v, t.v.r
	s := rangelock.Read(req.Sector, req.Size)
	leave := func() { v.diskOrder.Leave(s) }
	v.diskOrder.Enter(s, t.disk.scope().doOr(func() {
		t.disk.submit(Disk{Op: Read, Sector: req.Sector, Size: req.Size, Digest: alg}, func(d DiskDone) {
			r.free(d.Buf)
			leave()
			switch {
			case !t.scope.active() || t.withdraws(x):
			case d.OK:
				r.do(Send{Sock: wire.DataSocket, Vol: v.nr, Cmd: wire.CmdCsumRSRequest, Body: req, Digest: d.Digest})
			default:
				v.send(wire.CmdRSDataRequest, req)
			}
		})
	}, leave))
}

// gotResyncData writes what the source sent.
func (v *volume) gotResyncData(p Packet, d wire.Data) {
	r := v.r
	if d.BlockID != wire.IDSyncer || !inside(v, d.Sector, p.Size) {
		r.free(p.Buf)
		r.protocolError("P_RS_DATA_REPLY beyond end of local disk: %ds + %d", d.Sector, p.Size)
		return
	}
	v.count.RecvKiB += uint64(p.Size) / 1024
	v.writeSynced(Disk{Op: Write, Sector: d.Sector, Size: p.Size, Buf: p.Buf})
}

// writeSynced writes a block of the source, or refuses it if the running resync has not requested it.
func (v *volume) writeSynced(d Disk) {
	t := v.target
	if x := t.find(d.Sector, d.Size); x != nil && v.usable() {
		d.Resync = true
		t.write(x, d)
		return
	}
	v.r.free(d.Buf)
	v.ackBlock(v.r.connectionScope(), wire.CmdNegAck, wire.BlockAck{Sector: d.Sector, BlockID: wire.IDSyncer, Size: d.Size})
}

// write writes a requested block, clears its bits and acknowledges it. The source gets an answer even if the resync ends meanwhile.
func (t *syncTarget) write(x *rsBlock, d Disk) {
	v, b, connection := t.v, t.disk, t.v.r.connectionScope()
	s := rangelock.Write(d.Sector, d.Size)
	end := func(done DiskDone) {
		v.r.free(d.Buf)
		if connection.active() {
			v.count.Unacked--
		}
		cmd := wire.CmdRSWriteAck
		if !done.OK {
			cmd = wire.CmdNegAck
		}
		if done.failed() {
			v.diskFailed(b, "WRITE", d.Sector, d.Size)
		}
		if t.scope.active() {
			t.blockOver(x, done.OK)
		}
		v.ackBlock(connection, cmd, wire.BlockAck{Sector: d.Sector, BlockID: wire.IDSyncer, Size: d.Size})
		v.diskOrder.Leave(s)
		if t.scope.active() {
			t.askOn()
			t.checkEnd()
		}
	}
	start := func() {
		if d.Op == opLose {
			t.lose(d.Sector, d.Size, end)
		} else {
			b.submit(d, end)
		}
	}
	v.count.Unacked++
	v.diskOrder.Enter(s, b.scope().doOr(start, func() { end(DiskDone{}) }))
}

// blockOver ends a block on the target: its bits are cleared, or it failed.
func (t *syncTarget) blockOver(x *rsBlock, ok bool) {
	t.remove(x)
	t.pace.Arrived(x.pages(), x.asked, t.v.r.sched.Now())
	defer t.v.peerOrder.Leave(x.span)
	if ok {
		t.disk.clear(x)
		return
	}
	first, n := metadata.Covering(x.sector, x.size)
	t.failed += n
	for i := range n {
		t.skip[first+i] = true
	}
}

// gotAnswer handles an answer of the source that has no data. t may be nil.
func (t *syncTarget) gotAnswer(cmd wire.Command, a wire.BlockAck) {
	x := t.find(a.Sector, a.Size)
	if x == nil {
		return
	}
	if cmd == wire.CmdRSCancel && t.check.disputes(x) {
		t.postpone(x)
		return
	}
	if cmd == wire.CmdRSCancel { // the source has gone Ahead
		t.remove(x)
		t.next = 0
		t.v.peerOrder.Leave(x.span)
		return
	}
	switch {
	case cmd == wire.CmdNegRSDReply:
		t.v.logf(Error, "resync: the peer cannot read sector %d+%d", a.Sector, a.Size/512)
	case a.BlockID == wire.IDUndecided: // the source agrees that both nodes keep their copy
		x.skipped = true
	default: // the checksums are equal
		_, n := metadata.Covering(a.Sector, a.Size)
		t.same += n
	}
	t.blockOver(x, cmd == wire.CmdRSIsInSync)
	if t.scope.active() {
		t.askOn()
		t.checkEnd()
	}
}

// checkEnd finishes the resync when nothing is left to request. t may be nil.
func (t *syncTarget) checkEnd() {
	switch {
	case t == nil || !t.scope.active():
	case !t.requesting() || len(t.blocks) > 0:
	case t.disk.meta.Bitmap().Count() <= t.failed:
		t.finishSoon(t.finish)
	case t.next >= t.disk.meta.Bitmap().Bits():
		t.next = 0 // blocks were marked again behind the search
		t.check.counted = true
	}
}
