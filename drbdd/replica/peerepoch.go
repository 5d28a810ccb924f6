package replica

import (
	"slices"

	"example.org/classicha.git/drbdd/wire"
)

// peerEpoch counts the writes between two barriers of the peer, over all volumes
// (section 9.4).
type peerEpoch struct {
	size   uint32 // writes received
	cached uint32 // of them without FUA
	active int    // of them not finished
	early  bool   // was flushed before its barrier
	closed bool
	number uint32
	end    func()     // unblocks the data socket
	disks  []*backing // that were written to

	writes []epochWrite // only for a peer that is not a drbdd: see reportLoss
}

// epochWrite is a write that was started on a disk.
type epochWrite struct {
	b      *backing
	sector uint64
	size   uint32
}

// gotBarrier closes the epoch. What follows on the socket waits until all of it
// is stable: the order of epochs is the order on the disk.
func (r *Resource) gotBarrier(b wire.Barrier) {
	ep := r.peer.epoch
	ep.closed, ep.number = true, b.Number
	if ep.cached > 0 {
		r.peer.usual = ep.cached
	}
	ep.end = r.block()
	r.peer.epoch = &peerEpoch{}
	r.epochEnds(ep, r.connectionScope())
}

// epochEnds makes an epoch stable once its writes are finished, and tells the
// peer.
func (r *Resource) epochEnds(ep *peerEpoch, connection scope) {
	if !ep.closed || ep.active > 0 || !connection.active() {
		return
	}
	left := 1
	flushed := func(bool) {
		if left--; left > 0 || !connection.active() {
			return
		}
		r.reportLoss(ep)
		r.peer.promises = append(r.peer.promises, wire.BarrierAck{Number: ep.number, SetSize: ep.size})
		ep.end()
	}
	for _, v := range r.vols {
		if v.unstableData() {
			left++
			v.dsk.meta.JoinFlush(flushed)
		}
	}
	flushed(true)
}

// reportLoss handles the disks that failed with writes of an epoch in their cache. The barrier is still acknowledged,
// because a lost connection would make the Primary fence this node. But the Primary must first mark these writes, and
// must not take the acknowledgement for a flush.
//
// drbdd does both when it reads that the disk has failed, so the acknowledgement waits until then. A kernel marks a
// write that it has completed only if it gets a P_NEG_ACK without a block ID.
func (r *Resource) reportLoss(ep *peerEpoch) {
	for _, b := range ep.disks {
		if b.gone() {
			r.peer.withheld++
			b.v.whenPeerHasRead(func() { r.peer.withheld-- })
		}
	}
	for _, w := range ep.writes {
		if w.b.gone() {
			w.b.v.ackBlock(r.connectionScope(), wire.CmdNegAck, wire.BlockAck{Sector: w.sector, Size: w.size})
		}
	}
}

// add records that a write of the epoch goes to a disk.
func (ep *peerEpoch) add(w *peerWrite) {
	if !slices.Contains(ep.disks, w.b) {
		ep.disks = append(ep.disks, w.b)
	}
	if !w.v.r.peer.dialect.Ordered {
		ep.writes = append(ep.writes, epochWrite{w.b, w.block.Sector, w.block.Size})
	}
}

// wholeEpoch tells whether a write that is about to begin is all of its epoch, as the barrier is here, too, and the
// disk has nothing else to flush: written through the cache it needs no flush behind it.
func (r *Resource) wholeEpoch(ep *peerEpoch, b *backing) bool {
	if ep.size != 1 || len(r.peer.queue) == 0 || !b.opts.Flushes || b.meta.HasCachedWrites() {
		return false
	}
	_, last := r.peer.queue[0].Body.(wire.Barrier)
	return last
}

// expectBarrier begins to make an epoch stable before its barrier is here, once it has as many
// writes as the last one: an application that waits for each of its writes, or for groups of them, then does
// not wait for the flush as well. Writes with FUA do not count, because they need no flush and end no epoch.
func (r *Resource) expectBarrier(ep *peerEpoch) {
	idle := ep == r.peer.epoch && ep.active == 0 && len(r.peer.queue) == 0
	usualSize := r.peer.usual > 0 && ep.cached >= r.peer.usual
	if ep.early || !idle || !usualSize {
		return
	}
	ep.early = true
	for _, v := range r.vols {
		if v.unstableData() {
			v.dsk.meta.FlushEarly()
		}
	}
}

// promise sends the answers to barriers that wait for company.
func (r *Resource) promise() {
	if r.peer.withheld > 0 {
		return
	}
	for _, a := range r.peer.promises {
		r.send(wire.MetaSocket, 0, wire.CmdBarrierAck, a)
	}
	r.peer.promises = r.peer.promises[:0]
}
