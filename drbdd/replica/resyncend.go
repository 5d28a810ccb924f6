package replica

import (
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/gi"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// logResult logs the end of the resync.
func (rs *resync) logResult() {
	v := rs.v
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
	rs.logCopied()
}

// finish ends the resync on the target. The disk can be relied on only when all of its data is stable, and its super block says so.
func (t *syncTarget) finish() {
	t.logResult()
	if t.failed > 0 || t.v.peer.uuids == nil {
		t.finishInconsistent()
		return
	}
	t.disk.meta.Flush(t.scope.doIfOK(t.persist))
}

// finishInconsistent ends the resync of a target that still lacks blocks.
func (t *syncTarget) finishInconsistent() {
	t.v.apply(state.Join(state.SetConn(wire.Connected), state.SetDisk(wire.Inconsistent), state.SetPDisk(wire.UpToDate)), true)
}

// failedLate ends the resync as failed, and returns true, if a write has failed on the target since the last block arrived.
func (t *syncTarget) failedLate() bool {
	failed := t.disk.meta.Bitmap().Count()
	if failed == 0 {
		return false
	}
	t.failed = failed
	t.v.logf(Error, "            %d failed blocks", failed)
	t.finishInconsistent()
	return true
}

// persist writes the end of the resync to the metadata of the target, whose data has been flushed.
func (t *syncTarget) persist() {
	v := t.v
	if t.failedLate() {
		return
	}
	b, peer := t.disk, v.peerUUIDs()
	own := b.meta.UUIDs()
	gi.FinishAsTarget(&own, &peer, v.st.Role == wire.Primary)
	b.meta.SetUUIDs(own)
	v.setPeerUUIDs(peer)
	b.copyDemotions()
	v.data.Expose(b.meta.UUIDs().Current)
	v.logUUIDs("updated UUIDs")
	v.data.TargetComplete()
	b.deriveFlags()
	b.meta.SyncBitmap(nil)
	b.meta.SyncSuper(t.scope.do(t.becomeUpToDate))
}

// becomeUpToDate makes the disk UpToDate once the end of the resync is on disk.
func (t *syncTarget) becomeUpToDate() {
	v := t.v
	if t.failedLate() {
		return
	}
	v.apply(state.Join(state.SetConn(wire.Connected), state.SetDisk(wire.UpToDate), state.SetPDisk(wire.UpToDate)), true)
	v.r.helper("after-resync-target", v.nr, nil)
}

// finish ends the resync on the source.
func (s *syncSource) finish() {
	v := s.v
	r, b := v.r, s.disk
	s.logResult()
	if s.failed > 0 {
		v.apply(state.Join(state.SetConn(wire.Connected), state.SetPDisk(wire.Inconsistent)), true)
		return
	}
	peer := metadata.UUIDs{}
	if v.peer.uuids != nil {
		peer = v.peerUUIDs()
	}
	v.data.TargetReported()
	own := b.meta.UUIDs()
	gi.FinishAsSource(&own, &peer)
	b.meta.SetUUIDs(own)
	if v.peer.uuids != nil {
		v.setPeerUUIDs(peer)
	}
	v.logUUIDs("updated UUIDs")
	v.apply(state.Join(state.SetConn(wire.Connected), state.SetPDisk(wire.UpToDate)), true)
	b.meta.SyncBitmap(nil)
	b.meta.SyncSuper(nil)
	if b.opts.Fencing != DontCare {
		for _, o := range r.vols {
			if !o.st.BothUpToDate() {
				return
			}
		}
		r.helper("unfence-peer", -1, nil)
	}
}

// logDone logs how long something took, and how fast it was without pauses.
func (v *volume) logDone(what string, began time.Time, paused time.Duration, bits uint64) {
	total := v.r.sched.Now().Sub(began)
	dt := uint64((total - paused) / time.Second)
	v.logf(Info, "%s (total %d sec; paused %d sec; %d K/sec)", what, total/time.Second, paused/time.Second, bits*4/max(1, dt))
}
