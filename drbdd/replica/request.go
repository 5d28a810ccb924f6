package replica

import (
	"time"

	"example.org/classicha.git/drbdd/replica/internal/currency"
	"example.org/classicha.git/drbdd/replica/internal/rangelock"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// appIO is what the applications have under way.
type appIO struct {
	frozen      []*appReq          // until I/O goes on
	remoteReads map[uint64]*appReq // by their number on the wire
	peersTurn   bool               // to be read from, by the policy round-robin
	sectors     uint64             // so far, of those of the peer, too: for c-min-rate

	flushes      flushPattern
	cachedOnPeer int // writes in the transfer log that only a barrier makes stable on the peer
}

// appReq is a request of the application, from the moment it came until both
// nodes are done with it.
type appReq struct {
	Request
	v         *volume
	diskSpan  *rangelock.Lock // in volume.diskOrder
	peerSpan  *rangelock.Lock // in volume.peerOrder
	block     uint64          // its number on the wire
	epoch     uint32
	local     currency.Part
	net       currency.Part
	proto     byte // protocol it was sent with
	since     time.Time
	disk      *backing // that the volume had when it was issued
	hotOn     *backing // holds extents of its activity log
	inSync    bool     // P_RS_WRITE_ACK: both may clear the bits
	clears    *rsBlock // sent during a resync
	counted   bool     // counts as one that the peer has to answer
	inTL      bool
	cached    bool     // counts in appIO.cachedOnPeer while it is in the transfer log
	done      bool     // the application was answered
	relied    bool     // and with success: it relies on the data
	onOwnDisk bool     // and the own disk, which was good then, has it
	frozen    bool     // in appIO.frozen
	starting  bool     // begun, and not sent to the disks yet
	issued    bool     // was sent to the disks, perhaps in an earlier life
	lostThere bool     // the peer's disk failed before it was stable there
	marked    *backing // has a mark because the peer lacks it; a resync may have cleared that since
	tries     int      // reads: 1 if the local disk has failed, 2 if the peer has, 4 after a repair
	repairs   uint8    // reads: how many repairs have ended
	mustFail  bool     // the write has failed on a disk that stays UpToDate

	spans     [2]rangelock.Lock // memory for diskSpan and peerSpan: see newSpan
	spansUsed uint8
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
	case e.Op != Flush && !inside(v, e.Sector, e.Size):
		r.do(Complete{Vol: e.Vol, ID: e.ID, Err: EINVAL})
		return
	}
	v.count.Application++
	v.app.sectors += uint64(e.Size / 512)
	q := &appReq{Request: e, v: v, since: r.sched.Now()}
	q.FUA = e.FUA || e.Op == Write && v.writesThrough()
	v.app.flushes.observe(e)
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
		if q.peerSpan = q.newSpan(); v.peerOrder.EnterNow(q.peerSpan) {
			q.enterDiskOrder()
		} else {
			q.peerSpan.WhenGranted(q.enterDiskOrder)
		}
	}
}

// enterDiskOrder continues a write when it has its turn on the local disk. With two Primaries it takes that turn later.
func (q *appReq) enterDiskOrder() {
	v := q.v
	if !v.r.twoPrimaries() {
		if q.diskSpan = q.newSpan(); !v.diskOrder.EnterNow(q.diskSpan) {
			q.diskSpan.WhenGranted(q.hotWrite)
			return
		}
	}
	q.hotWrite()
}

// newSpan returns an entry for the range of the write. No entry is used twice, because that of an earlier attempt may
// still be in a list.
func (q *appReq) newSpan() *rangelock.Lock {
	if int(q.spansUsed) == len(q.spans) {
		return rangelock.Write(q.Sector, q.Size)
	}
	s := &q.spans[q.spansUsed]
	q.spansUsed++
	*s = *rangelock.Write(q.Sector, q.Size)
	return s
}

// answer completes a request to the application.
func (q *appReq) answer(err Errno, from Buf) {
	v := q.v
	if c := v.r.checker; c != nil && err == OK && q.Op != Read {
		c.acknowledging(q)
	}
	q.done, q.relied, q.starting = true, err == OK, false
	v.held.remove(q)
	v.count.Application--
	v.r.do(Complete{Vol: v.nr, ID: q.ID, Err: err, From: from})
}

// leaveWrite gives up the ranges of a write.
func (v *volume) leaveWrite(s, a *rangelock.Lock) {
	if s != nil {
		v.diskOrder.Leave(s)
	}
	if a != nil {
		v.peerOrder.Leave(a)
	}
}

