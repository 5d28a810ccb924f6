package replica

import (
	"slices"
	"time"

	"example.org/classicha.git/drbdd/wire"
)

// This file handles the hints of the cluster manager. A hint only shortens a wait. It never changes a disk state, and a
// peer that answers stays connected, so a wrong hint cannot let this node become Primary beside a live Primary.

type (
	// PeerFenced reports that a fence device, or the operator, has confirmed that the peer's machine is off.
	PeerFenced struct{}
	// RetryFencing reports that a fence-peer handler which has failed so far may succeed now.
	RetryFencing struct{}
)

func (PeerFenced) verb()   {}
func (RetryFencing) verb() {}

// A fenced peer is dropped when it has left a ping unanswered for this long, or for ping-timeout if that is shorter. The
// device may have switched off the wrong machine. A peer that may be Primary therefore gets DRBD's default ping-timeout,
// because the connection is then all that prevents a second Primary. That time has usually passed while the agent ran.
const (
	fencedSecondaryTimeout = 50 * time.Millisecond
	fencedPrimaryTimeout   = 500 * time.Millisecond
)

// probe pings the peer, unless a ping is under way.
func (r *Resource) probe() {
	if len(r.peer.pings) == 0 {
		r.ping(nil)
	}
}

// peerFenced drops the connection unless the peer proves the hint wrong.
func (r *Resource) peerFenced() {
	r.retryFencing()
	timeout := fencedSecondaryTimeout
	if slices.ContainsFunc(r.vols, func(v *volume) bool { return v.st.Peer != wire.Secondary }) {
		timeout = fencedPrimaryTimeout
	}
	ended := false // The ping was answered, or there is no connection any more.
	r.ping(func(bool) { ended = true })
	var check func()
	check = func() {
		if ended {
			return
		}
		silent := min(r.sched.Now().Sub(r.peer.pingAt), r.sched.Now().Sub(r.peer.received))
		if silent < timeout {
			r.sched.After(timeout-silent, check)
			return
		}
		r.lose(wire.NetworkFailure, "the peer was fenced and does not answer a ping")
	}
	check()
}

// retryFencing skips the pause before the next call of a fence-peer handler that has failed, or is about to fail.
func (r *Resource) retryFencing() {
	r.fenceHinted = r.fencing
	if r.fenceAgain != nil {
		r.fenceAgain.Stop()
		r.fenceAgain = nil
		r.refence()
	}
}
