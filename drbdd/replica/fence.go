package replica

import (
	"slices"
	"time"

	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// fencePolicy is the strictest policy of the disks.
func (r *Resource) fencePolicy() (f Fencing) {
	for _, v := range r.vols {
		if v.dsk != nil {
			f = max(f, v.dsk.opts.Fencing)
		}
	}
	return f
}

// stonithWithA tells that a policy does not go with the protocol: the peer would be reset for writes that nobody
// waits for.
func (r *Resource) stonithWithA(f Fencing) bool {
	return f == ResourceAndStonith && r.net != nil && r.net.Protocol == 'A'
}

// fence has the handler fence-peer make sure that the peer does not go on by
// itself (section 15), and tells whether it is fenced.
// Once cancelled, which may be nil, reports true, done is not called any more.
func (r *Resource) fence(cancelled func() bool, done func(ok bool)) {
	if done == nil {
		done = func(bool) {}
	}
	if r.peer.up {
		done(false)
		return
	}
	policy := r.fencePolicy()
	if policy == DontCare {
		done(true)
		return
	}
	w := fenceWait{session: r.sessions, cancelled: cancelled, done: done}
	if r.fencing {
		r.fenceWaits = append(r.fenceWaits, w)
		return
	}
	r.fencing, r.fenceWaits = true, []fenceWait{w}
	sessions, again := r.sessions, r.fenceFailed
	f := func(code int) {
		was := r.fenced(policy, code, sessions)
		r.fencing = false
		waits := r.fenceWaits
		r.fenceWaits = nil
		for _, w := range waits {
			if w.cancelled != nil && w.cancelled() {
				continue
			}
			if was == fenceIgnored && w.session == r.sessions {
				r.fence(w.cancelled, w.done) // the handler ran already when this was wanted
				continue
			}
			w.done(was == fenceOK)
		}
		r.fenceEnded(was)
	}
	id := r.id()
	r.helpers[id] = f
	r.do(RunHandler{ID: id, Name: "fence-peer", Vol: -1, Again: again})
}

// fenceOrMeet is fence for a promotion. If the volume connects before the handler ends, it calls met instead of done:
// the peer then decides on the promotion itself, and the handler's result will be ignored.
func (v *volume) fenceOrMeet(met func(), done func(ok bool)) {
	r, connected := v.r, false
	if r.cs == wire.TearDown { // The handler can run only when the peer that is leaving has closed the connection.
		again := func() { v.fenceOrMeet(met, done) }
		r.retry(patience, func() bool {
			if r.cs == wire.TearDown {
				return false
			}
			again()
			return true
		}, again)
		return
	}
	over := r.sched.After(time.Hour, func() {}) // A waiter needs a timer. The shell ends a handler much earlier.
	r.fence(func() bool { return connected }, func(ok bool) {
		over.Stop()
		done(ok)
	})
	if !over.Pending() {
		return
	}
	r.waiting = append(r.waiting, waiter{over: over, try: func() bool {
		if v.st.Conn < wire.Connected {
			return false
		}
		connected = true
		met()
		return true
	}})
}

// fenceWait is somebody who waits for the handler.
type fenceWait struct {
	session   uint64 // the last one before
	cancelled func() bool
	done      func(ok bool)
}

// fenceEnd is what became of a run of the handler.
type fenceEnd int

const (
	fenceOK      fenceEnd = iota // the peer does not go on
	fenceNot                     // it may
	fenceFailed                  // the handler could not tell
	fenceIgnored                 // nodes have talked since it was called
)

// fenced carries out what the handler found.
func (r *Resource) fenced(policy Fencing, code int, sessions uint64) fenceEnd {
	best := wire.Diskless // the best disk of ours
	for _, v := range r.vols {
		best = max(best, v.st.Disk)
	}
	if slices.ContainsFunc(r.vols, func(v *volume) bool { return v.st.Disk == wire.Consistent && v.st.Role != wire.Primary }) && !r.fenceDue {
		best = wire.Consistent // a good disk of another volume says nothing of this one
	}
	var c state.Change
	text := ""
	switch code {
	case 3:
		text, c = "peer is inconsistent or worse", state.SetPDisk(wire.Inconsistent)
	case 4:
		text, c = "peer was fenced", state.SetPDisk(wire.Outdated)
	case 5:
		if best == wire.UpToDate {
			text, c = "peer is unreachable, assumed to be dead", state.SetPDisk(wire.Outdated)
		} else {
			text = "peer unreachable, doing nothing since disk != UpToDate"
		}
	case 6:
		text, c = "peer is active", state.SetDisk(wire.Outdated)
	case 7:
		if policy != ResourceAndStonith {
			r.logf(Error, "fence-peer() = 7 && fencing != Stonith !!!")
		}
		text, c = "peer was stonithed", state.SetPDisk(wire.Outdated)
		if best == wire.Consistent {
			// This node met nobody since it has its disk: the peer may have written after
			// it. That it is off now makes none of that undone.
			r.logf(Error, "the peer is off but may have newer data, so this node is not promoted; start the peer, or accept the loss of its newer writes with drbdadm primary --force")
			c = state.Change{}
		}
	default:
		if !r.fenceFailed || code != r.fenceCode {
			r.logf(Error, "fence-peer helper broken, returned %d", code)
		}
		r.fenceCode = code
		return fenceFailed
	}
	r.logf(Info, "fence-peer helper returned %d (%s)", code, text)
	if r.peer.up || r.sessions != sessions {
		r.logf(Info, "Ignoring fence-peer exit code")
		return fenceIgnored
	}
	if code == 3 && best == wire.Consistent {
		r.logf(Warn, "the peer has no usable disk, so this node's data can be promoted; if the peer has written alone, those writes are missing here")
	}
	if code == 6 {
		c = r.peerActive(c)
	}
	if c.Mask != 0 {
		r.wideChange(c, false)
	}
	for _, v := range r.vols {
		if v.st.PDisk > wire.Outdated {
			return fenceNot
		}
	}
	if len(r.vols) == 0 {
		return fenceNot
	}
	return fenceOK
}

// peerActive is what c becomes of it that the peer is active: nobody outdates the disk
// under a Primary, or one that has more than the peer's.
func (r *Resource) peerActive(c state.Change) state.Change {
	for _, v := range r.vols {
		if why := v.data.NewerThanPeer(v.situation()); why != "" && v.st.Disk == wire.Consistent { // the peer may be a Primary that has lost its disk
			v.logf(Warn, "Peer is primary, but not outdating the only up-to-date data: %s", why)
			return state.Change{}
		}
		if !v.would(c).Ok() {
			what := "this node continues as well"
			if r.suspFen {
				what = "I/O stays frozen"
			}
			r.logf(Warn, "The peer is also Primary, or has data that this node lacks: %s", what)
			return state.Change{}
		}
	}
	r.logf(Warn, "Peer is primary, outdating myself.")
	return c
}
