package replica

import (
	"bytes"
	"slices"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/wire"
)

// syncSource is the source's side of a resync. It answers the target's requests, and learns from the target that the resync is over.
type syncSource struct {
	*resync
	fromAhead  bool   // requests of the previous resync may still arrive
	newStorage bool   // the peer was in sync, and only gets the storage that a resize has added
	remarked   uint64 // bits that were set since the start, which the target may not know of
	check      sourceCheck
}

// syncRead is a block that the target of a resync has asked for: P_RS_DATA_REQUEST, P_RS_THIN_REQ, or
// P_CSUM_RS_REQUEST with the digest of what it has.
type syncRead struct {
	v          *volume
	source     *syncSource // nil if this node is not the source
	connection scope
	cmd        wire.Command
	digest     []byte
	block      *rsBlock
	ack        wire.BlockAck
	offered    bool // the target has offered to keep its copy: see wire.IDUndecided
}

// gotResyncRequest reads a block for the target.
func (v *volume) gotResyncRequest(cmd wire.Command, q wire.BlockReq, digest []byte) {
	r, b, source := v.r, v.dsk, v.source
	if !inside(v, q.Sector, q.Size) {
		v.beyondEnd(q.Sector, q.Size)
		return
	}
	x := &syncRead{v: v, source: source, connection: r.connectionScope(), cmd: cmd, digest: bytes.Clone(digest), block: &rsBlock{sector: q.Sector, size: q.Size},
		// The number of the request belongs to the target: 8.4 has all ones there, DRBD 9 its own.
		ack: wire.BlockAck{Sector: q.Sector, BlockID: q.BlockID, Size: q.Size}}
	if v.peer.extended && q.BlockID == wire.IDUndecided {
		x.offered, x.ack.BlockID = true, wire.IDSyncer
	}
	if v.st.Conn == wire.Ahead {
		x.cancel()
		return
	}
	if source == nil || v.st.Disk != wire.UpToDate {
		v.ackBlock(x.connection, wire.CmdNegRSDReply, x.ack)
		return
	}
	v.data.TargetAnswered()
	if !source.fromAhead { // otherwise the request may belong to the resync before
		v.data.TargetHasSyncUUID()
	}
	d := Disk{Op: Read, Sector: q.Sector, Size: q.Size, WantZeroes: cmd == wire.CmdRSThinReq}
	if cmd == wire.CmdCsumRSRequest {
		if d.Digest = r.net.CsumsAlg; d.Digest == "" {
			r.protocolError("P_CSUM_RS_REQUEST without csums-alg")
			return
		}
	}
	source.afterCheck(q.Sector, q.Size, x.connection.do(func() { x.read(b, d) }), x.connection.do(x.cancel))
}

func (x *syncRead) read(b *backing, d Disk) {
	v := x.v
	v.serve()
	v.readForPeer(b, d, func() bool {
		if x.connection.active() {
			v.clearing.sent = append(v.clearing.sent, x.block)
			v.count.Pending++
		}
		return true
	}, x.answer)
}

func (x *syncRead) answer(d DiskDone) {
	v, r, source, a := x.v, x.v.r, x.source, x.ack
	v.served(x.connection)
	_, bits := metadata.Covering(a.Sector, a.Size)
	switch {
	case !x.connection.active():
		r.free(d.Buf)
	case v.st.Conn == wire.Ahead || !source.scope.active():
		r.free(d.Buf)
		v.sourceOver(x.block)
		x.cancel()
	case d.failed() && v.peer.extended:
		r.free(d.Buf)
		x.reportUnreadable()
	case !d.OK:
		r.free(d.Buf)
		v.ackBlock(x.connection, wire.CmdNegRSDReply, a)
		v.sourceOver(x.block)
		source.failed += bits
		v.source.checkEnd()
	case x.agreesToKeep():
		r.free(d.Buf)
		v.sourceOver(x.block)
		x.block.skipped, a.BlockID = true, wire.IDUndecided
		v.dsk.clear(x.block)
		v.ackBlock(x.connection, wire.CmdRSIsInSync, a)
		v.source.checkEnd()
	case x.cmd == wire.CmdCsumRSRequest && bytes.Equal(d.Digest, x.digest):
		r.free(d.Buf)
		v.sourceOver(x.block)
		v.dsk.clear(x.block)
		source.same += bits
		v.ackBlock(x.connection, wire.CmdRSIsInSync, a)
		v.source.checkEnd()
	case x.cmd == wire.CmdRSThinReq && d.Zeroes:
		r.free(d.Buf)
		v.send(wire.CmdRSDeallocated, wire.BlockDesc{Sector: a.Sector, Size: a.Size})
	default:
		v.reply(x.connection, wire.CmdRSDataReply, a.Sector, a.BlockID, a.Size, d.Buf)
	}
}

