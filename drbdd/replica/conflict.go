package replica

import (
	"slices"

	"example.org/classicha.git/drbdd/replica/internal/currency"
	"example.org/classicha.git/drbdd/replica/internal/rangelock"
	"example.org/classicha.git/drbdd/wire"
)

// Writes of two Primaries that cross on the wire and overlap (section 9.8). Both disks have to end with the same.
//
// The node that breaks ties refuses the peer's write; the other one holds the peer's back until it has heard
// what became of its own, and makes a refused one again behind it. Either looks for a conflict when it is the turn of
// the peer's write on the disk, so that nothing is written there between the look and the write.
//
// Each node would wait for the other if an own write kept its turn on the disk while it waits for the peer: for the
// acknowledgement, or for a place in the activity log, which a barrier frees. So with two Primaries it gets that place
// first, and gives the turn up when the own disk has it.

// conflicts are the writes that wait for each other.
type conflicts struct {
	held      []*peerWrite // until the peer has answered own ones
	postponed []*appReq    // refused, until the write is here that they had to give way to
}

// sequence is what is known of the numbers that writes and acknowledgements of the peer share (section 9.1).
type sequence struct {
	write  uint32 // of its last write
	before uint32 // of its last acknowledgement before that
	ack    uint32 // of the last one that has arrived
}

// wrote takes the number of a write, and returns that of the acknowledgement that the peer sent last before it.
func (s *sequence) wrote(seq uint32) uint32 {
	if seq != s.write+1 {
		s.before = seq - 1
	}
	s.write = seq
	return s.before
}

// arrived tells whether that acknowledgement is here.
func (s *sequence) arrived(seq uint32) bool { return int32(s.ack-seq) >= 0 }

// twoPrimaries tells that the peer may write while this node does. Before version 100 a write that is refused
// cannot be asked for again, and the disks would differ.
func (r *Resource) twoPrimaries() bool {
	return r.net != nil && r.net.TwoPrimaries && (!r.peer.up || r.peer.dialect.Version >= 100)
}

// bothPrimary tells that it does.
func (v *volume) bothPrimary() bool { return v.st.Role == wire.Primary && v.st.Peer == wire.Primary }

func (r *Resource) bothPrimary() bool { return slices.ContainsFunc(r.vols, (*volume).bothPrimary) }

// leaveDisk gives up the turn of an own write on the disk before it is answered.
func (q *appReq) leaveDisk() {
	v := q.v
	if s := q.diskSpan; s != nil && v.r.twoPrimaries() {
		q.diskSpan = nil
		v.r.sched.Soon(func() { v.diskOrder.Leave(s) })
	}
}

// rival is an own write that overlaps s and that the peer has not answered.
func (v *volume) rival(s *rangelock.Lock) *appReq {
	t := &v.r.tl
	for i, left := len(t.reqs)-1, t.unacked; i >= 0 && left > 0; i-- {
		if q := t.reqs[i]; q.counted {
			if q.v == v && rangelock.Write(q.Sector, q.Size).Conflicts(s) {
				return q
			}
			left--
		}
	}
	return nil
}

// contendIfAlive is contend, but first pings a Primary that does not get this node's writes. Those are acknowledged even
// if the peer is dead, and a write that it has left in the network must not replace them. Later writes of this node wait
// for their turn on the disk.
func (w *peerWrite) contendIfAlive() {
	if v := w.v; w.scope.active() && v.st.Role == wire.Primary && !v.replicates() {
		v.r.ping(func(bool) { v.r.sched.Soon(w.contend) })
		return
	}
	w.contend()
}

// contend is the turn of a write of the peer on a node that may write itself.
func (w *peerWrite) contend() {
	v, r := w.v, w.v.r
	q := v.rival(&w.span)
	switch {
	case !w.scope.active() && v.st.Role == wire.Primary:
		w.refuse(wire.CmdNegAck) // it might replace what the application here has been promised since
	case q == nil:
		w.write()
	case !r.peer.resolve || !v.peer.numbers.arrived(w.after): // the answer to q may be on its way on the other socket
		v.conflicts.held = append(v.conflicts.held, w)
	default:
		own := rangelock.Write(q.Sector, q.Size)
		cmd, first := wire.CmdRetryWrite, "remote"
		if own.Covers(&w.span) && q.local == currency.Written && (q.FUA || !w.disk.FUA) {
			cmd, first = wire.CmdSuperseded, "local"
		}
		if q.Sector != w.disk.Sector || q.Size != w.disk.Size {
			v.logf(Alert, "Concurrent writes detected: local=%ds +%d, remote=%ds +%d, assuming %s came first",
				q.Sector, q.Size, w.disk.Sector, w.disk.Size, first)
		}
		w.refuse(cmd)
	}
}

// refuse answers a write of the peer that is not made.
func (w *peerWrite) refuse(cmd wire.Command) {
	w.release()
	w.v.ackBlock(w.scope, cmd, w.block)
	w.end(false, w.over)
}

// contendAgain looks at what was held back, after an answer of the peer or its loss.
func (v *volume) contendAgain() {
	held := v.conflicts.held
	v.conflicts.held = nil
	for _, w := range held {
		w.contend()
	}
}

// refused is what P_SUPERSEDED and P_RETRY_WRITE make of the peer's part of a write. It is superseded only if
// what replaces it is still to be written here: a kernel says so of a write, too, that began after this disk had that.
func (q *appReq) refused(cmd wire.Command) currency.Part {
	own := rangelock.Write(q.Sector, q.Size)
	replaces := func(w *peerWrite) bool { return w.span.Covers(own) && (w.disk.FUA || !q.FUA) }
	if cmd == wire.CmdSuperseded && slices.ContainsFunc(q.v.conflicts.held, replaces) {
		return currency.Written
	}
	return currency.Refused
}

// postpone has a refused write made again behind that of the peer. If that is not here it may be on its way, or over.
func (q *appReq) postpone() {
	v := q.v
	if q.inTL {
		q.net = currency.Written // nothing is marked for its first life: it keeps its place in the activity log
		v.r.tl.ghost(q)
		q.net = currency.Refused
	}
	q.starting = true
	v.conflicts.postponed = append(v.conflicts.postponed, q)
	own := rangelock.Write(q.Sector, q.Size)
	if !v.r.peer.up || v.diskOrder.HasPeerWrite(own) {
		v.r.sched.Soon(func() { v.resumePostponed(own) })
		return
	}
	v.r.sched.After(v.r.net.PingTimeout, func() { v.resumePostponed(own) })
}

// resumePostponed begins those again that overlap s.
func (v *volume) resumePostponed(s *rangelock.Lock) {
	qs := v.conflicts.postponed
	v.conflicts.postponed = nil
	for _, q := range qs {
		if rangelock.Write(q.Sector, q.Size).Conflicts(s) {
			q.write()
		} else {
			v.conflicts.postponed = append(v.conflicts.postponed, q)
		}
	}
}
