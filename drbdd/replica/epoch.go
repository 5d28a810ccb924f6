package replica

import (
	"time"

	"example.org/classicha.git/drbdd/replica/internal/currency"
	"example.org/classicha.git/drbdd/wire"
)

// When an epoch ends, and when the peer hears of it.
//
// The peer makes an epoch stable before it begins the next: what is on its disk after a power cut is all of
// some epochs, and any part of one more. DRBD ends one with each write that is answered, so the disk of the peer has
// never a later write without an earlier one, and is flushed between them. No disk with a cache promises that,
// and whoever needs an order flushes, or writes through the cache (FUA). So an epoch ends with those. Besides,
// it ends after epochTime or epochRoom, for as long as the peer has not flushed it its writes stay on record:
// they hold extents of the activity log, and are marked when the peer is lost.
//
// It stays as strict as that of DRBD while the own disk is not good: the application lives on when the peer, with the
// only good disk, loses what is in its cache. And with protocols A and B beside a kernel, which gives all writes of an epoch to
// its disk at once: of two to one block, the earlier could be the one that stays.
const (
	epochTime = 100 * time.Millisecond
	epochRoom = 32 << 11 // sectors
)

// A barrier that nobody waits for goes with the next write: alone it would wake the peer, and
// its answer us, once more for each write of an application that writes one block after the
// other. At most it waits for barrierWait. A peer that flushes its disk only when the barrier comes makes
// that write wait, so it is for peers that answer the barrier together with the
// write; others get it at once after lazyTries in a session.
const (
	barrierWait = 5 * time.Millisecond
	lazyTries   = 16
)

// begin begins an epoch with its first write.
func (t *transferLog) begin(r *Resource) {
	t.room, t.most = epochRoom, r.net.MaxEpochSize
	if r.net.OnCongestion != Block { // what is not flushed counts as under way
		t.most = min(t.most, max(r.net.CongExtents/4, 1))
		if r.net.CongFill > 0 {
			t.room = min(t.room, max(r.net.CongFill/4, 1))
		}
	}
	if !r.strict {
		t.limit.Stop()
		t.limit = r.sched.After(epochTime, t.next)
	}
}

// endsEpoch tells whether the epoch of a write ends when it is answered: later ones must not be stable on
// the peer before it is.
func (q *appReq) endsEpoch() bool {
	v := q.v
	if v.r.strict || v.st.Disk != wire.UpToDate {
		return true
	}
	if q.net == currency.Received && !v.r.peer.dialect.Ordered {
		return true
	}
	return q.FUA && (q.net != currency.Written || !q.peerHonoursFUA()) // else the peer wrote it through its cache
}

// closeIdleEpoch asks for the promise of a closed epoch when nothing else is
// sent that would.
func (r *Resource) closeIdleEpoch() {
	t := &r.tl
	if !r.peer.up || t.sentWrites == 0 {
		return
	}
	wanted := r.extentsWanted()
	if wanted {
		t.close()
	}
	if t.unacked != 0 || t.sentEpoch == t.cur {
		return
	}
	if t.urgent || t.patience == 0 || wanted {
		t.barrier(r, false)
		return
	}
	if !t.wake.Pending() {
		t.wake = r.sched.After(barrierWait, func() { t.barrier(r, false) }) // reset stops it when the connection ends
	}
}

// extentsWanted tells whether a write waits for an extent of the activity log that the promise of the
// peer may free.
func (r *Resource) extentsWanted() bool {
	for _, v := range r.vols {
		if b := v.dsk; b != nil && b.meta.Log().Starving() {
			return true
		}
	}
	return false
}
