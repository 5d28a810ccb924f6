package replica

import (
	"bytes"
	"slices"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/wire"
)

// syncRead is a block that the target of a resync has asked for: P_RS_DATA_REQUEST, P_RS_THIN_REQ, or
// P_CSUM_RS_REQUEST with the digest of what it has.
type syncRead struct {
	v       *volume
	rs      *resync
	session uint64
	cmd     wire.Command
	digest  []byte
	block   *rsBlock
	ack     wire.BlockAck
	offered bool // the target has offered to keep its copy: see wire.IDUndecided
}

// gotResyncRequest reads a block for the target.
func (v *volume) gotResyncRequest(cmd wire.Command, q wire.BlockReq, digest []byte) {
	r, b, rs := v.r, v.dsk, v.rs
	if !inside(v, q.Sector, q.Size) {
		v.beyondEnd(q.Sector, q.Size)
		return
	}
	x := &syncRead{v: v, rs: rs, session: r.peer.number, cmd: cmd, digest: bytes.Clone(digest), block: &rsBlock{sector: q.Sector, size: q.Size},
		// The number of the request belongs to the target: 8.4 has all ones there, DRBD 9 its own.
		ack: wire.BlockAck{Sector: q.Sector, BlockID: q.BlockID, Size: q.Size}}
	if v.peer.keepsUndecided && q.BlockID == wire.IDUndecided {
		x.offered, x.ack.BlockID = true, wire.IDSyncer
	}
	if v.st.Conn == wire.Ahead {
		x.cancel()
		return
	}
	if v.st.Disk != wire.UpToDate || b.gone() || rs == nil || rs.target {
		v.ackBlock(x.session, wire.CmdNegRSDReply, x.ack)
		return
	}
	v.data.TargetAnswered()
	if !rs.fromAhead { // otherwise the request may belong to the resync before
		v.data.TargetHasSyncUUID()
	}
	d := Disk{Op: Read, Sector: q.Sector, Size: q.Size, WantZeroes: cmd == wire.CmdRSThinReq}
	if cmd == wire.CmdCsumRSRequest {
		if d.Digest = r.net.CsumsAlg; d.Digest == "" {
			r.protocolError("P_CSUM_RS_REQUEST without csums-alg")
			return
		}
	}
	v.serve()
	v.readForPeer(b, d, func() bool {
		if r.alive(x.session) {
			v.clearing.sent = append(v.clearing.sent, x.block)
			v.count.Pending++
		}
		return true
	}, x.answer)
}

func (x *syncRead) answer(d DiskDone) {
	v, r, rs, a := x.v, x.v.r, x.rs, x.ack
	v.served(x.session)
	_, bits := metadata.Covering(a.Sector, a.Size)
	switch {
	case !r.alive(x.session):
		r.free(d.Buf)
	case v.st.Conn == wire.Ahead || v.rs != rs:
		r.free(d.Buf)
		v.sourceOver(x.block)
		x.cancel()
	case !d.OK:
		r.free(d.Buf)
		v.ackBlock(x.session, wire.CmdNegRSDReply, a)
		v.sourceOver(x.block)
		rs.failed += bits
		v.checkSource()
	case x.agreesToKeep():
		r.free(d.Buf)
		v.sourceOver(x.block)
		x.block.skipped, a.BlockID = true, wire.IDUndecided
		v.dsk.clear(x.block)
		v.ackBlock(x.session, wire.CmdRSIsInSync, a)
		v.checkSource()
	case x.cmd == wire.CmdCsumRSRequest && bytes.Equal(d.Digest, x.digest):
		r.free(d.Buf)
		v.sourceOver(x.block)
		if b := v.dsk; !b.gone() {
			b.clear(x.block)
		}
		rs.same += bits
		v.ackBlock(x.session, wire.CmdRSIsInSync, a)
		v.checkSource()
	case x.cmd == wire.CmdRSThinReq && d.Zeroes:
		r.free(d.Buf)
		v.send(wire.CmdRSDeallocated, wire.BlockDesc{Sector: a.Sector, Size: a.Size})
	default:
		v.reply(x.session, wire.CmdRSDataReply, a.Sector, a.BlockID, a.Size, d.Buf)
	}
}

// cancel tells the target that a block will not come now.
func (x *syncRead) cancel() {
	cmd := wire.CmdRSCancel
	if x.v.r.peer.dialect.Version < 96 {
		cmd = wire.CmdNegRSDReply
	}
	x.v.ackBlock(x.session, cmd, x.ack)
}

