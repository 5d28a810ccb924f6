package replica

import (
	"slices"

	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// freeze keeps a request until I/O goes on; then it is begun again. Meanwhile a
// resync may read what it has written, and others may use its place in the activity
// log: they may be what it waits for when it is begun again.
func (q *appReq) freeze() {
	v := q.v
	if q.frozen {
		return
	}
	q.frozen = true
	v.app.frozen = append(v.app.frozen, q)
	q.tries = 0
	s, a := q.diskSpan, q.peerSpan
	q.diskSpan, q.peerSpan = nil, nil
	b := q.hotOn
	q.hotOn = nil
	if b.gone() {
		b = nil
	}
	if b != nil && q.issued {
		b.oos(q.Sector, q.Size)
	}
	v.r.sched.Soon(func() {
		if b != nil {
			b.meta.Release(q.Sector, q.Size)
		}
		v.leaveWrite(s, a)
	})
}

// thaw begins the requests that waited while I/O was suspended.
func (v *volume) thaw() {
	qs := v.app.frozen
	v.app.frozen = nil
	for _, q := range qs {
		q.frozen = false
	}
	for _, q := range qs {
		q.start()
	}
}

// followFrozen ends the suspension of I/O when its reason is gone, and begins requests again that wait for a disk.
func (v *volume) followFrozen(os, ns state.State) {
	r := v.r
	has := func(s state.State) bool { return s.Disk == wire.UpToDate || s.PeerServes() }
	if has(ns) && !has(os) {
		r.noDataFails = false
	}
	if ns.SuspNod && r.suspNod && has(ns) {
		r.sched.Soon(func() {
			if r.suspNod {
				r.resume(wire.SuspNod)
			}
		})
	}
	if ns.SuspFen && os.Conn > wire.Connected && ns.Conn == wire.Connected {
		r.sched.Soon(r.peerIsBack)
	}
	if ns.SuspFen && os.PDisk > wire.Outdated && ns.PDisk <= wire.Outdated {
		r.sched.Soon(func() { // fenced: this is the only data, in all volumes
			if r.waitsForFencing() && !r.unfenced() {
				r.resume(wire.SuspFen)
			}
		})
	}
	known := os.Unsettled() && !ns.Unsettled()
	// What is too large for the peer waits for the own disk, or for another peer.
	better := (os.Disk == wire.Inconsistent && ns.Disk != wire.Inconsistent) || lostConnection(os, ns)
	if len(v.app.frozen) > 0 && (known || better) {
		r.sched.Soon(func() {
			if !r.suspended() {
				v.thaw()
			}
		})
	}
}

// waitsForFencing reports whether I/O is suspended until the lost peer is fenced.
func (r *Resource) waitsForFencing() bool { return r.suspFen && !r.peer.up }

// peerIsBack lets I/O go on that was frozen because the peer was lost: once each
// volume is connected, and either both disks are equal or the peer knows that
// its own is old.
func (r *Resource) peerIsBack() {
	if !r.suspFen || !r.peer.up {
		return
	}
	for _, v := range r.vols {
		old := v.st.Conn > wire.Connected && v.st.Disk == wire.UpToDate && v.peer.disk > wire.Outdated // and does not know it
		if v.st.Conn < wire.Connected || v.st.Conn == wire.Connected && v.unequal() || old {
			return
		}
	}
	for _, v := range r.vols {
		v.data.PeerReturned(v.st)
	}
	r.resume(wire.SuspFen)
}

// resume clears reasons of suspension; what is due happens before I/O goes on.
func (r *Resource) resume(flags wire.State) {
	left := 0
	for _, on := range []bool{r.susp && !flags.Has(wire.SuspUser), r.suspNod && !flags.Has(wire.SuspNod), r.suspFen && !flags.Has(wire.SuspFen)} {
		if on {
			left++
		}
	}
	if left == 0 {
		for _, v := range r.vols {
			if v.data.Resuming(v.situation(), v.rs != nil) {
				v.newCurrent()
				v.sendUUIDs(0)
			}
		}
	}
	if len(r.vols) > 0 {
		r.vols[0].apply(state.SetFlag(flags, false), true)
		return
	}
	r.susp = r.susp && !flags.Has(wire.SuspUser)
	r.suspNod = r.suspNod && !flags.Has(wire.SuspNod)
	r.suspFen = r.suspFen && !flags.Has(wire.SuspFen)
}

// suspendIO freezes the application's I/O.
func (r *Resource) suspendIO(id uint64) {
	if len(r.vols) == 0 {
		r.susp = true
		r.reply(id, wire.Success)
		return
	}
	r.reply(id, r.vols[0].apply(state.SetSusp(true), false))
}

// peerMayBeUpgrading reports whether a handshake may make a fenced peer UpToDate again before this Primary learns that.
func (r *Resource) peerMayBeUpgrading() bool {
	return slices.ContainsFunc(r.vols, func(v *volume) bool {
		return v.st.Role == wire.Primary && v.st.Conn == wire.WFReportParams && v.st.PDisk == wire.Outdated
	})
}

// resumeIO lets it go on, whatever froze it.
func (r *Resource) resumeIO(id uint64) {
	if r.susp && r.peerMayBeUpgrading() {
		r.retry(patience, func() bool {
			if r.peerMayBeUpgrading() {
				return false
			}
			r.resume(wire.SuspUser) // The operator has not overridden a fencing that began meanwhile.
			r.reply(id, wire.Success)
			return true
		}, func() { r.reply(id, wire.InTransientState) })
		return
	}
	if r.waitsForFencing() {
		r.logf(Warn, "I/O is resumed by resume-io, although the peer was not fenced")
	}
	if r.suspNod {
		r.logf(Warn, "I/O is resumed by resume-io; requests fail while no data is accessible")
		r.noDataFails = true
	}
	r.resume(wire.SuspUser | wire.SuspNod | wire.SuspFen)
	r.reply(id, wire.Success)
}
