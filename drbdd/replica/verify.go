package replica

import (
	"bytes"
	"slices"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/internal/pace"
	"example.org/classicha.git/drbdd/replica/internal/rangelock"
	"example.org/classicha.git/drbdd/replica/internal/sched"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// verify is an online verify under way, on either side (section 14).
type verify struct {
	v     *volume
	disk  *backing
	scope scope // of its callbacks

	source bool // VerifyS: asks
	began  time.Time
	marks  []Mark

	next, stop    uint64 // bits; what is asked for next, and where it ends
	start         uint64
	left          uint64 // bits without a result
	found         uint64 // bits that differ
	oosAt, oosLen uint64 // sectors of the differing range that is not logged yet

	ambiguous metadata.Differences // blocks that may be unreadable on the peer: see markIfPeerFailed

	flying uint64                     // requests for which this node waits: on the source for the checksum, on the target for the result
	locks  map[uint64]*rangelock.Lock // ranges that are kept until the result, by lockKey

	asked  map[uint64]time.Time // on the source, by lockKey
	blocks uint64               // of these requests
	singly []uint64             // blocks of wide requests that were not equal, and are to be requested one by one
	pace   *pace.Pacer
	turn   *sched.Timer
	over   bool
}

// verifyPos is where the last verify ended.
type verifyPos struct{ start, stop uint64 }

// verifyCanStopEarly reports whether the peer's protocol version lets a verify end before the end of the device.
func (r *Resource) verifyCanStopEarly() bool {
	return r.peer.dialect.Version >= 97 && r.peer.dialect.Version != 100
}

// newVerify begins a verify at the given bit, on either side.
func newVerify(v *volume, start uint64) *verify {
	v.ov = &verify{v: v, disk: v.dsk, scope: v.dsk.jobScope(), began: v.r.sched.Now(), start: start, locks: map[uint64]*rangelock.Lock{}}
	return v.ov
}

// startVerify begins on the side that asked for it; the peer has agreed.
func (v *volume) startVerify(pos verifyPos) {
	b := v.dsk
	o := newVerify(v, min(pos.start/8, b.meta.Bitmap().Bits()))
	o.source = true
	o.next, o.stop = o.start, b.meta.Bitmap().Bits()
	if pos.stop != 0 && v.r.verifyCanStopEarly() {
		o.stop = max(o.start, min((pos.stop+7)/8, o.stop))
	}
	o.left = o.stop - o.start
	o.marks = []Mark{{v.r.sched.Now(), o.left}}
	o.pace, o.asked = pace.New(b.paceOptions(), v.app.sectors), map[uint64]time.Time{}
	v.logf(Info, "Starting Online Verify from sector %d", o.start*8)
	o.takeTurn()
	o.markSoon()
}

// markSoon records the progress every 3 s.
func (o *verify) markSoon() {
	r := o.v.r
	r.sched.After(3*time.Second, o.scope.do(func() {
		if o.marks = append(o.marks, Mark{r.sched.Now(), o.left}); len(o.marks) > 8 {
			o.marks = o.marks[1:]
		}
		o.markSoon()
	}))
}

// lockKey tells a wide request from the request for its first block, which can overtake its result.
func lockKey(sector uint64, size uint32) uint64 {
	if isWide(size) {
		return sector + 1
	}
	return sector
}

// lock keeps the application here from changing a block until both sides have read
// it. Writes of the peer are kept back there, and arrive before its answer.
func (o *verify) lock(sector uint64, size uint32, run func()) {
	l := rangelock.Read(sector, size)
	o.locks[lockKey(sector, size)] = l
	o.v.peerOrder.Enter(l, run)
}

func (o *verify) unlock(sector uint64, size uint32) {
	if s := o.locks[lockKey(sector, size)]; s != nil {
		delete(o.locks, lockKey(sector, size))
		o.v.peerOrder.Leave(s)
	}
}

// waitsFor reports whether a range is locked until its result arrives. o may be nil.
func (o *verify) waitsFor(sector uint64, size uint32) bool {
	return o != nil && o.locks[lockKey(sector, size)] != nil
}

// gotVerifyRequest reads a block for the node that compares.
func (v *volume) gotVerifyRequest(q wire.BlockReq) {
	r, b, connection := v.r, v.dsk, v.r.connectionScope()
	if !inside(v, q.Sector, q.Size) || q.Size > 1<<20 {
		v.beyondEnd(q.Sector, q.Size)
		return
	}
	alg := r.net.VerifyAlg
	size, known := wire.DigestSize(alg)
	if alg == "" || !known {
		r.protocolError("P_OV_REQUEST without verify-alg")
		return
	}
	answer := func(digest []byte) {
		r.do(Send{Sock: wire.DataSocket, Vol: v.nr, Cmd: wire.CmdOVReply, Body: wire.BlockReq{Sector: q.Sector, BlockID: wire.IDSyncer, Size: q.Size}, Digest: digest})
	}
	if v.ov == nil && v.st.InSync() && !b.gone() {
		// What the peer said of itself before it had our consent looked like the end of the verify.
		v.apply(state.SetConn(wire.VerifyT), true)
	}
	if v.ov == nil && (v.st.Conn != wire.VerifyT || b.gone()) {
		// It ended here, by an error of the disk, and the peer does not know it yet. What is locked now
		// would stay so: a later resync waits for it.
		answer(make([]byte, size))
		return
	}
	if v.ov == nil {
		o := newVerify(v, q.Sector/8)
		o.left = (v.sizing.sectors+7)/8 - o.start
		o.marks = []Mark{{r.sched.Now(), o.left}}
		v.logf(Info, "Online Verify start sector: %d", q.Sector)
		o.markSoon()
	}
	o := v.ov
	if o.source || o.waitsFor(q.Sector, q.Size) {
		r.protocolError("P_OV_REQUEST for sector %d in state %s", q.Sector, v.st.Conn)
		return
	}
	v.serve()
	o.lock(q.Sector, q.Size, func() {
		d := Disk{Op: Read, Sector: q.Sector, Size: q.Size, Digest: alg}
		o.read(d, connection, func(d DiskDone, kept bool, leave func()) {
			defer leave()
			if d.failed() && !kept {
				v.diskFailed(b, "READ", q.Sector, q.Size)
			}
			if !connection.active() {
				return
			}
			if !d.OK {
				d.Digest = make([]byte, size) // differs from any
			}
			answer(d.Digest)
			if o.scope.active() {
				o.flying++
				v.count.Pending++
			}
		})
	})
}

// gotVerifyReply compares the peer's digest with our block.
func (v *volume) gotVerifyReply(q wire.BlockReq, digest []byte) {
	r, b, o, connection := v.r, v.dsk, v.ov, v.r.connectionScope()
	if !inside(v, q.Sector, q.Size) {
		r.protocolError("P_OV_REPLY beyond end of local disk: %ds + %d", q.Sector, q.Size)
		return
	}
	a := wire.BlockAck{Sector: q.Sector, BlockID: wire.OVSame, Size: q.Size}
	if !o.waitsFor(q.Sector, q.Size) || !o.source {
		a.BlockID = v.notCompared(wire.OVSame)
		v.ackBlock(connection, wire.CmdOVResult, a)
		return
	}
	digest = bytes.Clone(digest)
	alg := r.net.VerifyAlg
	v.serve()
	// A write of the peer that came before its answer must be on our disk.
	o.read(Disk{Op: Read, Sector: q.Sector, Size: q.Size, Digest: alg, WantZeroes: r.peer.dialect.Wide}, connection, func(d DiskDone, kept bool, leave func()) {
		same := d.OK && bytes.Equal(d.Digest, digest)
		compared := same || d.OK && !isZero(digest)
		switch {
		case o.splits(q.Size) && !same:
			a.BlockID, compared = wire.OVNotCompared, false
		case !d.OK && !d.failed():
			a.BlockID = v.notCompared(wire.OVSame)
		case kept:
			a.BlockID = v.notCompared(wire.OVDiffers)
		case !d.OK:
			b.unreadable(q.Sector, q.Size)
			a.BlockID = v.notCompared(wire.OVDiffers)
		case !compared:
			o.unreadableOnPeer(q.Sector, q.Size)
			a.BlockID = v.notCompared(wire.OVDiffers)
		case !same:
			a.BlockID = wire.OVDiffers
		}
		v.ackBlock(connection, wire.CmdOVResult, a)
		leave()
		if !o.scope.active() {
			return
		}
		o.flying--
		v.count.Pending--
		if compared {
			o.record(a)
		}
		o.answered(q, same, d.Zeroes)
		o.unlock(q.Sector, q.Size) // what waited for it may end the verify
		if o.scope.active() {
			o.askOn()
			o.checkEnd()
		}
	})
}

// read reads a block that serve has counted, as readOrdered does. It repairs a bad block first, so that both nodes
// compare it as usual. kept says that the block is still unreadable, and that the disk stays in use.
func (o *verify) read(d Disk, connection scope, done func(result DiskDone, kept bool, leave func())) {
	v, b := o.v, o.disk
	again := func() {
		v.readOrdered(b, d, o.scope.active, func(result DiskDone, leave func()) {
			v.r.free(result.Buf)
			done(result, result.failed(), leave)
		})
	}
	v.readOrdered(b, d, o.scope.active, func(result DiskDone, leave func()) {
		v.served(connection) // the repair needs the data socket
		v.r.free(result.Buf)
		if !result.failed() || o.splits(d.Size) { // The requests for single blocks will meet the error again.
			done(result, result.failed(), leave)
			return
		}
		b.media.classify(d.Sector, d.Size, func(local bool) {
			if !local {
				done(result, false, leave)
				return
			}
			leave()
			b.media.repairThen(d.Sector, d.Size, again)
		})
	})
}

// notCompared is the result for a block that was not compared. DRBD has no such result, and gets the substitute. drbdd must
// not get either: OVSame would make it forget an undecided block, and OVDiffers would make an equal block undecided.
func (v *volume) notCompared(substitute uint64) uint64 {
	if v.peer.extended {
		return wire.OVNotCompared
	}
	return substitute
}

func isZero(digest []byte) bool {
	return !slices.ContainsFunc(digest, func(c byte) bool { return c != 0 })
}

// unreadableOnPeer handles a block for which the peer has sent no checksum. The block gets an out-of-sync bit only if the
// peer's disk fails. A peer that keeps its disk repairs the block itself, and no resync would clear the bit.
func (o *verify) unreadableOnPeer(sector uint64, size uint32) {
	switch b := o.disk; {
	case b.gone() || b.isUndecided(sector, size):
	case o.v.st.PDisk <= wire.Inconsistent:
		b.oos(sector, size)
	default:
		first, n := metadata.Covering(sector, size)
		o.ambiguous.Add(metadata.Difference{First: first, N: n})
	}
}

// unreadable handles a block that verify could not read here. The peer's copy is the only one, so the block needs no decision:
// it is marked in the bitmap of both nodes, and the resync of this disk rewrites it.
func (b *backing) unreadable(sector uint64, size uint32) {
	v := b.v
	if b.gone() {
		return
	}
	b.unprotect(metadata.Covering(sector, size))
	if v.peer.extended && v.r.peer.dialect.Version >= 96 {
		v.send(wire.CmdOutOfSync, wire.BlockDesc{Sector: sector, Size: size})
	}
	// The bit comes last. One that is set when a Primary's disk fails means that the peer lacks data, and stops all I/O.
	v.diskFailed(b, "READ", sector, size)
	if !b.gone() {
		b.oos(sector, size)
	}
}

// gotResult takes the result for a block on the side that was asked. o may be nil.
func (o *verify) gotResult(a wire.BlockAck) {
	if !o.waitsFor(a.Sector, a.Size) || o.source || o.flying == 0 {
		return
	}
	o.flying--
	o.v.count.Pending--
	o.record(a)
	if a.BlockID == wire.OVDiffers && !o.v.peer.extended && inside(o.v, a.Sector, a.Size) {
		first, n := metadata.Covering(a.Sector, a.Size)
		o.ambiguous.Add(metadata.Difference{First: first, N: n})
	}
	if !o.splits(a.Size) || a.BlockID == wire.OVSame {
		o.count(a.Sector, a.Size, a.BlockID != wire.OVDiffers)
	}
	o.unlock(a.Sector, a.Size)
	if o.left == 0 && len(o.locks) == 0 {
		o.v.verifyDone()
	}
}

// markIfPeerFailed is called when a verify ends in the state s. If the peer's disk has failed, the blocks that the peer
// has reported may be unreadable there. As in DRBD, the resync of that disk then rewrites them. o may be nil.
func (o *verify) markIfPeerFailed(s state.State) {
	if o == nil || o.disk.gone() || s.PDisk > wire.Inconsistent {
		return
	}
	for _, d := range o.ambiguous.Runs() {
		o.disk.unprotect(d.First, d.N)
		o.disk.meta.MarkFound(d.First, d.N)
	}
	if len(o.ambiguous.Runs()) > 0 {
		o.disk.meta.SyncBitmap(nil)
	}
}

// record makes a block that differs undecided, and forgets one that is equal. Nothing is synced.
func (o *verify) record(result wire.BlockAck) {
	v, sector, size := o.v, result.Sector, result.Size
	switch b := o.disk; {
	case b.gone() || !inside(v, sector, size) || result.BlockID == wire.OVNotCompared:
	case result.BlockID == wire.OVDiffers:
		b.differs(sector, size)
	default:
		b.forget(metadata.Inside(sector, size, v.sizing.sectors))
	}
}

// count counts a result for the progress and for the log.
func (o *verify) count(sector uint64, size uint32, same bool) {
	_, blocks := metadata.Covering(sector, size)
	o.left -= min(o.left, blocks)
	if same {
		if !isWide(size) { // A wide request can end between two blocks of a range that differs.
			o.logDiffering()
		}
		return
	}
	n := uint64(size / 512)
	o.found++
	if o.oosLen > 0 && o.oosAt+o.oosLen == sector {
		o.oosLen += n
		return
	}
	o.logDiffering()
	o.oosAt, o.oosLen = sector, n
}

func (o *verify) logDiffering() {
	if o.oosLen > 0 {
		o.v.logf(Error, "Out of sync: start=%d, size=%d (sectors)", o.oosAt, o.oosLen)
		o.oosLen = 0
	}
}

// checkEnd ends when every block has its result.
func (o *verify) checkEnd() {
	v := o.v
	if o.over || o.next < o.stop || o.flying > 0 || len(o.singly) > 0 {
		return
	}
	o.over = true
	v.r.ping(o.scope.doIfOK(v.verifyDone))
}

// verifyDone ends a verify on this side.
func (v *volume) verifyDone() {
	o := v.ov
	if o == nil {
		if v.st.Verifying() {
			v.apply(state.SetConn(wire.Connected), true)
		}
		return
	}
	o.logDiffering()
	v.logDone("Online verify done", o.began, 0, max(o.stop, o.start)-o.start)
	if o.source && o.stop < v.dsk.meta.Bitmap().Bits() {
		v.logf(Info, "Online Verify reached sector %d", o.stop*8)
	}
	o.disk.scrub.verifyEnded(o)
	found := o.found
	if found > 0 {
		v.logf(Alert, "Online verify found %d 4k block out of sync!", found)
		v.logUndecided()
	}
	v.apply(state.SetConn(wire.Connected), true)
	if found > 0 {
		if !v.dsk.gone() {
			v.dsk.meta.SyncBitmap(nil)
		}
		v.r.helper("out-of-sync", v.nr, nil)
	}
}

// endVerify forgets a verify.
func (v *volume) endVerify() {
	o := v.ov
	if o == nil {
		return
	}
	v.ov = nil
	o.scope.end()
	o.turn.Stop()
	v.count.Pending -= int(o.flying)
	locks := o.locks
	o.locks = nil
	for _, sector := range sortedKeys(locks) {
		v.peerOrder.Leave(locks[sector])
	}
}
