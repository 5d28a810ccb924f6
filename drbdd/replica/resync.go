package replica

import (
	"time"

	"example.org/classicha.git/drbdd/replica/rate"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// resync is a resync under way, on either side (section 13).
type resync struct {
	scope scope // of its callbacks

	target     bool
	crash      bool // after a crashed Primary: csums-after-crash-only applies
	fromAhead  bool // requests of the resync before may still come
	newStorage bool // to a peer that was in sync, of new storage

	total, failed uint64 // bits
	same          uint64 // bits whose checksums were equal
	remarked      uint64 // bits that were marked since it began, of which the target may not know
	began         time.Time
	paused        time.Duration
	pausedAt      time.Time
	marks         []Mark
	want          uint64 // KiB/s

	// blocks are what the target has asked for.
	blocks []*rsBlock

	// The target asks for bits from next on.
	next     uint64
	skip     map[uint64]bool // failed: not asked for again
	pages    uint64          // of blocks under way, 4 KiB each
	arrived  uint64          // sectors since the last turn
	pace     *rate.Controller
	gaveWay  bool // to the application, in this turn
	turn     *timer
	saver    *timer
	ready    bool // the start is on disk
	finishes bool
	brake    rate.Brake
}

// rsBlock is a piece of storage that is being synced.
type rsBlock struct {
	sector uint64
	size   uint32
	span   *span  // of the target's request, in volume.peerOrder
	kept   []bits // marked meanwhile: these bits stay

	skipped bool // both nodes keep their copy: see undecided
}

func (rs *resync) find(sector uint64, size uint32) *rsBlock {
	for _, b := range rs.blocks {
		if b.sector == sector && b.size == size {
			return b
		}
	}
	return nil
}

func (rs *resync) remove(x *rsBlock) {
	for i, b := range rs.blocks {
		if b == x {
			rs.blocks = append(rs.blocks[:i], rs.blocks[i+1:]...)
			rs.pages -= uint64(x.size+4095) / 4096
			return
		}
	}
}

// saveNow writes the bitmap every now and then, so that a crash does not begin
// from the start.
func (v *volume) saveNow() {
	rs := v.rs
	rs.saver = v.r.after(10*time.Second, rs.scope.do(func() {
		v.dsk.syncBitmap(nil)
		v.saveNow()
	}))
}

// markSoon remembers the progress every 3 s.
func (v *volume) markSoon() {
	rs := v.rs
	v.r.after(3*time.Second, rs.scope.do(func() {
		// Without progress the last mark gets old: that is how it shows (stalled).
		if left := v.dsk.bm.Count(); left != rs.marks[len(rs.marks)-1].Left {
			rs.marks = append(rs.marks, Mark{v.r.now, left})
		}
		if len(rs.marks) > 8 {
			rs.marks = rs.marks[1:]
		}
		v.markSoon()
	}))
}

// endResync forgets a resync that ended or was broken off.
func (v *volume) endResync() {
	rs := v.rs
	if rs == nil {
		return
	}
	v.rs = nil
	v.data.ResyncEnded()
	rs.turn.stop()
	rs.saver.stop()
	v.count.Pending -= len(rs.blocks)
	blocks := rs.blocks
	v.r.soon(func() {
		for _, x := range blocks {
			if x.span != nil {
				v.peerOrder.leave(x.span)
			}
		}
	})
}

// newRate takes over new parameters of the speed.
func (v *volume) newRate() {
	if rs := v.rs; rs != nil && v.dsk != nil {
		o := v.dsk.opts
		rs.pace = rate.New(rate.Params{
			ResyncRate: o.ResyncRate, PlanAhead: o.PlanAhead, DelayTarget: o.DelayTarget,
			FillTarget: o.FillTarget, MaxRate: o.MaxRate, MaxBuffers: v.r.net.MaxBuffers,
		})
	}
}

// finishSoon ends the resync after a ping: then all acknowledgements that were on
// their way have been seen.
func (v *volume) finishSoon() {
	rs := v.rs
	rs.finishes = true
	v.r.ping(func(ok bool) {
		if ok && rs.scope.active() {
			v.finishResync()
		}
	})
}

// followSync begins and ends what depends on the state of a resync.
func (v *volume) followSync(os, ns state.State) {
	syncing := func(c wire.ConnState) bool {
		return c == wire.SyncSource || c == wire.SyncTarget || c == wire.PausedSyncS || c == wire.PausedSyncT
	}
	if syncing(os.Conn) && !syncing(ns.Conn) {
		v.endResync()
	}
	if (os.Conn == wire.VerifyS || os.Conn == wire.VerifyT) && os.Conn != ns.Conn {
		v.endVerify()
	}
	rs := v.rs
	if rs == nil || os.Conn == ns.Conn {
		return
	}
	switch ns.Conn {
	case wire.PausedSyncS, wire.PausedSyncT:
		if rs.pausedAt.IsZero() {
			v.logf(Info, "Resync suspended")
			rs.pausedAt = v.r.now
		}
	case wire.SyncSource, wire.SyncTarget:
		if !rs.pausedAt.IsZero() {
			v.logf(Info, "Syncer continues.")
			rs.paused += v.r.now.Sub(rs.pausedAt)
			rs.pausedAt = time.Time{}
		}
		if rs.target {
			v.r.soon(rs.scope.do(v.targetTurn))
		}
	}
}
