package replica

import (
	"slices"

	"example.org/classicha.git/drbdd/replica/internal/currency"
	"example.org/classicha.git/drbdd/wire"
)

// find returns the write that an acknowledgement is for.
func (t *transferLog) find(v *volume, a wire.BlockAck) *appReq {
	q := t.byBlock[a.BlockID]
	if q == nil || q.v != v || q.Sector != a.Sector {
		return nil
	}
	return q
}

// acked takes the peer's answer to a write.
func (r *Resource) acked(v *volume, cmd wire.Command, a wire.BlockAck) {
	t := &r.tl
	q := t.find(v, a)
	if q == nil {
		if cmd != wire.CmdNegAck {
			r.protocolError("failed to find request %#x, sector %ds", a.BlockID, a.Sector)
		} else if v.dsk != nil && a.Size <= 128<<20 && inside(v, a.Sector, a.Size) {
			v.dsk.oos(a.Sector, a.Size) // protocol A or B: the write was let go already
			v.data.PeerMissedWrite(v.st)
			if v.bothPrimary() && !v.dsk.gone() && v.st.Disk == wire.UpToDate {
				v.nextGeneration() // see reportLoss
			}
		}
		return
	}
	if q.net.InFlight() {
		switch cmd {
		case wire.CmdRecvAck:
			if q.net == currency.Pending {
				q.net = currency.Received
			}
		case wire.CmdNegAck:
			v.logf(Warn, "Got NegAck for sector %ds, len %d", a.Sector, a.Size)
			q.miss()
			q.net = currency.Failed
			q.markLost()
			if !v.dsk.gone() && v.st.Disk == wire.UpToDate && v.st.Role == wire.Primary {
				v.nextGeneration() // from now on only this disk has everything
			}
		case wire.CmdSuperseded, wire.CmdRetryWrite:
			q.net = q.refused(cmd)
		default:
			q.net = currency.Written
			q.inSync = cmd == wire.CmdRSWriteAck
			if t.patience > 0 && int32(q.epoch-t.promised) > 0 && r.sched.Now().Equal(t.promisedAt) {
				t.patience = lazyTries // the peer answers both together
			}
		}
		q.settled()
		q.answered()
	}
	q.advance()
}

// acknowledged tells whether the peer says more of a write than the answer to its
// barrier. Before version 100 that follows from what it was configured with.
func (q *appReq) acknowledged() bool {
	r := q.v.r
	return q.proto != 'A' && (r.peer.dialect.Version >= 100 || r.net.Protocol != 'A')
}

// unpromised tells that the application relies on a write, and the peer may lose it
// with the session: protocol A or B.
func (q *appReq) unpromised() bool { return q.relied && q.net != currency.Written }

// miss is called when the peer does not keep what it was sent, or may not: what is not stable there
// is lost with its power. Then no good disk is sure to have a write that the application relies on,
// if the own one is gone.
func (q *appReq) miss() {
	if q.unpromised() || q.onOwnDisk {
		q.v.data.PeerMissedWrite(q.v.st)
	}
}

// answered counts a write as one that nobody waits for the peer any more for.
func (q *appReq) answered() {
	if q.counted {
		q.counted = false
		q.v.r.tl.unacked--
		q.v.count.Pending--
	}
}

// barrierAck takes the peer's promise of an epoch.
func (r *Resource) barrierAck(a wire.BarrierAck) {
	t, want := &r.tl, sentEpoch{}
	i := slices.IndexFunc(t.open, func(e sentEpoch) bool { return !e.acked })
	if i >= 0 {
		want = t.open[i]
	}
	if i < 0 || want.epoch != a.Number || want.writes != a.SetSize {
		r.protocolError("BAD! BarrierAck #%d received with n_writes=%d, expected n_writes=%d!", a.Number, a.SetSize, want.writes)
		return
	}
	if want.company && t.patience > 0 {
		t.patience--
	}
	t.promised, t.promisedAt = want.epoch, r.sched.Now()
	for _, q := range t.reqs {
		if q.epoch == want.epoch && q.net == currency.Pending && q.acknowledged() {
			r.protocolError("BAD! BarrierAck #%d received before the acknowledgement of sector %ds", a.Number, q.Sector)
			return
		}
	}
	t.open[i].acked = true
	r.releaseStableEpochs()
}

