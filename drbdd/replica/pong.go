package replica

import (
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
//
// If the source has lost its disk, it can do neither. The answer then waits until the target has read the state that
// reports the loss, which aborts the resync there.
func (r *Resource) answerPing() {
	connection, p := r.connectionScope(), &pong{waits: 1}
	r.peer.pongs = append(r.peer.pongs, p)
	answer := connection.do(func() {
		p.waits--
		r.sendPongs()
	})
	after := func(b *backing) func() {
		p.waits++
		return connection.do(b.scope().doOr(answer, func() { b.v.whenPeerHasRead(answer) }))
	}
	for _, v := range r.vols {
		if v.st.Disk <= wire.Negotiating && v.st.PDisk == wire.Inconsistent {
			p.waits++
			v.whenPeerHasRead(answer)
		}
		if !v.source.targetMayHaveAll() {
			continue
		}
		b := v.dsk
		v.data.LastPingAnswered()
		if b.meta.NeedsFlush() {
			flushed := after(b)
			b.meta.Flush(func(bool) { flushed() })
		}
		if (b.meta.WrittenFlags() | b.meta.Flags()).Has(metadata.PeerOutdated) { // or it is being written
			b.deriveFlags()
			b.meta.SyncSuper(after(b))
		}
	}
	answer()
}
