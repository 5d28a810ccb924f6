package replica

import (
	"example.org/classicha.git/drbdd/replica/internal/currency"
	"example.org/classicha.git/drbdd/wire"
)

// flush makes the completed writes stable on the local disk, and closes the epoch, so that the peer does the same.
// Without a good local disk it waits for the peer, which has the data.
func (q *appReq) flush() {
	v, r := q.v, q.v.r
	if v.st.Unsettled() {
		q.freeze() // until it is known what the disk is worth: it may lack what its cache had
		return
	}
	if v.usable() && v.st.Disk == wire.UpToDate {
		if v.nothingToFlush() {
			q.flushed(OK)
		} else {
			q.flushHere()
		}
		return
	}
	r.tl.next()
	if v.st.PDisk != wire.UpToDate {
		q.noData()
		return
	}
	if len(r.tl.reqs) == 0 {
		q.flushed(OK)
		return
	}
	r.tl.whenPromised(func(ok bool) {
		if ok && v.st.Disk != wire.UpToDate && v.st.Disk != wire.Negotiating && v.st.PDisk == wire.UpToDate {
			q.flushed(OK)
		} else {
			q.start() // a disk that came meanwhile counts as well, or only that
		}
	})
}

// nothingToFlush reports whether no completed write of the volume can be in the cache of either disk. The local disk
// must be usable.
func (v *volume) nothingToFlush() bool {
	return !v.dsk.meta.HasCachedWrites() && v.app.cachedOnPeer == 0
}

// flushHere is a flush with an UpToDate local disk. Under protocol C it also waits until the peer has flushed, because
// either node may be the only one that returns after a power cut. The two flushes run in parallel, and each is left out
// if its disk has nothing to flush.
//
// If the peer is lost meanwhile, the flush begins again: I/O may be suspended now. A hold then delays the answer
// until the metadata says that only this disk has the data.
func (q *appReq) flushHere() {
	v := q.v
	left, err, promised := 1, OK, true
	over := func() {
		switch left--; {
		case left > 0:
		case v.st.Disk != wire.UpToDate || !promised:
			q.start()
		default:
			q.flushed(err)
		}
	}
	if v.app.cachedOnPeer > 0 {
		v.r.tl.next()
		if v.r.synchronous() {
			left++
			v.r.tl.whenPromised(func(ok bool) {
				promised = ok
				over()
			})
		}
	}
	if !v.dsk.meta.HasCachedWrites() {
		over()
		return
	}
	v.dsk.meta.Flush(func(ok bool) {
		if !ok {
			err = EIO
		}
		over()
	})
}

// synchronous reports whether the resource replicates with protocol C.
func (r *Resource) synchronous() bool { return r.net != nil && r.net.Protocol == 'C' }

// peerHonoursFUA reports whether the peer would write q through its cache if q had FUA. Before protocol version 95 it
// cannot be asked to, and a kernel ignores the flag for discards and zeroes.
func (q *appReq) peerHonoursFUA() bool {
	d := q.v.r.peer.dialect
	return d.Version >= 95 && (q.Op == Write || d.Ordered)
}

// stableOnPeerWhenDone reports whether a write that is being sent will need no barrier to be stable on the peer, once it
// has completed. Under protocols A and B it completes earlier, and another Primary can replace it with its own write.
func (q *appReq) stableOnPeerWhenDone() bool {
	return q.FUA && q.peerHonoursFUA() && q.proto == 'C' && q.v.r.synchronous() && !q.v.r.twoPrimaries()
}

// awaitsPeerFlush reports whether a FUA write must wait for the barrier of its epoch.
func (q *appReq) awaitsPeerFlush() bool {
	return q.FUA && q.inTL && !q.peerHonoursFUA() && (q.proto == 'C' || q.v.st.Disk != wire.UpToDate)
}

// flushed answers a flush that the disks have completed, unless a hold applies. The flush then begins again later.
func (q *appReq) flushed(err Errno) {
	if q.ackBlocker() != currency.None {
		q.v.held.requests = append(q.v.held.requests, q)
		return
	}
	q.answer(err, 0)
}
