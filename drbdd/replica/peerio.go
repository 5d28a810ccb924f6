package replica

import (
	"example.org/classicha.git/drbdd/replica/internal/rangelock"
	"example.org/classicha.git/drbdd/wire"
)

// peerIO is what is under way here for the peer, also since an earlier session.
type peerIO struct {
	writes    int // that are not on the disk yet
	onArrival []func()
	reads     int    // for its resync and verify
	goOn      func() // lets the data socket go on: there were too many reads
}

// whenArrived runs f when no write of the peer is under way here, of this session or a
// former one: an application must not see what it reads change.
func (v *volume) whenArrived(f func()) {
	if v.peerIO.writes == 0 {
		f()
		return
	}
	v.peerIO.onArrival = append(v.peerIO.onArrival, f)
}

// arrived is the end of a write of the peer.
func (v *volume) arrived() {
	if v.peerIO.writes--; v.peerIO.writes > 0 {
		return
	}
	fs := v.peerIO.onArrival
	v.peerIO.onArrival = nil
	for _, f := range fs {
		v.r.sched.Soon(f)
	}
}

// servingHigh and servingLow bound the reads for the peer's resync and verify.
const (
	servingHigh = 256
	servingLow  = 64
)

// serve counts a read for the peer; while there are too many the data socket
// waits.
func (v *volume) serve() {
	v.count.Unacked++
	if v.peerIO.reads++; v.peerIO.reads >= servingHigh && v.peerIO.goOn == nil {
		v.peerIO.goOn = v.r.block()
	}
}

func (v *volume) served(connection scope) {
	v.peerIO.reads--
	if connection.active() {
		v.count.Unacked--
	}
	if f := v.peerIO.goOn; f != nil && v.peerIO.reads <= servingLow {
		v.peerIO.goOn = nil
		f()
	}
}

// gotDataRequest reads for a peer without a disk of its own (section 16).
func (v *volume) gotDataRequest(q wire.BlockReq) {
	r, b, connection := v.r, v.dsk, v.r.connectionScope()
	if !inside(v, q.Sector, q.Size) {
		v.beyondEnd(q.Sector, q.Size)
		return
	}
	a := wire.BlockAck{Sector: q.Sector, BlockID: q.BlockID, Size: q.Size}
	if v.st.Disk != wire.UpToDate || b.gone() || v.st.Conn == wire.TearDown { // its writes are refused then
		v.logf(Error, "Can not satisfy peer's read request, no local data.")
		v.ackBlock(connection, wire.CmdNegDReply, a)
		return
	}
	v.count.Unacked++
	good := func() bool { return v.st.Disk == wire.UpToDate } // a write that it waits for may fail
	v.readForPeer(b, Disk{Op: Read, Sector: q.Sector, Size: q.Size}, good, func(d DiskDone) {
		if connection.active() {
			v.count.Unacked--
		}
		if !d.OK {
			r.free(d.Buf)
			v.ackBlock(connection, wire.CmdNegDReply, a)
			return
		}
		v.reply(connection, wire.CmdDataReply, q.Sector, q.BlockID, q.Size, d.Buf)
	})
}

// readForPeer reads when nothing writes there, and answers before anything does again: what is written after the read
// must be sent after it. Nothing is read if the disk is gone, or wanted says that it is not any more.
func (v *volume) readForPeer(b *backing, d Disk, wanted func() bool, answer func(DiskDone)) {
	v.readOrdered(b, d, wanted, func(done DiskDone, leave func()) {
		end := func() {
			answer(done)
			leave()
		}
		if done.failed() {
			b.media.readFailed(d.Sector, d.Size, end)
		} else {
			end()
		}
	})
}

// readOrdered reads after the earlier writes to the range. Later writes wait until done calls leave. If the disk is
// gone, or wanted returns false, nothing is read and the result is empty. wanted may be nil.
func (v *volume) readOrdered(b *backing, d Disk, wanted func() bool, done func(result DiskDone, leave func())) {
	s := rangelock.Read(d.Sector, d.Size)
	end := func(result DiskDone) { done(result, func() { v.diskOrder.Leave(s) }) }
	v.diskOrder.Enter(s, func() {
		if b.gone() || wanted != nil && !wanted() {
			end(DiskDone{})
		} else {
			b.submit(d, end)
		}
	})
}

// failed reports whether the action was started, and the disk has returned an error.
func (d DiskDone) failed() bool { return !d.OK && d.ID != 0 }

// reply sends data that the peer asked for, and lets the buffer go.
func (v *volume) reply(connection scope, cmd wire.Command, sector, id uint64, size uint32, buf Buf) {
	if connection.active() {
		v.count.SentKiB += uint64(size) / 1024
		v.r.do(Send{Sock: wire.DataSocket, Vol: v.nr, Cmd: cmd, Body: wire.Data{Sector: sector, BlockID: id}, Buf: buf, Size: size})
	}
	v.r.free(buf)
}

// ackBlock sends an acknowledgement, if the session that wants it is still there.
func (v *volume) ackBlock(connection scope, cmd wire.Command, a wire.BlockAck) {
	if !connection.active() {
		return
	}
	v.r.promise()
	v.peer.seq++
	a.Seq = v.peer.seq
	v.r.send(wire.MetaSocket, v.nr, cmd, a)
}

// beyondEnd drops a peer that asks for what is not on the device, or for too much at once.
func (v *volume) beyondEnd(sector uint64, size uint32) {
	v.r.protocolError("request from peer beyond end of local disk: capacity: %ds < sector: %ds + size: %d", v.sizing.sectors, sector, size)
}

// inside tells whether a range of whole sectors lies on the device.
func inside(v *volume, sector uint64, size uint32) bool {
	return size > 0 && size%512 == 0 && sector < v.sizing.sectors && uint64(size/512) <= v.sizing.sectors-sector
}
