package replica

import (
	"slices"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/wire"
)

// pong is the answer to a ping of the peer, until it is sent.
type pong struct {
	waits int // for so many things
}

// sendPongs sends the answers that are ready, in the order of the pings: nothing else tells the peer which is which.
func (r *Resource) sendPongs() {
	for p := &r.peer; len(p.pongs) > 0 && p.pongs[0].waits == 0; {
		p.pongs = p.pongs[1:]
		r.send(wire.MetaSocket, 0, wire.CmdPingAck, nil)
	}
}

// answerPing answers a ping. The last one of a resync means that the target is
// about to be good and forgets what was marked: before that this node must not
// have it on record as outdated any more, and what it sent has to be stable
// here too (a Secondary may have it from a Primary that died before a barrier).
func (r *Resource) answerPing() {
	n, p := r.peer.number, &pong{waits: 1}
	r.peer.pongs = append(r.peer.pongs, p)
	answer := func() {
		if p.waits--; r.alive(n) {
			r.sendPongs()
		}
	}
	after := func(b *backing) func() {
		p.waits++
		r.peer.asked = append(r.peer.asked, b)
		return func() {
			if i := slices.Index(r.peer.asked, b); i >= 0 && r.alive(n) {
				r.peer.asked = slices.Delete(r.peer.asked, i, i+1)
			}
			answer()
		}
	}
	for _, v := range r.vols {
		b := v.dsk
		if b.gone() && v.st.PDisk == wire.Inconsistent {
			v.unrecorded.peerSynced = true
		}
		if b != nil && b.freesPeer {
			p.waits++
			v.whenClosed = append(v.whenClosed, answer)
		}
		if !v.targetMayHaveAll() {
			continue
		}
		v.generation.peerSynced, v.rs.mayBeOver = true, true
		if b.unstable() {
			stable := after(b)
			b.flush(func(ok bool) {
				if ok {
					stable()
				}
			})
		}
		if (b.recorded | b.super.Flags).Has(metadata.PeerOutdated) { // or it is being written
			b.super.Flags &^= metadata.PeerOutdated
			b.syncSuper(after(b))
		}
	}
	answer()
}

// noAnswer is called for a disk that takes no I/O any more. A ping that waits for it cannot be answered, and without an
// answer the peer would take that to its next ping for this one: the nodes begin anew.
func (r *Resource) noAnswer(b *backing) {
	if n := r.peer.number; slices.Contains(r.peer.asked, b) {
		r.soon(func() {
			if r.alive(n) {
				r.lose(wire.NetworkFailure, "the disk has failed that the answer to a ping waits for")
			}
		})
	}
}
