package replica

import (
	"time"

	"example.org/classicha.git/drbdd/replica/internal/rangelock"
	"example.org/classicha.git/drbdd/replica/internal/sched"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// resync is what the source and the target of a running resync have in common (section 13).
type resync struct {
	v     *volume
	disk  *backing
	scope scope // of its callbacks

	total, failed uint64 // bits
	same          uint64 // bits whose checksums were equal
	began         time.Time
	paused        time.Duration
	pausedAt      time.Time
	marks         []Mark
	turn          *sched.Timer // the target's next requests, or the source's wait for an old target
	saver         *sched.Timer
	finishes      bool
}

// newResync ends the previous resync, if there is one, and starts the common part of the next.
func newResync(v *volume) *resync {
	v.endResync()
	v.due.starts, v.due.cause, v.peer.decided = nil, "", false
	b, now := v.dsk, v.r.sched.Now()
	v.rs = &resync{v: v, disk: b, scope: b.jobScope(), total: b.meta.Bitmap().Count(), began: now, marks: []Mark{{now, b.meta.Bitmap().Count()}}}
	v.rs.saveSoon()
	return v.rs
}

// isSource reports whether this node is the source of the running resync.
func (rs *resync) isSource() bool { return rs.v.source != nil }

// rsBlock is a piece of storage that is being synced.
type rsBlock struct {
	sector uint64
	size   uint32
	span   *rangelock.Lock // of the target's request, in volume.peerOrder
	kept   []bits          // marked meanwhile: these bits stay

	asked   time.Time // when the target decided to request it
	skipped bool      // both nodes keep their copy: see undecided
}

// pages is the size of the block in units of 4 KiB.
func (x *rsBlock) pages() uint64 { return uint64(x.size+4095) / 4096 }

// saveSoon writes the bitmap every 10 s, so that the resync need not start again from the beginning after a crash.
func (rs *resync) saveSoon() {
	rs.saver = rs.v.r.sched.After(10*time.Second, rs.scope.do(func() {
		rs.disk.meta.SyncBitmap(nil)
		rs.saveSoon()
	}))
}

// markSoon remembers the progress every 3 s.
func (rs *resync) markSoon() {
	v := rs.v
	v.r.sched.After(3*time.Second, rs.scope.do(func() {
		// Without progress the last mark gets old: that is how it shows (stalled).
		if left := rs.disk.meta.Bitmap().Count(); left != rs.marks[len(rs.marks)-1].Left {
			rs.marks = append(rs.marks, Mark{v.r.sched.Now(), left})
		}
		if len(rs.marks) > 8 {
			rs.marks = rs.marks[1:]
		}
		rs.markSoon()
	}))
}

// endResync forgets a resync that has finished or was aborted.
func (v *volume) endResync() {
	rs, t := v.rs, v.target
	if rs == nil {
		return
	}
	v.source.endChecks()
	v.rs, v.source, v.target = nil, nil, nil
	v.data.ResyncEnded()
	rs.scope.end()
	rs.turn.Stop()
	rs.saver.Stop()
	if t != nil {
		t.dropRequests()
	}
}

// finishSoon calls finish after a ping, because all acknowledgements that were on their way have arrived by then.
func (rs *resync) finishSoon(finish func()) {
	rs.finishes = true
	rs.v.r.ping(rs.scope.doIfOK(finish))
}

// followSync begins and ends what depends on the state of a resync.
func (v *volume) followSync(os, ns state.State) {
	if os.Resyncing() && !ns.Resyncing() {
		v.endResync()
	}
	if os.Verifying() && os.Conn != ns.Conn {
		v.ov.markIfPeerFailed(ns)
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
			rs.pausedAt = v.r.sched.Now()
		}
	case wire.SyncSource, wire.SyncTarget:
		if !rs.pausedAt.IsZero() {
			v.logf(Info, "Syncer continues.")
			rs.paused += v.r.sched.Now().Sub(rs.pausedAt)
			rs.pausedAt = time.Time{}
		}
		if t := v.target; t != nil {
			v.r.sched.Soon(t.scope.do(t.takeTurn))
		}
	}
}
