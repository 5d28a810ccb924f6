package replica

import "example.org/classicha.git/drbdd/wire"

// gate keeps answers back that rely on something that is not on record yet: a generation of the data that begins on
// this disk or on the peer's, or that one of both disks is old. A node that started alone before it is would
// go on without what was promised.
type gate struct {
	closed      int       // reasons to wait, until as many calls of openGate
	requests    []*appReq // of the application, to go on then
	peerWrites  []func()  // ends of writes of the peer, too
	peerRecords *timer    // a reason, see untilPeerRecords
	peerUnaware bool      // a reason, see untilPeerKnows
}

// keeps tells whether q has to wait.
func (g *gate) keeps(q *appReq) bool {
	if g.closed > 0 {
		g.requests = append(g.requests, q)
	}
	return g.closed > 0
}

// openGate ends one reason to wait.
func (v *volume) openGate() {
	if v.gate.closed--; v.gate.closed > 0 {
		return
	}
	ends, qs := v.gate.peerWrites, v.gate.requests
	v.gate.peerWrites, v.gate.requests = nil, nil
	for _, f := range ends {
		f()
	}
	for _, q := range qs {
		if q.Op == Flush {
			q.start()
		} else {
			q.advance()
		}
	}
}

// untilPeerRecords holds back what only the peer has, since the own disk failed, until the peer
// says that it has begun a new generation: that is on record there when it says so. One that
// has begun one before does not say so: after a timeout it is enough that it still answers.
func (v *volume) untilPeerRecords() {
	u := v.peer.uuids
	if v.gate.peerRecords != nil || v.st.Role != wire.Primary || !v.st.PeerServes() || u == nil || u.Bitmap != 0 {
		return
	}
	v.gate.closed++
	var wait *timer
	wait = v.r.after(v.r.net.Timeout, func() {
		v.r.ping(func(bool) {
			if v.gate.peerRecords == wait {
				v.peerRecorded()
			}
		})
	})
	v.gate.peerRecords = wait
}

// peerRecorded ends that, whether the peer has said so or is not waited for any more.
func (v *volume) peerRecorded() {
	if v.gate.peerRecords != nil {
		v.gate.peerRecords.stop()
		v.gate.peerRecords = nil
		v.openGate()
	}
}

// untilErrorsRecorded holds back what only the peer has, since the own disk became Inconsistent by an error, until that disk
// says so. The peer begins no generation for it, and a Primary that crashed with a good disk is the source of the next resync.
func (v *volume) untilErrorsRecorded(b *backing) {
	if v.st.Role == wire.Primary && v.st.Disk == wire.Inconsistent {
		v.gate.closed++
		b.syncSuper(v.openGate)
	}
}

// untilPeerKnows holds back what only this disk has, where the peer would be fenced for it: the peer may think that
// its own disk is good.
func (v *volume) untilPeerKnows() {
	if v.dsk.opts.Fencing == ResourceAndStonith && !v.gate.peerUnaware {
		v.gate.peerUnaware = true
		v.gate.closed++
	}
}

// peerKnows ends that: the peer knows that its disk is old, or is lost and has to be fenced.
func (v *volume) peerKnows() {
	if v.gate.peerUnaware {
		v.gate.peerUnaware = false
		v.openGate()
	}
}