// sourceOver forgets a block that the target is done with.
func (v *volume) sourceOver(x *rsBlock) {
	if i := slices.Index(v.clearing.sent, x); i >= 0 {
		v.clearing.sent = slices.Delete(v.clearing.sent, i, i+1)
		v.count.Pending--
	}
}

// resyncAcked is the target's word on a block that it was sent, maybe before the
// resync was interrupted.
func (v *volume) resyncAcked(a wire.BlockAck, ok bool) {
	var x *rsBlock
	for _, o := range v.clearing.sent {
		if o.sector == a.Sector && o.size == a.Size {
			x = o
			break
		}
	}
	if x == nil {
		return
	}
	v.sourceOver(x)
	rs := v.rs
	if ok {
		if !v.dsk.gone() {
			v.dsk.clear(x)
		}
	} else {
		v.logf(Error, "resync: the peer cannot write sector %d+%d", a.Sector, a.Size/512)
		if _, n := metadata.Covering(x.sector, x.size); rs != nil && !rs.target {
			rs.failed += n
		}
	}
	v.checkSource()
}

// targetMayEnd tells that all which is marked on b is on its way to the target, which can end the resync without that disk.
func (v *volume) targetMayEnd(b *backing) bool {
	return v.rs != nil && !v.rs.target && b.bm.Count() <= covered(v.clearing.sent)+v.onlyMarkedHere()
}

// targetMayHaveAll tells that a ping of the target may be the last one of the resync. Its answers to the blocks came before.
func (v *volume) targetMayHaveAll() bool {
	return v.rs != nil && !v.rs.target && !v.dsk.gone() && v.dsk.bm.Count() <= v.rs.failed+v.onlyMarkedHere()
}

// onlyMarkedHere is how many marks of a source its target lacks, at most. It clears those of a write without waiting for this disk.
func (v *volume) onlyMarkedHere() uint64 { return v.rs.remarked + covered(v.clearing.writes) }

// covered counts the bits of blocks.
func covered(blocks []*rsBlock) (bits uint64) {
	for _, x := range blocks {
		_, n := metadata.Covering(x.sector, x.size)
		bits += n
	}
	return bits
}

// checkSource finishes when the target has everything.
func (v *volume) checkSource() {
	rs := v.rs
	if rs == nil || rs.target || rs.finishes || v.dsk.gone() || len(v.clearing.sent) > 0 || v.st.Conn != wire.SyncSource {
		return
	}
	if rs.total == 0 || v.dsk.bm.Count() > rs.failed {
		return
	}
	// The target says when all of it is stable there (finishedByPeer), however long its last
	// flush takes: whoever ends the resync before forgets what the target would have to find
	// again after a break, and all of it is synced anew. One that is not alive does not answer
	// pings. Until version 95 both sides end it by themselves.
	if v.r.peer.dialect.Version > 95 {
		return
	}
	rs.turn.stop()
	rs.turn = v.r.after(sourcePatience, rs.scope.do(func() {
		if len(v.clearing.sent) == 0 && v.dsk.bm.Count() <= rs.failed && v.st.Conn == wire.SyncSource && !rs.finishes {
			v.finishSoon()
		}
	}))
}

// sourcePatience is how long a source that has nothing left to send waits for
// the word of an old target.
const sourcePatience = 10 * time.Second

// syncedBlocks looks, after writes of the application cleared bits, whether
// nothing is left to be synced.
func (v *volume) syncedBlocks(n uint64) {
	if n > 0 && v.rs != nil {
		v.r.soon(func() {
			v.checkSource()
			if rs := v.rs; rs != nil && rs.target {
				v.checkTarget()
			}
		})
	}
}

// finishedByPeer is the target's P_STATE at the end (section 10.5, step 3): it has all
// of it, or what it could not get is all that is left. It tells whether the
// resync is over. Marks that only this node has are synced anew.
func (v *volume) finishedByPeer(disk wire.DiskState) bool {
	rs := v.rs
	if rs == nil || rs.target || v.dsk.gone() {
		return false
	}
	left := v.dsk.bm.Count()
	if left > rs.failed && disk != wire.UpToDate {
		return false
	}
	rs.finishes = true
	if disk == wire.UpToDate {
		rs.failed = 0 // it got them after all
	}
	v.finishResync()
	if left > 0 && disk == wire.UpToDate {
		v.logf(Info, "%d blocks are still out of sync on this node", left)
		v.syncMarked()
	}
	return true
}