// cancel tells the target that a block will not come now.
func (x *syncRead) cancel() {
	cmd := wire.CmdRSCancel
	if x.v.r.peer.dialect.Version < 96 {
		cmd = wire.CmdNegRSDReply
	}
	x.v.ackBlock(x.connection, cmd, x.ack)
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
	if ok {
		if !v.dsk.gone() {
			v.dsk.clear(x)
		}
	} else {
		v.logf(Error, "resync: the peer cannot write sector %d+%d", a.Sector, a.Size/512)
		if _, n := metadata.Covering(x.sector, x.size); v.source != nil {
			v.source.failed += n
		}
	}
	v.source.checkEnd()
}

// targetMayEnd reports whether all out-of-sync blocks are on their way, so that the target can end the resync without this disk. s may be nil.
func (s *syncSource) targetMayEnd() bool {
	return s != nil && s.disk.meta.Bitmap().Count() <= covered(s.v.clearing.sent)+s.onlyMarkedHere()
}

// targetMayHaveAll reports whether a ping of the target may be the last one of the resync. The target has acknowledged its blocks
// before that ping. s may be nil.
func (s *syncSource) targetMayHaveAll() bool {
	return s != nil && s.disk.meta.Bitmap().Count() <= s.failed+s.onlyMarkedHere()
}

// onlyMarkedHere is the most bits that can be set here but not on the target, which clears those of a write without waiting for this disk.
func (s *syncSource) onlyMarkedHere() uint64 { return s.remarked + covered(s.v.clearing.writes) }

// covered counts the bits of blocks.
func covered(blocks []*rsBlock) (bits uint64) {
	for _, x := range blocks {
		_, n := metadata.Covering(x.sector, x.size)
		bits += n
	}
	return bits
}

// nothingLeft reports whether the target has acknowledged every block that can be synced, and the end has not begun.
func (s *syncSource) nothingLeft() bool {
	running := !s.finishes && s.v.st.Conn == wire.SyncSource
	return running && len(s.v.clearing.sent) == 0 && s.disk.meta.Bitmap().Count() <= s.failed
}

// checkEnd finishes the resync to a target with protocol version 95 or older, where both sides end it by themselves. s may be nil.
//
// A newer target reports when all data is stable there (see finishedByPeer), however long its last flush takes. A source that
// ended the resync earlier would forget what the target needs after an interruption, and everything would be synced again.
func (s *syncSource) checkEnd() {
	if s == nil || s.total == 0 || !s.nothingLeft() {
		return
	}
	if r := s.v.r; r.peer.dialect.Version <= 95 {
		s.turn.Stop()
		s.turn = r.sched.After(sourcePatience, s.scope.do(func() {
			if s.nothingLeft() {
				s.finishSoon(s.finish)
			}
		}))
	}
}

// sourcePatience is how long a source that has nothing left to send waits for
// the word of an old target.
const sourcePatience = 10 * time.Second

// finishedByPeer is the target's P_STATE at the end (section 10.5, step 3): it has all
// of it, or what it could not get is all that is left. It tells whether the
// resync is over. Marks that only this node has are synced anew. s may be nil.
func (s *syncSource) finishedByPeer(disk wire.DiskState) bool {
	if s == nil {
		return false
	}
	v, left := s.v, s.disk.meta.Bitmap().Count()
	if left > s.failed && disk != wire.UpToDate {
		return false
	}
	s.finishes = true
	if disk == wire.UpToDate {
		s.failed = 0 // it got them after all
	}
	s.finish()
	if left > 0 && disk == wire.UpToDate {
		v.logf(Info, "%d blocks are still out of sync on this node", left)
		v.syncMarked()
	}
	return true
}
