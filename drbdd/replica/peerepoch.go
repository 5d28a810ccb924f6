package replica

import "example.org/classicha.git/drbdd/wire"

// peerEpoch counts the writes between two barriers of the peer, over all volumes
// (section 9.4).
type peerEpoch struct {
	size   uint32 // writes received
	active int    // of them not finished
	early  bool   // was flushed before its barrier
	closed bool
	number uint32
	end    func()     // unblocks the data socket
	disks  []*backing // that were written to

	writes   []*peerWrite // with two Primaries
	unlisted bool         // some came before two were allowed
}

// gotBarrier closes the epoch. What follows on the socket waits until all of it
// is stable: the order of epochs is the order on the disk.
func (r *Resource) gotBarrier(b wire.Barrier) {
	ep := r.peer.epoch
	ep.closed, ep.number = true, b.Number
	r.peer.usual = ep.size
	ep.end = r.block()
	r.peer.epoch = &peerEpoch{}
	r.epochEnds(ep, r.peer.number)
}

// epochEnds makes an epoch stable once its writes are finished, and tells the
// peer.
func (r *Resource) epochEnds(ep *peerEpoch, session uint64) {
	if !ep.closed || ep.active > 0 || !r.alive(session) {
		return
	}
	left, good := 1, true
	flushed := func(ok bool) {
		good = good && ok
		if left--; left > 0 || !r.alive(session) {
			return
		}
		if !good && !ep.takeBack() {
			// The peer has to remember what it sent: it may be lost here.
			r.lose(wire.NetworkFailure, "writes of the peer cannot be made stable")
			return
		}
		r.peer.promises = append(r.peer.promises, wire.BarrierAck{Number: ep.number, SetSize: ep.size})
		ep.end()
	}
	for _, b := range ep.disks {
		good = good && !b.gone() // what it did not make stable is lost
	}
	for _, v := range r.vols {
		if v.unstableData() {
			left++
			v.dsk.makeStable(flushed)
		}
	}
	flushed(true)
}

// takeBack tells another Primary of each write that went with a disk, so that it marks them and the connection can
// stay: the application here has only the peer's disk now. A refusal without the number of a write does that.
func (ep *peerEpoch) takeBack() bool {
	if ep.unlisted || len(ep.writes) == 0 {
		return false
	}
	for _, w := range ep.writes {
		if !w.b.gone() && w.v.st.Disk != wire.UpToDate || w.v.st.Role != wire.Primary || !w.v.st.PeerServes() {
			return false
		}
	}
	for _, w := range ep.writes {
		if w.b.gone() {
			w.v.ackBlock(w.session, wire.CmdNegAck, wire.BlockAck{Sector: w.block.Sector, Size: w.block.Size})
		}
	}
	return true
}

// wholeEpoch tells whether a write that is about to begin is all of its epoch, as the barrier is here, too, and the
// disk has nothing else to flush: written through the cache it needs no flush behind it.
func (r *Resource) wholeEpoch(ep *peerEpoch, b *backing) bool {
	if ep.size != 1 || len(r.peer.queue) == 0 || !b.opts.Flushes || b.dirtyWrites != b.stableWrites {
		return false
	}
	_, last := r.peer.queue[0].Body.(wire.Barrier)
	return last
}

// expectBarrier begins to make an epoch stable before its barrier is here, once it has as many
// writes as the last one: an application that waits for each of its writes, or for groups of them, then does
// not wait for the flush as well.
func (r *Resource) expectBarrier(ep *peerEpoch) {
	if ep != r.peer.epoch || ep.early || ep.active > 0 || r.peer.usual == 0 || ep.size < r.peer.usual || len(r.peer.queue) > 0 {
		return
	}
	ep.early = true
	for _, v := range r.vols {
		if v.unstableData() {
			v.dsk.flushEarly()
		}
	}
}

// promise sends the answers to barriers that wait for company.
func (r *Resource) promise() {
	for _, a := range r.peer.promises {
		r.send(wire.MetaSocket, 0, wire.CmdBarrierAck, a)
	}
	r.peer.promises = r.peer.promises[:0]
}
