package replica

import (
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/gi"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// finishResync ends a resync on this side.
func (v *volume) finishResync() {
	rs, b := v.rs, v.dsk
	if b.gone() {
		return
	}
	v.logDone("Resync done", rs.began, rs.paused, rs.total)
	if rs.same > 0 {
		ratio := uint64(0)
		if rs.total > 0 {
			ratio = rs.same * 100 / rs.total
		}
		v.logf(Info, "%d %% had equal checksums, eliminated: %dK; transferred %dK total %dK", ratio, rs.same*4, (rs.total-min(rs.total, rs.same))*4, rs.total*4)
	}
	if rs.failed > 0 {
		v.logf(Error, "            %d failed blocks", rs.failed)
	}
	v.logCopied()
	if !rs.target {
		v.finishSource(rs)
		return
	}
	if rs.failed > 0 || v.peer.uuids == nil {
		v.finishInconsistent()
		return
	}
	// The disk may be relied upon only when all of it is stable, and the super block says so.
	b.flush(func(ok bool) {
		if ok && rs.scope.active() {
			v.persistTarget()
		}
	})
}

// finishInconsistent ends the resync of a target that still lacks blocks.
func (v *volume) finishInconsistent() {
	v.apply(state.Join(state.SetConn(wire.Connected), state.SetDisk(wire.Inconsistent), state.SetPDisk(wire.UpToDate)), true)
}

// failedLate ends the resync as failed, and returns true, if a write has failed on the target since the last block arrived.
func (v *volume) failedLate() bool {
	failed := v.dsk.bm.Count()
	if failed == 0 {
		return false
	}
	v.rs.failed = failed
	v.logf(Error, "            %d failed blocks", failed)
	v.finishInconsistent()
	return true
}

// persistTarget writes the end of the resync to the metadata of the target, whose data has been flushed.
func (v *volume) persistTarget() {
	if v.failedLate() {
		return
	}
	rs, b, peer := v.rs, v.dsk, v.peerUUIDs()
	gi.FinishAsTarget(&b.super.UUIDs, &peer, v.st.Role == wire.Primary)
	v.setPeerUUIDs(peer)
	v.data.Expose(b.super.UUIDs.Current)
	v.logUUIDs("updated UUIDs")
	v.data.TargetComplete()
	b.deriveFlags()
	b.syncBitmap(nil)
	b.syncSuper(rs.scope.do(v.finishTarget))
}

// finishTarget makes the disk UpToDate once the end of the resync is on disk.
func (v *volume) finishTarget() {
	if v.failedLate() {
		return
	}
	v.apply(state.Join(state.SetConn(wire.Connected), state.SetDisk(wire.UpToDate), state.SetPDisk(wire.UpToDate)), true)
	v.r.helper("after-resync-target", v.nr, nil)
}

func (v *volume) finishSource(rs *resync) {
	r, b := v.r, v.dsk
	if rs.failed > 0 {
		v.apply(state.Join(state.SetConn(wire.Connected), state.SetPDisk(wire.Inconsistent)), true)
		return
	}
	peer := metadata.UUIDs{}
	if v.peer.uuids != nil {
		peer = v.peerUUIDs()
	}
	v.data.TargetReported()
	gi.FinishAsSource(&b.super.UUIDs, &peer)
	if v.peer.uuids != nil {
		v.setPeerUUIDs(peer)
	}
	v.logUUIDs("updated UUIDs")
	v.apply(state.Join(state.SetConn(wire.Connected), state.SetPDisk(wire.UpToDate)), true)
	b.syncBitmap(nil)
	b.syncSuper(nil)
	if b.opts.Fencing != DontCare {
		for _, o := range r.vols {
			if o.st.Disk != wire.UpToDate || o.st.PDisk != wire.UpToDate {
				return
			}
		}
		r.helper("unfence-peer", -1, nil)
	}
}

// logDone logs how long something took, and how fast it was without pauses.
func (v *volume) logDone(what string, began time.Time, paused time.Duration, bits uint64) {
	total := v.r.now.Sub(began)
	dt := uint64((total - paused) / time.Second)
	v.logf(Info, "%s (total %d sec; paused %d sec; %d K/sec)", what, total/time.Second, paused/time.Second, bits*4/max(1, dt))
}