// releaseStableEpochs releases the writes of the oldest epochs, as far as the peer has acknowledged and flushed them.
func (r *Resource) releaseStableEpochs() {
	for t := &r.tl; len(t.open) > 0 && t.open[0].acked && !t.open[0].flushing; {
		epoch := t.open[0].epoch
		t.open = slices.Delete(t.open, 0, 1)
		r.promisedEpoch(epoch)
	}
}

// promisedEpoch lets the writes of an epoch go.
func (r *Resource) promisedEpoch(epoch uint32) {
	t, n := &r.tl, 0
	for n < len(t.reqs) && t.reqs[n].epoch == epoch {
		n++
	}
	gone := slices.Clone(t.reqs[:n])
	t.reqs = slices.Delete(t.reqs, 0, n)
	uncountCached(gone)
	for _, q := range gone {
		if q.unpromised() && q.v.st.Disk != wire.UpToDate {
			r.changed() // see seen
		}
		if q.net.InFlight() {
			q.net = currency.Written
		}
		if q.lostThere {
			q.net = currency.Failed
		}
		q.settled()
		q.answered()
		delete(t.byBlock, q.block)
		t.sectors -= uint64(q.Size / 512)
		q.leaveLog()
	}
	for len(t.flushes) > 0 && int32(t.flushes[0].epoch-epoch) <= 0 {
		f := t.flushes[0].f
		t.flushes = t.flushes[1:]
		f(true)
	}
	if t.sectors == 0 {
		for _, v := range r.vols {
			v.leaveAhead()
		}
	}
}

// uncountCached takes writes that have left the transfer log out of appIO.cachedOnPeer. Call it before any of them
// continues, because one that is sent again is counted again.
func uncountCached(reqs []*appReq) {
	for _, q := range reqs {
		if q.cached {
			q.v.app.cachedOnPeer--
		}
	}
}

// leaveLog is called when the peer has promised a write or is lost.
func (q *appReq) leaveLog() {
	q.inTL = false
	if q.done {
		q.finish()
	} else {
		q.advance() // it still waits for the local disk
	}
}

// whenPromised runs f when the peer has promised all that it was sent, or was lost before: then ok is false.
func (t *transferLog) whenPromised(f func(ok bool)) {
	if len(t.reqs) == 0 {
		f(true)
		return
	}
	t.flushes = append(t.flushes, flushWait{epoch: t.reqs[len(t.reqs)-1].epoch, f: f})
}

// peerDiskLost marks what the peer has not promised for good: its disk is gone.
func (v *volume) peerDiskLost() {
	v.r.sched.Soon(v.held.peerHasNewUUID)
	var open []*appReq
	for _, q := range v.r.tl.reqs {
		if q.v != v {
			continue
		}
		q.lostThere = true
		q.miss()
		if !v.dsk.gone() {
			q.markLost()
		}
		if !q.done {
			open = append(open, q)
		}
	}
	for _, q := range open {
		q.advance()
	}
}

// lost ends all writes of the log: the connection is gone, nothing more is known
// of them.
func (r *Resource) tlLost() {
	t := &r.tl
	reqs, flushes := t.reqs, t.flushes
	for _, q := range reqs {
		q.answered()
	}
	t.cur++
	t.reset()
	uncountCached(reqs)
	for _, q := range reqs {
		q.miss()
		q.net = currency.Failed
		q.settled()
		q.markLost()
		q.leaveLog()
	}
	for _, f := range flushes {
		f.f(false)
	}
}
