package replica

import (
	"time"

	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// part is how far one of the two disks is with a write.
type part uint8

const (
	partNone    part = iota // has nothing to do with it
	partPending             // under way
	partTaken               // the peer has it in memory, or the network has it (B, A)
	partOK                  // written
	partFailed              // failed, or the connection was lost
	partRefused             // the peer wrote there itself: see conflict.go
)

// appIO is what the applications have under way.
type appIO struct {
	frozen      []*appReq          // until I/O goes on
	remoteReads map[uint64]*appReq // by their number on the wire
	peersTurn   bool               // to be read from, by the policy round-robin
	sectors     uint64             // so far, of those of the peer, too: for c-min-rate
}

// appReq is a request of the application, from the moment it came until both
// nodes are done with it.
type appReq struct {
	Request
	v         *volume
	diskSpan  *span  // in volume.diskOrder
	peerSpan  *span  // in volume.peerOrder
	block     uint64 // its number on the wire
	epoch     uint32
	local     part
	net       part
	proto     byte // protocol it was sent with
	since     time.Time
	disk      *backing // that the volume had when it was issued
	hotOn     *backing // holds extents of its activity log
	inSync    bool     // P_RS_WRITE_ACK: both may clear the bits
	clears    *rsBlock // sent during a resync
	counted   bool     // counts as one that the peer has to answer
	inTL      bool
	done      bool     // the application was answered
	relied    bool     // and with success: it relies on the data
	onOwnDisk bool     // and the own disk, which was good then, has it
	frozen    bool     // in appIO.frozen
	starting  bool     // begun, and not sent to the disks yet
	issued    bool     // was sent to the disks, perhaps in an earlier life
	lostThere bool     // the peer's disk failed before it was stable there
	marked    *backing // has a mark because the peer lacks it; a resync may have cleared that since
	tries     int      // reads: disks that failed
}

// request takes a request of the application.
func (r *Resource) request(e Request) {
	v := r.volume(e.Vol)
	switch {
	case v == nil:
		r.do(Complete{Vol: e.Vol, ID: e.ID, Err: EIO})
		return
	case v.st.Role != wire.Primary:
		r.do(Complete{Vol: e.Vol, ID: e.ID, Err: EROFS})
		return
	case e.Op != Flush && (e.Size == 0 || e.Size%512 != 0 || e.Sector+uint64(e.Size/512) > v.size || e.Sector > v.size):
		r.do(Complete{Vol: e.Vol, ID: e.ID, Err: EINVAL})
		return
	}
	v.count.Application++
	v.app.sectors += uint64(e.Size / 512)
	q := &appReq{Request: e, v: v, since: r.now}
	q.start()
}

// start begins a request, or begins it again.
func (q *appReq) start() {
	v := q.v
	if v.r.suspended() {
		q.freeze()
		return
	}
	switch q.Op {
	case Read:
		q.read()
	case Flush:
		q.flush()
	default:
		q.starting = true
		q.peerSpan = writing(q.Sector, q.Size)
		v.peerOrder.enter(q.peerSpan, func() {
			if v.r.twoPrimaries() {
				q.hotWrite()
				return
			}
			q.diskSpan = writing(q.Sector, q.Size)
			v.diskOrder.enter(q.diskSpan, func() { q.hotWrite() })
		})
	}
}

// answer completes a request to the application.
func (q *appReq) answer(err Errno, from Buf) {
	v := q.v
	q.done, q.relied, q.starting = true, err == OK, false
	v.count.Application--
	v.r.do(Complete{Vol: v.nr, ID: q.ID, Err: err, From: from})
}

// leaveWrite gives up the ranges of a write.
func (v *volume) leaveWrite(s, a *span) {
	if s != nil {
		v.diskOrder.leave(s)
	}
	if a != nil {
		v.peerOrder.leave(a)
	}
}

// noData is the end of a request that no disk can serve: an error, or it waits
// until there is one (on-no-data-accessible).
func (q *appReq) noData() {
	v := q.v
	if v.r.opts.SuspendOnNoData && !v.r.noDataFails && v.st.Role == wire.Primary && v.st.Disk < wire.UpToDate && v.st.PDisk < wire.UpToDate {
		v.apply(state.SetSuspNod(true), true)
		q.freeze()
		return
	}
	if q.Op != Flush {
		v.logf(Error, "IO ERROR: neither local nor remote data, sector %d+%d", q.Sector, q.Size/512)
	}
	q.answerWrite(EIO)
}

// answerWrite answers and gives up what a write holds.
func (q *appReq) answerWrite(err Errno) {
	q.answer(err, 0)
	s, a := q.diskSpan, q.peerSpan
	q.diskSpan, q.peerSpan = nil, nil
	if !q.inTL {
		q.finish() // marks are made before others may read
	}
	q.v.leaveWrite(s, a)
}

// usable tells whether the disk is written to.
func (v *volume) usable() bool {
	return !v.dsk.gone() && v.st.Disk >= wire.Inconsistent
}

// replicates tells whether writes are sent to the peer (section 9.3).
func (v *volume) replicates() bool {
	if !v.r.peer.up || v.st.Conn < wire.Connected {
		return false
	}
	s := v.st
	known := s.PDisk >= wire.Inconsistent && s.PDisk != wire.DUnknown
	switch s.Conn {
	case wire.Ahead:
		return false
	case wire.WFBitMapS:
		// Older peers cannot be told of a block that changes behind the bitmap that was
		// sent; they get the write itself.
		return known && v.r.peer.dialect.Version < 96
	}
	if s.Conn == wire.StartingSyncS && known {
		return true // the peer asked for a full sync, and is good until it has our consent
	}
	if s.Conn == wire.Connected && v.starting() && known {
		return true // new storage will be synced without an exchange of bitmaps
	}
	return s.PDisk == wire.UpToDate || known && s.Conn >= wire.WFBitMapT && s.Conn < wire.Ahead
}

// tellsOutOfSync tells whether the peer is told which blocks change, instead.
func (v *volume) tellsOutOfSync() bool {
	return v.r.peer.up && v.r.peer.dialect.Version >= 96 && (v.st.Conn == wire.Ahead || v.st.Conn == wire.WFBitMapS)
}

// hotWrite makes the extents of a write hot. The write owns its range.
func (q *appReq) hotWrite() {
	v := q.v
	if b := v.dsk; v.usable() && q.hotOn != b {
		q.hotOn, q.starting = b, true // also one that begins anew, which other news must not end meanwhile
		q.leaveDisk()
		b.al.hold(q.Sector, q.Size, func() { q.write() })
		return
	}
	q.write()
}

// write sends a write to the disks, or has it wait until it is known which of them get it.
func (q *appReq) write() {
	v, r := q.v, q.v.r
	halfDone := q.net == partRefused && r.peer.up && !r.suspFen // the disks differ until it is made again
	if r.suspended() && !halfDone || v.st.Unsettled() {
		q.freeze() // until it is known what the disk is worth; then it gets the write, or a mark
		return
	}
	if v.st.Disk != wire.UpToDate && (!v.st.PeerServes() || !r.peer.up) {
		q.noData()
		return
	}
	if v.replicates() && q.Size > r.sendLimit(q.Op) && q.oversized() {
		return
	}
	if r.peer.up && v.st.Conn >= wire.Connected && !r.canSend(q.Op) || q.refusesDiscard() {
		q.answerWrite(ENOTSUP)
		return
	}
	v.congestion()
	local, remote := v.usable(), v.replicates()
	switch {
	case local && q.hotOn != v.dsk: // the disk came while the request waited
		q.hotWrite()
	case !local && !remote:
		q.noData()
	case q.diskSpan == nil: // with two Primaries its turn on the disk comes last
		q.diskSpan, q.starting = writing(q.Sector, q.Size), true
		v.diskOrder.enter(q.diskSpan, func() { q.write() })
	case local && v.dsk.delaysWrite(q.Sector, q.Size, func() { q.write() }):
		q.starting = true
	default:
		q.issue(local, remote)
	}
}

// oversized is a write that was made before this peer said how little it takes. If only the peer has a good disk the
// write waits until the own one is synced, and fails without one.
func (q *appReq) oversized() (over bool) {
	v := q.v
	switch {
	case v.st.Disk == wire.UpToDate:
		// Without the peer the blocks are marked, and synced when it is back.
		v.r.lose(wire.NetworkFailure, "a write exceeds the peer's maximum request size; reconnecting")
		if !v.r.suspended() {
			return false
		}
		q.freeze()
	case v.usable():
		q.freeze()
	default:
		v.logf(Error, "IO ERROR: a write exceeds the peer's maximum request size, sector %d+%d", q.Sector, q.Size/512)
		q.answerWrite(EIO)
	}
	return true
}

// issue begins the parts of a write.
func (q *appReq) issue(local, remote bool) {
	v, r, b := q.v, q.v.r, q.v.dsk
	if q.inTL {
		r.tl.ghost(q)
	}
	q.starting, q.issued, q.disk = false, true, b
	q.local, q.net, q.done, q.since, q.inSync, q.lostThere, q.marked = partNone, partNone, false, r.now, false, false, nil
	if remote {
		q.net = partPending
		r.tl.send(r, q)
	} else {
		r.tl.next()
		if b != nil {
			v.writesAlone()
			b.oos(q.Sector, q.Size)
		}
		if v.tellsOutOfSync() {
			r.tl.barrier(r, false)
			r.send(wire.DataSocket, v.nr, wire.CmdOutOfSync, wire.BlockDesc{Sector: q.Sector, Size: q.Size})
		}
	}
	if local {
		q.local = partPending
		b.submit(q.diskAction(b), func(done DiskDone) { q.localWritten(b, done.OK) })
	} else {
		q.leaveDisk()
	}
}

// sendLimit is the most that one packet to the peer may write, in bytes.
func (r *Resource) sendLimit(op Op) uint32 {
	if op == Write {
		return uint32(r.peer.dialect.MaxData())
	}
	return uint32(r.peer.dialect.MaxAffected())
}

// canSend tells whether the peer can be told of such a write. A kernel reads a
// digest before P_ZEROES that nobody sends (section 9.6), so with
// data-integrity-alg zeroes have to be written as data.
func (r *Resource) canSend(op Op) bool {
	d := r.peer.dialect
	switch op {
	case Discard:
		return d.Version >= 100 && d.Features&wire.FeatTrim != 0
	case Zero:
		return d.Version >= 100 && d.Features&wire.FeatTrim != 0 && r.net.IntegrityAlg == ""
	}
	return true
}

// localWritten is the end of the local part.
func (q *appReq) localWritten(b *backing, ok bool) {
	q.local = partOK
	if !ok {
		q.local = partFailed
		q.v.diskFailed(b, "WRITE", q.Sector, q.Size)
		if !b.gone() {
			b.oos(q.Sector, q.Size) // before the peer's promise: a target of a resync reads what has no mark, and ends without any
		}
	}
	q.settled()
	q.leaveDisk()
	q.advance()
}

// settled clears the bits of a write that both disks have, if the peer said that
// it cleared its own.
func (q *appReq) settled() {
	if q.clears == nil || q.net == partPending || q.net == partTaken || q.local == partPending {
		return
	}
	x := q.clears
	q.clears = nil
	q.v.cleared(x, q.inSync && q.local == partOK && q.net == partOK)
}

// netSatisfied tells whether the application need not wait for the peer any
// more.
func (q *appReq) netSatisfied() bool {
	switch q.net {
	case partPending:
		return false
	case partTaken:
		return q.proto != 'C' && q.local != partFailed && q.v.st.Disk == wire.UpToDate // or the peer's disk is the only good one that can have it
	}
	return true
}

// advance completes a write once both parts allow it.
func (q *appReq) advance() {
	v := q.v
	if q.done || q.frozen || q.starting || q.local == partPending {
		return
	}
	if q.net == partRefused {
		q.postpone()
		return
	}
	if !q.netSatisfied() {
		if q.inTL && q.epoch == v.r.tl.cur && q.net == partTaken {
			v.r.tl.next() // with protocols A and B the answer to its barrier is waited for
		}
		return
	}
	if (q.net == partFailed || q.net == partNone && v.r.suspFen) && v.r.suspended() {
		// The peer may go on without us: nothing is promised before that is settled.
		q.freeze()
		return
	}
	// A disk that is being synced is of no use alone: what only it has is not kept.
	ok := q.local == partOK && v.st.Disk == wire.UpToDate || (q.net == partOK || q.net == partTaken) && v.st.PDisk == wire.UpToDate
	if !ok {
		q.local, q.net = partNone, partNone
		if v.st.PeerServes() && q.tries < 2 {
			q.tries++ // the peer came back meanwhile
			q.write()
			return
		}
		q.noData()
		return
	}
	if q.awaitsPeerFlush() {
		v.r.tl.next() // it was not told to write through its cache: its promise counts
		return
	}
	if (q.local != partOK || q.net != partOK && q.net != partTaken) && v.gate.keeps(q) {
		// Only one disk has it: that has to be on record before anyone relies on it.
		q.markWhileKept()
		return
	}
	if q.inTL && q.epoch == v.r.tl.cur && q.endsEpoch() {
		v.r.tl.close()
	}
	q.onOwnDisk = q.local == partOK && v.st.Disk == wire.UpToDate
	v.exposed.notHere = v.exposed.notHere || q.local != partOK && v.dsk.gone()
	q.answerWrite(OK)
}

// finish lets a write go that both nodes are done with, as far as they will be.
func (q *appReq) finish() {
	if q.Op == Read || q.Op == Flush || q.diskSpan != nil {
		return
	}
	b := q.v.dsk
	if b == nil {
		return
	}
	// A disk that came later was compared with the peer's since: its resync may be over, and a mark would stay.
	both, neither := q.local == partOK && q.net == partOK, q.local+q.net == 2*partNone
	if !both && !neither && q.marked != b && q.disk == b {
		b.oos(q.Sector, q.Size)
	}
	if q.hotOn == b {
		b.al.drop(q.Sector, q.Size)
	}
	q.hotOn = nil
}

// markLost marks a write that the peer does not keep.
func (q *appReq) markLost() {
	if b := q.v.dsk; b != nil {
		b.oos(q.Sector, q.Size)
		q.marked = b
	}
}

// markWhileKept makes the last mark of a write that the peer never got, and whose answer has to wait. A whole resync may pass
// meanwhile, and a mark that finish made then would stay.
func (q *appReq) markWhileKept() {
	if q.net == partNone && q.local == partOK && q.marked == nil && q.disk == q.v.dsk {
		q.markLost()
	}
}
