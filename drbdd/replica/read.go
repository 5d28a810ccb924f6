package replica

import (
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/wire"
)

// read reads from the disk that has the data.
func (q *appReq) read() {
	v := q.v
	remote := v.st.PeerServes() && v.r.peer.up && q.Size <= v.r.sendLimit(Write)
	local := v.dsk.readable(q.Sector, q.Size)
	switch {
	case local && remote && q.tries == 0 && q.balance() && !v.dsk.isUndecided(q.Sector, q.Size):
		q.remoteRead()
	case local && v.dsk.media.undoesWrite(q.Sector, q.Size):
		v.dsk.media.queue(&repair{done: q.start}) // It has no blocks, and only waits for its turn.
	case local && q.tries&1 == 0:
		q.localRead()
	case remote && q.tries&2 == 0:
		q.remoteRead()
	case local && q.tries&4 == 0: // the two disks may have different bad blocks in the range
		q.tries = 4
		q.repairAndRetry()
	case (local || remote) && q.tries&3 == 3:
		q.answer(EIO, 0)
		v.logf(Error, "IO ERROR: neither local nor remote data, sector %d+%d", q.Sector, q.Size/512)
	default:
		q.noData()
	}
}

// repairAndRetry allows another repair if this one succeeds, because a further block can go bad before the next read.
func (q *appReq) repairAndRetry() {
	m := &q.v.dsk.media
	m.repairForRead(q.Sector, q.Size, func() {
		q.repairs++
		if q.repairs < repairTries && !m.isBad(metadata.Covering(q.Sector, q.Size)) {
			q.tries = 0
		}
		q.start()
	})
}

func (q *appReq) localRead() {
	q.v.dsk.submitFor(q, Disk{Op: Read, Sector: q.Sector, Size: q.Size, Buf: q.Buf})
}

func (q *appReq) localReadEnded(b *backing, ok bool) {
	if ok {
		q.answer(OK, 0)
		return
	}
	q.tries |= 1
	b.media.readFailed(q.Sector, q.Size, q.start)
}

func (q *appReq) remoteRead() {
	v, r := q.v, q.v.r
	q.block = r.id()
	q.since = r.sched.Now()
	v.app.remoteReads[q.block] = q
	v.count.Pending++
	r.tl.barrier(r, false)
	r.send(wire.DataSocket, v.nr, wire.CmdDataRequest, wire.BlockReq{Sector: q.Sector, BlockID: q.block, Size: q.Size})
}

// dataReply answers a read with what the peer sent.
func (v *volume) dataReply(p Packet, body wire.Data) {
	if v.r.evict.endsProbe(body.BlockID, true) {
		v.r.free(p.Buf)
		return
	}
	v.r.evict.peer.Completed(p.Size)
	if v.endsFetch(body.BlockID, body.Sector, p.Size, p.Buf) {
		return
	}
	q := v.app.remoteReads[body.BlockID]
	if q == nil || q.Sector != body.Sector || q.Size != p.Size {
		v.r.free(p.Buf)
		v.r.protocolError("failed to find request %#x, sector %ds", body.BlockID, body.Sector)
		return
	}
	delete(v.app.remoteReads, body.BlockID)
	v.count.Pending--
	v.count.RecvKiB += uint64(p.Size) / 1024
	q.answer(OK, p.Buf)
}

// negDReply is a read that the peer could not serve.
func (v *volume) negDReply(a wire.BlockAck) {
	if v.r.evict.endsProbe(a.BlockID, false) || v.endsFetch(a.BlockID, a.Sector, a.Size, 0) {
		return
	}
	q := v.app.remoteReads[a.BlockID]
	if q == nil || q.Sector != a.Sector {
		v.r.protocolError("failed to find request %#x, sector %ds", a.BlockID, a.Sector)
		return
	}
	v.logf(Error, "Got NegDReply; Sector %ds, len %d.", a.Sector, a.Size)
	delete(v.app.remoteReads, a.BlockID)
	v.count.Pending--
	q.tries |= 2
	q.start()
}

// restartReads begins reads again that the peer did not answer.
func (v *volume) restartReads() {
	qs := v.app.remoteReads
	v.app.remoteReads = map[uint64]*appReq{}
	v.count.Pending -= len(qs)
	for _, id := range sortedKeys(qs) {
		qs[id].start()
	}
}

// balance tells whether a read that both disks can serve goes to the peer
// (section 16).
func (q *appReq) balance() bool {
	v := q.v
	switch m := v.dsk.opts.Balancing; m {
	case PreferLocal:
		return false
	case PreferRemote:
		return true
	case RoundRobin:
		v.app.peersTurn = !v.app.peersTurn
		return v.app.peersTurn
	case LeastPending:
		return v.count.Local > v.count.Pending+v.count.Unacked
	case WhenCongestedRemote:
		return v.count.Local >= 32
	default:
		shift := 15 + uint(m-StripingBase)
		return q.Sector>>(shift-9)&1 == 1
	}
}

// readable tells whether the range can be read here: the disk is good, or the
// blocks are.
func (b *backing) readable(sector uint64, size uint32) bool {
	if b.gone() {
		return false
	}
	switch b.v.st.Disk {
	case wire.UpToDate:
		return true
	case wire.Inconsistent:
		// Blocks without a mark are good from the moment that both bitmaps were merged.
		switch b.v.st.Conn {
		case wire.WFSyncUUID, wire.SyncTarget, wire.PausedSyncT:
			first, n := metadata.Covering(sector, size)
			return b.meta.Bitmap().CountRange(first, n) == 0 && b.v.st.PDisk == wire.UpToDate && b.v.st.Peer != wire.Primary // whose marks may be on their way
		}
	}
	return false
}
