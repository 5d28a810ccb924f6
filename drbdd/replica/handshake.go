package replica

import (
	"example.org/classicha.git/drbdd/replica/gi"
	"example.org/classicha.git/drbdd/replica/internal/currency"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// gotProtocol compares what the peer was configured with (section 6).
func (r *Resource) gotProtocol(p wire.Protocol) {
	o := r.net
	bad := ""
	switch {
	case p.Protocol != uint32(o.Protocol-'A')+1:
		bad = "protocol"
	case p.AfterSB0P.Converted() != o.AfterSB0P:
		bad = "after-sb-0pri"
	case p.AfterSB1P.Converted() != o.AfterSB1P:
		bad = "after-sb-1pri"
	case p.AfterSB2P.Converted() != o.AfterSB2P:
		bad = "after-sb-2pri"
	case p.Flags&wire.DiscardMyData != 0 && o.DiscardMyData:
		bad = "discard-my-data"
	case (p.TwoPrimaries != 0) != o.TwoPrimaries:
		bad = "allow-two-primaries"
	case !p.NoIntegrity && p.Integrity != o.IntegrityAlg:
		bad = "data-integrity-alg"
	}
	if bad != "" {
		r.logf(Error, "incompatible %s settings", bad)
		r.disconnected()
		return
	}
	r.peer.protocol = true
	r.peer.tentative = p.Flags&wire.DryRun != 0
	r.peer.integrity[1] = p.Integrity
	if r.peer.dialect.Version >= 87 && p.Integrity != "" {
		r.do(Integrity{Send: r.peer.integrity[0], Recv: p.Integrity})
		r.logf(Info, "peer data-integrity-alg: %s", p.Integrity)
	}
}

// adoptProtocol takes options over that the peer changed on a running
// connection.
func (r *Resource) adoptProtocol(p wire.Protocol) {
	usable := p.Protocol >= 1 && p.Protocol <= 3 && !r.bothPrimary()
	if p.TwoPrimaries != 0 {
		usable = p.Protocol == 3
	}
	if !usable {
		r.protocolError("unusable P_PROTOCOL_UPDATE: protocol %d, allow-two-primaries %d", p.Protocol, p.TwoPrimaries)
		return
	}
	n := *r.net
	n.Protocol = byte(p.Protocol-1) + 'A'
	n.TwoPrimaries = p.TwoPrimaries != 0
	n.AfterSB0P, n.AfterSB1P, n.AfterSB2P = p.AfterSB0P.Converted(), p.AfterSB1P.Converted(), p.AfterSB2P.Converted()
	r.net = &n
	r.saveProtocol()
	if !p.NoIntegrity {
		r.peer.integrity[1] = p.Integrity
		r.do(Integrity{Send: r.peer.integrity[0], Recv: p.Integrity})
	}
}

// gotSyncParam takes over how the peer wants to be synced (section 7).
func (v *volume) gotSyncParam(p wire.SyncParam) {
	r := v.r
	n := *r.net
	if r.peer.dialect.Version >= 88 {
		for _, a := range []struct{ name, peer, own string }{{"verify-alg", p.VerifyAlg, n.VerifyAlg}, {"csums-alg", p.CsumsAlg, n.CsumsAlg}} {
			if a.name == "csums-alg" && r.peer.dialect.Version < 89 {
				continue
			}
			if a.peer == a.own {
				continue
			}
			if v.st.Conn == wire.WFReportParams {
				v.logf(Error, "Different %s settings. me=%q peer=%q", a.name, a.own, a.peer)
				r.disconnected()
				return
			}
			if _, ok := wire.DigestSize(a.peer); !ok {
				v.logf(Error, "unsupported %s: %q", a.name, a.peer)
				r.disconnected()
				return
			}
			v.logf(Info, "using %s: %q", a.name, a.peer)
		}
		n.VerifyAlg = p.VerifyAlg
		if r.peer.dialect.Version >= 89 {
			n.CsumsAlg = p.CsumsAlg
		}
		r.net = &n
	}
	v.peer.rates = &p
	if v.connected() {
		v.adoptRates(v.st.PDisk)
	}
}

// adoptRates applies the resync rates that the peer has sent, once the state of its disk is known. A peer without a disk
// sends defaults, which must not replace the configured rates.
func (v *volume) adoptRates(peerDisk wire.DiskState) {
	p := v.peer.rates
	v.peer.rates = nil
	if b := v.dsk; b != nil && p != nil && peerDisk > wire.Failed {
		b.opts.ResyncRate = max(1, min(p.Rate, 4<<20))
		if p.HasController() {
			b.opts.PlanAhead, b.opts.DelayTarget = min(p.PlanAhead, 300), min(p.DelayTarget, 100)
			b.opts.FillTarget, b.opts.MaxRate = min(p.FillTarget, 1<<20), min(p.MaxRate, 4<<20)
		}
		v.target.newRate()
	}
}

// refusesData ends the connection if the applications cannot continue with the disk of the peer, whose UUIDs are u.
func (v *volume) refusesData(u *wire.UUIDs) bool {
	why := v.data.RefusesPeer(v.situation(), u.Current)
	if why != "" {
		v.logf(Error, "%s", why)
		v.r.evict.refuseHandshake(v.awaitsLastCopy())
	}
	return why != ""
}

// gotUUIDs takes the peer's generation identifiers.
func (v *volume) gotUUIDs(u wire.UUIDs) {
	r, alone := v.r, v.situation().NeedsPeer()
	if v.refusesData(&u) {
		return
	}
	// A peer that declares both disks to be good does not know of one that is being attached: its answer follows.
	v.peer.uuids, v.peer.owesAttach = &u, v.peer.owesAttach && u.Flags&wire.UUIDSkipInitialSync != 0
	if !currency.Same(u.Current, v.data.Exposed()) {
		v.r.sched.Soon(v.held.peerHasNewUUID)
	}
	if v.st.Conn >= wire.Connected {
		v.data.FollowSecondPrimary(v.situation(), v.st.Peer) // the other Primary has resumed first, before the resync to this node began
	}
	b := v.dsk
	if !b.gone() {
		if v.st.Conn == wire.Connected && v.st.Disk >= wire.Inconsistent && gi.MaySkipInitialSync(b.meta.UUIDs(), r.peer.dialect.Version, u.Flags) {
			v.logf(Info, "Accepted new current UUID, preparing to skip initial sync")
			own := b.meta.UUIDs()
			gi.SkipInitialSync(&own, u.Current, v.st.Role == wire.Primary)
			b.meta.SetUUIDs(own)
			v.setPeerUUIDs(b.meta.UUIDs()) // it cleared the rest behind what it sent
			v.data.Expose(b.meta.UUIDs().Current)
			b.meta.ClearAll()
			b.sums.ForgetAll()
			b.meta.SyncBitmap(nil)
			v.apply(state.Join(state.SetDisk(wire.UpToDate), state.SetPDisk(wire.UpToDate)), true)
			b.meta.SyncSuper(nil)
			v.sendState()
		} else if u.Flags&wire.UUIDSkipInitialSync != 0 && v.st.Disk == wire.UpToDate && u.Current&^1 != b.meta.UUIDs().Current&^1 {
			// They would mirror with two generations, until the next connection takes that for a split brain.
			v.logf(Error, "Both nodes skipped the initial sync at the same time. Run drbdadm connect on both nodes, with --discard-my-data on one of them.")
			r.disconnected()
			return
		}
	}
	if alone && v.st.PeerServes() {
		v.data.Expose(u.Current)
	}
}

// handshake finds out who has the newer data (section 11.2), and then goes on
// with the peer's state. Handlers run meanwhile; the data socket waits for them.
func (v *volume) handshake(ps state.State, disk wire.DiskState, os state.State) {
	r, b := v.r, v.dsk
	in := gi.Input{
		Self: b.meta.UUIDs(), Peer: *v.peer.uuids, SelfCrashed: v.data.Crashed(),
		SelfPrimary: os.Role == wire.Primary, PeerPrimary: ps.Role == wire.Primary, Attaches: attaches(os, ps),
		Dialect: r.peer.dialect, Resolve: r.peer.resolve,
		Disk: os.Disk, AttachDisk: b.attachDisk, PeerDisk: disk,
		CommBits: v.peer.dirtyTold, Bits: b.meta.Bitmap().Count(), AllBits: b.meta.Bitmap().Bits(),
		AfterSB:    [3]wire.Policy{r.net.AfterSB0P, r.net.AfterSB1P, r.net.AfterSB2P},
		AlwaysASBP: r.net.AlwaysASBP, RRConflict: gi.RRConflict(r.net.RRConflict),
		DiscardMyData: v.discardMyData, DryRun: r.net.Tentative || r.peer.tentative,
	}
	v.findReverted(&in, ps)
	unblock := r.block()
	connection := r.connectionScope()
	var decide func()
	decide = func() {
		d := gi.Decide(in)
		v.noteReverted(&in, d)
		v.steps(connection, d.Steps, func() {
			if d.NeedDemotion {
				// A Primary has its device in use: only its shell knows for what, and nobody
				// takes it away from here. The handler is called for that.
				in.TriedDemote, in.Demoted = true, false
				decide()
				return
			}
			v.handshaken(&in, d, ps, disk)
			unblock()
		})
	}
	decide()
}

// attaches tells whether one of the nodes is a Primary that works with the other one's disk and attaches its own.
func attaches(self, peer state.State) bool {
	if self.Conn < wire.Connected {
		return false
	}
	served := func(s state.State) bool { return s.AttachingPrimary() && s.PDisk == wire.UpToDate }
	return served(self) || served(peer)
}

// steps logs and runs handlers, one after the other, and then calls f if the
// session is still there.
func (v *volume) steps(connection scope, steps []gi.Step, f func()) {
	for i, s := range steps {
		if s.Handler == "" {
			v.logf(Level(s.Level), "%s", s.Text)
			continue
		}
		next := connection.do(func() { v.steps(connection, steps[i+1:], f) })
		v.r.helper(s.Handler, v.nr, func(int) { next() })
		return
	}
	f()
}

// handshaken carries a decision out.
func (v *volume) handshaken(in *gi.Input, d gi.Decision, ps state.State, disk wire.DiskState) {
	b := v.dsk
	if b.gone() {
		v.takeState(ps, disk, wire.Connected)
		return
	}
	if why := v.resyncReason(d, ps); why != "" {
		v.logf(Info, "%s", why)
	}
	if f := d.Compare.FixSelf; f != nil {
		fix := b.scope().do(func() {
			b.meta.SetUUIDs(*f)
			b.meta.SyncSuper(nil)
		})
		if ps.Disk == wire.Negotiating {
			// The peer attached: it compares with what it is sent next, and would see no
			// difference any more.
			defer fix()
		} else {
			fix()
		}
	}
	if f := d.Compare.FixPeer; f != nil {
		v.setPeerUUIDs(*f)
	}
	if !d.OK || v.sameEnd(d.Conn, ps) {
		v.disagreed(ps, disk)
		return
	}
	if d.Compare.Result == -1 {
		v.data.FollowSecondPrimary(v.situation(), ps.Role)
	}
	if why := v.refusesHandshake(d, ps); why != "" {
		v.logf(Error, "%s", why)
		v.r.disconnected()
		v.outdateOvertaken(d)
		return
	}
	if v.outranksNine(d) {
		return
	}
	if v.wroteAfterResync(d, ps) {
		v.reconnectAsSource("this node crashed as Primary after a resync whose end the peer has missed, so it has the newer data; reconnecting")
		return
	}
	if d.Conn != wire.Connected {
		v.due.cause = v.handshakeCause(d, ps)
	}
	v.noteHandshake(d)
	switch {
	case v.peer.disputed:
		b.markAllForReverted(in, d)
	case d.FullSync:
		b.setAll(nil)
	default:
		b.confirmer.markUnconfirmed(d.Conn)
	}
	v.data.HandshakeDecided(v.situation(), d.Conn, d.Compare.Result < 0 || d.Compare.Result == gi.SplitBrain)
	v.takeState(ps, disk, d.Conn)
}

// wroteAfterResync reports whether rule 35 would overwrite acknowledged writes. That rule makes the source of a finished
// resync the source again. But under protocols A and B, the former target can have written alone until it crashed.
func (v *volume) wroteAfterResync(d gi.Decision, ps state.State) bool {
	crashedAhead := v.data.Crashed() && v.r.net.Protocol != 'C' && v.st.Disk >= wire.Consistent
	return d.Compare.Rule == 35 && crashedAhead && v.st.Conn < wire.Connected && ps.Role != wire.Primary
}

// disagreed ends a handshake that found no way to make the data equal: the disk that was just attached goes, or the
// connection.
func (v *volume) disagreed(ps state.State, disk wire.DiskState) {
	r := v.r
	switch {
	case v.st.Disk == wire.Negotiating:
		v.apply(state.SetDisk(wire.Failed), true)
		v.takeState(ps, disk, v.st.Conn)
	case ps.Disk == wire.Negotiating:
		v.logf(Error, "Disk attach process on the peer node was aborted.")
		ps.Disk = wire.Diskless
		v.takeState(ps, wire.Diskless, met(v.st.Conn))
		v.sendUUIDs(0) // it waits to hear what its disk is worth
		v.sendState()
	case r.peer.tentative && !r.net.Tentative:
		r.lose(wire.ProtocolError, "")
	default:
		r.disconnected()
	}
}

// refusesHandshake says why the result of a handshake must not be carried out. It returns "" if it may.
func (v *volume) refusesHandshake(d gi.Decision, ps state.State) string {
	bothPrimary := v.st.Role == wire.Primary && ps.Role == wire.Primary && v.r.twoPrimaries()
	switch {
	case d.Conn == wire.Connected && bothPrimary && v.dsk.meta.Bitmap().Count()+v.peer.uuids.DirtyBits > 0:
		return "Both nodes are Primary and their disks may differ: make one node Secondary, then run drbdadm connect on both"
	case d.Conn == wire.WFBitMapT:
		return v.data.RefusesResync(v.situation(), d.Compare.Result > 0)
	}
	return ""
}

// outdateOvertaken is called when a new daemon has refused the peer's data because applications wait for this disk's.
// If the peer's is newer, resuming them here would knowingly start a split brain, so the disk becomes Outdated.
func (v *volume) outdateOvertaken(d gi.Decision) {
	older := d.Compare.Result == -1 || d.Compare.Result == -2
	promotable := v.st.Role != wire.Primary && v.st.Disk > wire.Outdated
	if older && promotable && v.data.AwaitsGeneration() {
		v.apply(state.SetDisk(wire.Outdated), true)
	}
}
