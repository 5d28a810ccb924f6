package replica

import (
	"slices"

	"example.org/classicha.git/drbdd/replica/internal/currency"
	"example.org/classicha.git/drbdd/replica/internal/sched"
	"example.org/classicha.git/drbdd/wire"
)

// heldAcks are the requests of a volume that are complete, but whose acknowledgement waits for a hold of the model.
// See currency.Facts.AckBlocker.
type heldAcks struct {
	v          *volume
	requests   []*appReq
	peerWrites []func()     // each continues one write of the peer
	peerUUID   *sched.Timer // limits the hold PeerHasOldUUID
}

// ackBlocker returns why the request must not be acknowledged yet. For a flush, call it when the disks have completed it.
func (q *appReq) ackBlocker() currency.Reason {
	v := q.v
	if q.Op == Flush {
		return v.data.AckBlocker(v.state(), currency.Request{Kind: currency.Flush, TwoPrimaries: v.r.twoPrimaries()})
	}
	return v.data.AckBlocker(v.state(), currency.Request{
		Kind: currency.Write, Local: q.local, Peer: q.net,
		Waiting: q.frozen || q.starting, Async: q.proto != 'C', NeedsPeerFlush: q.awaitsPeerFlush(),
	})
}

// release ends one hold. After the last one, the requests that waited continue.
func (h *heldAcks) release(why currency.Reason) {
	if h.v.data.Release(why); h.v.data.FirstHold() != currency.None {
		return
	}
	peerWrites, requests := h.peerWrites, h.requests
	h.peerWrites, h.requests = nil, nil
	for _, f := range peerWrites {
		f()
	}
	for _, q := range requests {
		if q.Op == Flush {
			q.start()
		} else {
			q.advance()
		}
	}
}

// remove forgets a request that has been answered. A held write fails, for example, when the last good disk is lost.
func (h *heldAcks) remove(q *appReq) {
	h.requests = slices.DeleteFunc(h.requests, func(held *appReq) bool { return held == q })
}

// untilFailureOnDisk is called for a write that goes only to the peer. A disk that failed while the peer was away had
// nothing to record then. If it is still open, acknowledgements wait until its super block says that it is behind.
func (h *heldAcks) untilFailureOnDisk() {
	if v := h.v; v.st.Disk == wire.Failed && v.dsk.draining() {
		v.data.FailedDiskBypassed(v.dsk.meta.PossibleFlags(), !v.dsk.metaBad)
	}
}

// untilErrorOnDisk holds acknowledgements until the super block says that an error has made the disk Inconsistent. The peer
// begins no generation for that, and a Primary that crashes with a good disk would be the source of the next resync.
func (h *heldAcks) untilErrorOnDisk(b *backing) {
	if s := h.v.st; s.Role == wire.Primary && s.Disk == wire.Inconsistent {
		h.v.data.Hold(currency.ErrorNotOnDisk)
		b.meta.SyncSuper(func() { h.release(currency.ErrorNotOnDisk) })
	}
}

// untilPeerHasNewUUID holds acknowledgements after the disk of a Primary has failed, until the peer reports a new current
// UUID, which it has persisted by then. A peer that began its generation earlier reports nothing, so after a timeout it
// is enough that the peer answers a ping.
func (h *heldAcks) untilPeerHasNewUUID() {
	v := h.v
	shared := v.peer.uuids != nil && v.peer.uuids.Bitmap == 0
	usesPeer := v.st.Role == wire.Primary && v.st.PeerServes()
	if !shared || !usesPeer || v.data.Holds(currency.PeerHasOldUUID) {
		return
	}
	v.data.Hold(currency.PeerHasOldUUID)
	var limit *sched.Timer
	limit = v.r.sched.After(v.r.net.Timeout, func() {
		v.r.ping(func(bool) {
			if h.peerUUID == limit {
				h.peerHasNewUUID()
			}
		})
	})
	h.peerUUID = limit
}

// peerHasNewUUID ends that hold. It is also called when the peer or its disk is lost.
func (h *heldAcks) peerHasNewUUID() {
	if h.v.data.Holds(currency.PeerHasOldUUID) {
		h.peerUUID.Stop()
		h.peerUUID = nil
		h.release(currency.PeerHasOldUUID)
	}
}

// untilPeerIsOutdated holds acknowledgements while a connected peer gets no writes, but may regard its disk as UpToDate.
// Only resource-and-stonith promises that such a peer cannot be promoted.
func (h *heldAcks) untilPeerIsOutdated() {
	if v := h.v; v.dsk.opts.Fencing == ResourceAndStonith && !v.data.Holds(currency.PeerNotOutdated) {
		v.data.Hold(currency.PeerNotOutdated)
	}
}

// peerIsOutdated ends that hold: the peer knows that its disk is behind, or it is lost and must be fenced.
func (h *heldAcks) peerIsOutdated() {
	if h.v.data.Holds(currency.PeerNotOutdated) {
		h.release(currency.PeerNotOutdated)
	}
}
