package replica

import "example.org/classicha.git/drbdd/wire"

// whenPeerHasRead calls f once the peer has processed everything that was sent on the data socket so far. It does not
// call f if the connection ends first.
//
// It sends a state change request that changes nothing. Every peer answers that in the thread that reads the data
// socket, in any disk state and without disk I/O. A ping would not do, because another thread answers it.
func (v *volume) whenPeerHasRead(f func()) {
	p := &v.r.peer
	if !p.up {
		return
	}
	p.roundTrips = append(p.roundTrips, f)
	v.send(wire.CmdStateChgReq, wire.StateReq{})
}

// endsRoundTrip reports whether a P_STATE_CHG_REPLY belongs to whenPeerHasRead, and handles it if so. Replies carry
// no identifier, but they arrive in the order of the requests.
func (r *Resource) endsRoundTrip() bool {
	p := &r.peer
	if len(p.roundTrips) == 0 {
		return false
	}
	if c := r.cw; c != nil {
		if c.behind == 0 {
			return false
		}
		c.behind--
	}
	f := p.roundTrips[0]
	p.roundTrips = p.roundTrips[1:]
	f()
	return true
}