// noData is the end of a request that no disk can serve: an error, or it waits
// until there is one (on-no-data-accessible).
func (q *appReq) noData() {
	v := q.v
	if v.r.opts.SuspendOnNoData && !v.r.noDataFails && v.st.NoData() {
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

// connected reports whether the handshake of the volume has ended, and the connection still exists.
func (v *volume) connected() bool { return v.r.peer.up && v.st.Conn >= wire.Connected }

// replicates tells whether writes are sent to the peer (section 9.3).
func (v *volume) replicates() bool {
	if !v.connected() {
		return false
	}
	s := v.st
	known := s.PeerHasDisk()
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
		if !b.meta.HoldNow(q.Sector, q.Size) {
			b.meta.Hold(q.Sector, q.Size, q.write)
			return
		}
	}
	q.write()
}

// write sends a write to the disks, or has it wait until it is known which of them get it.
func (q *appReq) write() {
	v, r := q.v, q.v.r
	halfDone := q.net == currency.Refused && r.peer.up && !r.suspFen // the disks differ until it is made again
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
	if (v.connected() && !r.canSend(q.Op)) || q.refusesDiscard() {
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
		q.diskSpan, q.starting = rangelock.Write(q.Sector, q.Size), true
		v.diskOrder.Enter(q.diskSpan, func() { q.write() })
	case local && v.dsk.delaysWrite(q.Sector, q.Size):
		q.starting = true
		v.dsk.afterDelay(q.write)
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
	q.local, q.net, q.done, q.since, q.inSync, q.lostThere, q.marked = currency.Unused, currency.Unused, false, r.sched.Now(), false, false, nil
	if remote {
		q.net = currency.Pending
		r.tl.send(r, q)
	} else {
		r.tl.next()
		if b != nil {
			if currency.WriteDiverges(v.st, new(b.meta.UUIDs())) {
				v.nextGeneration()
			}
			b.oos(q.Sector, q.Size)
		}
		if v.tellsOutOfSync() {
			r.tl.barrier(r, false)
			r.send(wire.DataSocket, v.nr, wire.CmdOutOfSync, wire.BlockDesc{Sector: q.Sector, Size: q.Size})
		}
	}
	if local {
		q.local = currency.Pending
		b.submitFor(q, q.diskAction(b))
	} else {
		v.held.untilFailureOnDisk()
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

// diskEnded implements diskUser.
func (q *appReq) diskEnded(b *backing, done DiskDone) {
	if q.Op == Read {
		q.localReadEnded(b, done.OK)
	} else {
		q.localWritten(b, done.OK)
	}
}

// localWritten is the end of the local part.
func (q *appReq) localWritten(b *backing, ok bool) {
	q.local = currency.Written
	if !ok {
		q.local = currency.Failed
		if q.mustFail = b.media.survivesWriteError(q.Sector, q.Size); !q.mustFail {
			q.v.diskFailed(b, "WRITE", q.Sector, q.Size)
		}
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
	if q.clears == nil || q.net.InFlight() || q.local.InFlight() {
		return
	}
	x := q.clears
	q.clears = nil
	q.v.cleared(x, q.inSync && q.local == currency.Written && q.net == currency.Written)
}

// advance acknowledges a write, or takes the step that removes the reason why it cannot be acknowledged.
func (q *appReq) advance() {
	if q.done {
		return
	}
	v := q.v
	switch why := q.ackBlocker(); {
	case why == currency.None && q.mustFail:
		q.answerWrite(EIO)
	case why == currency.None:
		q.acknowledge()
	case why.IsHold():
		v.held.requests = append(v.held.requests, q)
		q.markWhileKept()
	case why == currency.Conflict:
		q.postpone()
	case why == currency.PeerDiskPending && q.inOpenEpoch(), why == currency.PeerFlushPending:
		v.r.tl.next() // the answer to its barrier confirms it
	case why == currency.PeerMayTakeOver:
		q.freeze()
	case why == currency.NoGoodCopy:
		q.local, q.net = currency.Unused, currency.Unused
		if v.st.PeerServes() && q.tries < 2 {
			q.tries++ // the peer came back meanwhile
			q.write()
		} else {
			q.noData()
		}
	}
}

// inOpenEpoch reports whether the write was sent in the epoch that has not been closed yet.
func (q *appReq) inOpenEpoch() bool { return q.inTL && q.epoch == q.v.r.tl.cur }

// acknowledge completes a write with success.
func (q *appReq) acknowledge() {
	v := q.v
	if q.inOpenEpoch() && q.endsEpoch() {
		v.r.tl.close()
	}
	q.onOwnDisk = q.local == currency.Written && v.st.Disk == wire.UpToDate
	if q.local != currency.Written && v.dsk.gone() {
		v.data.WroteWithoutDisk()
	}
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
	both, neither := q.local == currency.Written && q.net == currency.Written, q.local == currency.Unused && q.net == currency.Unused
	if !both && !neither && q.marked != b && q.disk == b {
		b.oos(q.Sector, q.Size)
	}
	if q.hotOn == b {
		b.meta.Release(q.Sector, q.Size)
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
	if q.net == currency.Unused && q.local == currency.Written && q.marked == nil && q.disk == q.v.dsk {
		q.markLost()
	}
}
