package replica

import (
	"example.org/classicha.git/drbdd/replica/internal/currency"
	"example.org/classicha.git/drbdd/wire"
)

// flush makes what was completed stable here, and closes the epoch, so that the
// peer does the same. Without a good disk here the word of the peer that has the data is
// waited for.
func (q *appReq) flush() {
	v, r := q.v, q.v.r
	if v.st.Unsettled() {
		q.freeze() // until it is known what the disk is worth: it may lack what its cache had
		return
	}
	r.tl.next()
	if v.usable() && v.st.Disk == wire.UpToDate {
		q.flushHere()
		return
	}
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

// flushHere is a flush with an UpToDate local disk. Under protocol C it also waits until the peer has flushed, because
// either node may be the only one that returns after a power cut. The two flushes run in parallel.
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
	if v.r.synchronous() {
		left++
		v.r.tl.whenPromised(func(ok bool) {
			promised = ok
			over()
		})
	}
	v.dsk.flush(func(ok bool) {
		if !ok {
			err = EIO
		}
		over()
	})
}

// synchronous reports whether the resource replicates with protocol C.
func (r *Resource) synchronous() bool { return r.net != nil && r.net.Protocol == 'C' }

// awaitsPeerFlush reports whether a FUA write must wait for the barrier of its epoch. Before protocol version 95
// the peer cannot be asked to write through its cache.
func (q *appReq) awaitsPeerFlush() bool {
	return q.FUA && q.inTL && q.v.r.peer.dialect.Version < 95 && (q.proto == 'C' || q.v.st.Disk != wire.UpToDate)
}

// flushed answers a flush that the disks have completed, unless a hold applies. The flush then begins again later.
func (q *appReq) flushed(err Errno) {
	if q.ackBlocker() != currency.None {
		q.v.held.requests = append(q.v.held.requests, q)
		return
	}
	q.answer(err, 0)
}
