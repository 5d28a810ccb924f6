package replica

import (
	"example.org/classicha.git/drbdd/replica/internal/sched"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// clusterChange is a change that waits for the peer's consent (section 10.3).
// There is one at a time.
type clusterChange struct {
	v      *volume // nil: of the whole connection
	done   func(wire.Result)
	over   *sched.Timer
	behind int // replies to whenPeerHasRead that will arrive before the reply to this request
}

// request asks for a change of a volume, of the peer too if that is needed, and
// tells the outcome.
func (v *volume) request(c state.Change, done func(wire.Result)) {
	r := v.r
	os := v.state()
	ns, rc, lines := state.Decide(os, c, r.env(v), false)
	if !rc.Ok() || ns == os {
		if !rc.Ok() {
			v.warn(lines)
		}
		done(rc)
		return
	}
	if !state.NeedsPeer(os, ns) {
		done(v.apply(c, false))
		return
	}
	if r.cw != nil { // decided anew when its turn comes
		r.cwQueue = append(r.cwQueue, func() { v.request(c, done) })
		return
	}
	b := v.dsk
	r.cluster(v, c, func(rc wire.Result) {
		if rc.Ok() && v.overtaken(c, b) {
			v.logf(Error, "A disk was attached while the state change request to the peer was pending")
			rc = wire.InTransientState
		}
		if rc.Ok() && state.WouldUpgrade(v.state(), c, r.env(v)) { // The peer has taken the disk for good too.
			r.lose(wire.NetworkFailure, "a disk has had an error while the state change request was pending; reconnecting")
			rc = wire.NoUpToDateDisk
		}
		if rc.Ok() {
			if rc = v.agreed(c); !rc.Ok() && promotes(c) {
				v.sendState() // the peer takes this node for Primary
			}
		}
		done(rc)
	})
}

// overtaken tells that a verify or full sync was asked for with other disks: b is not the own one any more, or the peer's has come
// back and is being synced. The loss of the disk has ended it on the peer. Here it would make the new one good unseen.
func (v *volume) overtaken(c state.Change, b *backing) bool {
	if c.Mask&wire.ConnMask == 0 {
		return false
	}
	return v.dsk != b && v.dsk != nil || c.Val.Conn() == wire.VerifyS && v.st.Conn > wire.Connected
}

// agreed makes a change that the peer has consented to. The disks may have been lost meanwhile: a Primary without
// any would go on with the next one that is attached, and that may be older than what this node had. Nor does it let go
// of a disk that has become the only good one. And the peer may have been given leave to be Primary: a state that this node
// sent behind its request made the peer forget that it had consented.
func (v *volume) agreed(c state.Change) wire.Result {
	ns, rc, _ := state.Decide(v.state(), c, v.r.env(v), true)
	switch {
	case !rc.Ok():
	case promotes(c) && ns.Peer == wire.Primary && !v.r.twoPrimaries():
		v.logf(Error, "The peer became Primary while the state change request was pending")
		return wire.TwoPrimaries
	case promotes(c) && v.st.Disk < ns.Disk && v.st.PeerServes():
		v.logf(Error, "The peer's disk was forced UpToDate while the state change request was pending")
		return wire.InTransientState
	case !ns.NoData():
	case promotes(c):
		v.logf(Error, "Access to UpToDate data was lost while the state change request was pending")
		return wire.NoUpToDateDisk
	case v.st.Disk == wire.UpToDate && ns.Disk == wire.Failed:
		v.logf(Error, "Not detaching: the peer lost its UpToDate data while the state change request was pending")
		return wire.NoUpToDateDisk
	}
	if rc = v.apply(c, true); rc == wire.NothingToDo {
		rc = wire.Success
	}
	return rc
}

// promotes tells whether c makes the node Primary.
func promotes(c state.Change) bool {
	return c.Mask&wire.RoleMask == wire.RoleMask && c.Val.Role() == wire.Primary
}

// cluster sends a request to the peer once no other is under way.
func (r *Resource) cluster(v *volume, c state.Change, done func(wire.Result)) {
	if r.cw != nil {
		r.cwQueue = append(r.cwQueue, func() { r.cluster(v, c, done) })
		return
	}
	if !r.peer.up {
		done(wire.CWFailedByPeer)
		return
	}
	r.cw = &clusterChange{v: v, done: done, behind: len(r.peer.roundTrips)}
	r.cw.over = r.sched.After(r.net.Timeout+r.net.PingTimeout, func() {
		r.lose(wire.NetworkFailure, "the peer did not answer a state change request")
	})
	req := wire.StateReq{Mask: c.Mask, Val: c.Val}
	if r.peer.dialect.Nine {
		req = req.ToNine()
	}
	switch {
	case v != nil:
		v.send(wire.CmdStateChgReq, req)
	case r.peer.dialect.Version >= 100:
		r.send(wire.DataSocket, 0, wire.CmdConnStChgReq, req)
	default:
		r.send(wire.DataSocket, 0, wire.CmdStateChgReq, req)
	}
}

// nextClusterChange begins the next that waits.
func (r *Resource) nextClusterChange() {
	if r.cw == nil && len(r.cwQueue) > 0 {
		f := r.cwQueue[0]
		r.cwQueue = r.cwQueue[1:]
		r.sched.Soon(func() {
			f()
			r.nextClusterChange() // it may be over without a word to the peer
		})
	}
}

// gotStateReply is the peer's answer; v is nil for the whole connection.
func (r *Resource) gotStateReply(v *volume, rc wire.Result) {
	c := r.cw
	if c == nil || c.v != nil && c.v != v {
		return
	}
	r.cw = nil
	c.over.Stop()
	if !rc.Ok() {
		r.logf(Error, "Requested state change failed by peer: %s (%d)", rc.Text(), rc)
		rc = wire.CWFailedByPeer
	}
	c.done(rc)
	for _, o := range r.vols {
		if o.due.uuid != 0 && o.st.Conn != wire.StartingSyncT { // this node has not asked for it
			o.due.uuid = 0
			o.ignoreSync()
		}
	}
	r.nextClusterChange()
}

// gotStateReq is a change that the peer wants; v is nil for the whole connection.
func (r *Resource) gotStateReq(v *volume, q wire.StateReq) {
	if r.peer.dialect.Nine {
		q = q.FromNine()
	}
	c := state.Convert(state.Change{Mask: q.Mask, Val: q.Val})
	leaves := c.Mask&wire.ConnMask == wire.ConnMask && c.Val.Conn() == wire.TearDown
	reply := func(rc wire.Result) {
		cmd, vol := wire.CmdStateChgReply, 0
		if v == nil {
			cmd = wire.CmdConnStChgReply
		} else {
			vol = v.nr
		}
		r.send(wire.MetaSocket, vol, cmd, wire.StateReply{Result: rc})
	}
	if q.Mask == 0 { // see whenPeerHasRead
		reply(wire.NothingToDo)
		return
	}
	if r.peer.resolve && r.cw != nil {
		reply(wire.ConcurrentStateChange)
		return
	}
	if !leaves {
		vols := r.vols
		if v != nil {
			vols = []*volume{v}
		}
		reply(r.applyForPeer(vols, c))
		return
	}
	for _, o := range r.vols {
		e := r.env(o)
		e.IgnoreOutdate = true
		if _, rc, lines := state.Decide(o.state(), c, e, false); !rc.Ok() {
			o.warn(lines)
			reply(rc)
			return
		}
	}
	reply(wire.Success)
	r.wideChange(c, true)
	// The peer closes the connection; it has some time for that.
	r.peer.leaving = r.sched.After(2*r.net.PingTimeout, r.connectionScope().do(func() { r.lose(wire.NetworkFailure, "") }))
}

// applyForPeer changes volumes as the peer wants, all or none. A DRBD 9 asks for its promotion and
// demotion in this way once for all volumes.
func (r *Resource) applyForPeer(vols []*volume, c state.Change) wire.Result {
	for _, v := range vols {
		if rc := v.objection(c); !rc.Ok() {
			return rc
		}
	}
	if len(vols) > 1 {
		for _, v := range vols {
			if rc := v.refusal(c); !rc.Ok() {
				return rc
			}
		}
	}
	if len(vols) == 1 && c.Mask == wire.PdskMask && c.Val.Pdsk() == wire.Failed {
		// It says so itself when it lets its disk go. Until then it may change its mind: the answer gets
		// lost, and it goes on alone with that disk.
		return vols[0].would(c)
	}
	result := wire.Success
	for _, v := range vols {
		if rc := v.apply(c, false); !rc.Ok() || len(vols) == 1 {
			result = rc
		}
	}
	return result
}

// objection is what speaks against a promotion that the peer wants, beyond the rules for states.
func (v *volume) objection(c state.Change) wire.Result {
	switch {
	case c.Mask&wire.PeerMask != wire.PeerMask || c.Val.Peer() != wire.Primary:
	case v.data.Waiting() && !v.r.twoPrimaries():
		// What its predecessor served is still open here and goes on soon: with a file system that
		// knows nothing of what another Primary would write.
		v.logf(Warn, "Refusing to let the peer become Primary: applications on this node have been waiting for the device since the previous drbdd exited")
		return wire.TwoPrimaries
	case c.Mask&wire.PdskMask != 0 && c.Val.Pdsk() == wire.UpToDate && v.st.PDisk == wire.Inconsistent && v.st.Disk == wire.UpToDate:
		// Both were forced at once: they would pass for equal.
		v.logf(Warn, "Refusing to let the peer force its disk UpToDate: this node's disk is already UpToDate")
		return wire.InTransientState
	case v.st.Conn == wire.WFBitMapS && v.peer.disk == wire.UpToDate:
		v.logf(Warn, "Refusing to let the peer become Primary: the peer has not yet learned that its disk is out of sync")
		return wire.InTransientState
	}
	return wire.Success
}

// wideChange applies a change to the connection and all volumes as a fact.
// Changes of disks are left out where they are impossible.
func (r *Resource) wideChange(c state.Change, ignore bool) {
	var pairs []state.Pair
	if c.Mask&wire.ConnMask != 0 {
		if len(r.vols) == 0 {
			r.logf(Info, "conn( %s -> %s ) ", r.cs, c.Val.Conn())
		}
		r.cs = c.Val.Conn()
	}
	for _, v := range r.vols {
		os := v.state()
		e := r.env(v)
		e.IgnoreOutdate = ignore
		ns, rc, lines := state.Decide(os, c, e, true)
		v.warn(lines)
		if rc.Ok() && ns != os {
			v.quiet = true
			v.set(os, ns)
			v.quiet = false
		}
		pairs = append(pairs, state.Pair{Old: os, New: v.state()})
	}
	res, each := state.DiffWide(pairs)
	for i, l := range each {
		if l != "" {
			r.vols[i].logf(Info, "%s", l)
		}
	}
	if res != "" {
		r.logf(Info, "%s", res)
	}
	r.changed()
}

// leave asks the peer for a graceful end of the connection; c has conn :=
// Disconnecting.
func (r *Resource) leave(c state.Change, done func(wire.Result)) {
	for _, v := range r.vols {
		if rc := v.would(c); !rc.Ok() {
			done(rc)
			return
		}
	}
	if r.cs != wire.WFReportParams {
		done(wire.Success)
		return
	}
	r.cluster(nil, c, done)
}
