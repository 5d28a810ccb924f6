package replica

import (
	"fmt"

	"example.org/classicha.git/drbdd/replica/gi"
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
	if p.Protocol < 1 || p.Protocol > 3 || p.TwoPrimaries != 0 && p.Protocol != 3 || p.TwoPrimaries == 0 && r.bothPrimary() {
		r.protocolError("unusable P_PROTOCOL_UPDATE: protocol %d, allow-two-primaries %d", p.Protocol, p.TwoPrimaries)
		return
	}
	n := *r.net
	n.Protocol = byte(p.Protocol-1) + 'A'
	n.TwoPrimaries = p.TwoPrimaries != 0
	n.AfterSB0P, n.AfterSB1P, n.AfterSB2P = p.AfterSB0P.Converted(), p.AfterSB1P.Converted(), p.AfterSB2P.Converted()
	r.net = &n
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
	if b := v.dsk; b != nil {
		b.opts.ResyncRate = max(1, min(p.Rate, 4<<20))
		if p.HasController() {
			b.opts.PlanAhead, b.opts.DelayTarget = min(p.PlanAhead, 300), min(p.DelayTarget, 100)
			b.opts.FillTarget, b.opts.MaxRate = min(p.FillTarget, 1<<20), min(p.MaxRate, 4<<20)
		}
		v.newRate()
	}
}

// needsPeer tells that applications here could work with the peer's disk only.
func (v *volume) needsPeer() bool {
	return v.st.Disk <= wire.Failed || v.st.Disk == wire.Inconsistent || v.st.Disk == wire.Negotiating && v.dsk.attachDisk == wire.Inconsistent
}

// refusesData ends the connection if applications would have to go on with a disk of the peer that was not there, and
// has other data than they know. The original asks that of a Primary without a disk only.
func (v *volume) refusesData(u *wire.UUIDs) bool {
	met := v.st.Conn < wire.Connected || v.st.PDisk <= wire.Failed
	switch {
	case !met || v.st.Role != wire.Primary || !v.needsPeer():
		return false
	case v.exposed.uuid&^1 != u.Current&^1:
		v.logf(Error, "Can only connect to data with current UUID=%016X", v.exposed.uuid)
	case v.exposed.notOnPeer:
		v.logf(Error, "The peer lacks data that only this node's failed disk has. Attach the disk again, or make this node Secondary to discard that data.")
	default:
		return false
	}
	v.r.disconnected()
	return true
}

// gotUUIDs takes the peer's generation identifiers.
func (v *volume) gotUUIDs(u wire.UUIDs) {
	r, alone := v.r, v.needsPeer()
	if v.refusesData(&u) {
		return
	}
	// A peer that declares both disks to be good does not know of one that is being attached: its answer follows.
	v.peer.uuids, v.peer.owesAttach = &u, v.peer.owesAttach && u.Flags&wire.UUIDSkipInitialSync != 0
	if u.Current&^1 != v.exposed.uuid&^1 {
		v.r.soon(v.peerRecorded)
	}
	if v.st.Conn >= wire.Connected && v.wentOnFromAwaited(v.st.Peer) {
		v.exposed.awaited = u.Current // the other Primary has resumed first, before the resync to this node began
	}
	b := v.dsk
	if !b.gone() {
		if v.st.Conn == wire.Connected && v.st.Disk >= wire.Inconsistent && gi.MaySkipInitialSync(b.super.UUIDs, r.peer.dialect.Version, u.Flags) {
			v.logf(Info, "Accepted new current UUID, preparing to skip initial sync")
			gi.SkipInitialSync(&b.super.UUIDs, u.Current, v.st.Role == wire.Primary)
			v.setPeerUUIDs(b.super.UUIDs) // it cleared the rest behind what it sent
			v.expose(b.super.UUIDs.Current)
			b.bm.ClearAll()
			b.syncBitmap(nil)
			v.apply(state.Join(state.SetDisk(wire.UpToDate), state.SetPDisk(wire.UpToDate)), true)
			b.syncSuper(nil)
			v.sendState()
		} else if u.Flags&wire.UUIDSkipInitialSync != 0 && v.st.Disk == wire.UpToDate && u.Current&^1 != b.super.UUIDs.Current&^1 {
			// They would mirror with two generations, until the next connection takes that for a split brain.
			v.logf(Error, "Both nodes skipped the initial sync at the same time. Run drbdadm connect on both nodes, with --discard-my-data on one of them.")
			r.disconnected()
			return
		}
	}
	if alone && v.st.PeerServes() {
		v.expose(u.Current)
	}
}

// handshake finds out who has the newer data (section 11.2), and then goes on
// with the peer's state. Handlers run meanwhile; the data socket waits for them.
func (v *volume) handshake(ps state.State, disk wire.DiskState, os state.State) {
	r, b := v.r, v.dsk
	in := gi.Input{
		Self: b.super.UUIDs, Peer: *v.peer.uuids, SelfCrashed: b.crashed,
		SelfPrimary: os.Role == wire.Primary, PeerPrimary: ps.Role == wire.Primary, Attaches: attaches(os, ps),
		Dialect: r.peer.dialect, Resolve: r.peer.resolve,
		Disk: os.Disk, AttachDisk: b.attachDisk, PeerDisk: disk,
		CommBits: v.peer.dirtyTold, Bits: b.bm.Count(),
		AfterSB:    [3]wire.Policy{r.net.AfterSB0P, r.net.AfterSB1P, r.net.AfterSB2P},
		AlwaysASBP: r.net.AlwaysASBP, RRConflict: gi.RRConflict(r.net.RRConflict),
		DiscardMyData: v.discardMyData, DryRun: r.net.Tentative || r.peer.tentative,
	}
	unblock := r.block()
	connection := r.connectionScope()
	var decide func()
	decide = func() {
		d := gi.Decide(in)
		v.steps(connection, d.Steps, func() {
			if d.NeedDemotion {
				// A Primary has its device in use: only its shell knows for what, and nobody
				// takes it away from here. The handler is called for that.
				in.TriedDemote, in.Demoted = true, false
				decide()
				return
			}
			v.handshaken(d, ps, disk)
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
	return self.Role == wire.Primary && self.Disk == wire.Negotiating && self.PDisk == wire.UpToDate ||
		peer.Role == wire.Primary && peer.Disk == wire.Negotiating && peer.PDisk == wire.UpToDate
}

// steps logs and runs handlers, one after the other, and then calls f if the
// session is still there.
func (v *volume) steps(connection scope, steps []gi.Step, f func()) {
	for i, s := range steps {
		if s.Handler == "" {
			v.logf(Level(s.Level), "%s", s.Text)
			continue
		}
		v.r.helper(s.Handler, v.nr, func(int) {
			if connection.active() {
				v.steps(connection, steps[i+1:], f)
			}
		})
		return
	}
	f()
}

// handshaken carries a decision out.
func (v *volume) handshaken(d gi.Decision, ps state.State, disk wire.DiskState) {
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
			b.super.UUIDs = *f
			b.syncSuper(nil)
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
	if d.Compare.Result == -1 && v.wentOnFromAwaited(ps.Role) {
		v.exposed.awaited = v.peer.uuids.Current
	}
	if why := v.keepsData(d, ps); why != "" {
		v.logf(Error, "%s", why)
		v.r.disconnected()
		v.outdateOvertaken(d)
		return
	}
	if v.outranksNine(d) {
		return
	}
	if d.Conn != wire.Connected {
		v.due.cause = v.handshakeCause(d, ps)
	}
	if d.FullSync {
		b.setAll(nil)
	}
	own := v.st.Disk
	if own == wire.Negotiating {
		own = b.attachDisk
	}
	v.provisional.source = 0
	peerWentOn := d.Compare.Result < 0 || d.Compare.Result == gi.SplitBrain
	if d.Conn == wire.WFBitMapS && v.st.Role != wire.Primary && (own == wire.Outdated || own == wire.Consistent && peerWentOn) {
		v.provisional.source = own
	}
	v.takeState(ps, disk, d.Conn)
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

// keepsData says why the own data must not be replaced by that of the peer, if it is to be.
func (v *volume) keepsData(d gi.Decision, ps state.State) string {
	switch {
	case d.Conn == wire.Connected && v.st.Role == wire.Primary && ps.Role == wire.Primary && v.r.twoPrimaries() &&
		v.dsk.bm.Count()+v.peer.uuids.DirtyBits > 0:
		return "Both nodes are Primary and their disks may differ: make one node Secondary, then run drbdadm connect on both"
	case d.Conn != wire.WFBitMapT:
	case v.exposed.awaited != 0 && !v.awaits(v.peer.uuids.Current):
		return fmt.Sprintf("Applications are waiting for %s, so a resync must not replace it. Stop them, then make the resource Secondary.", v.awaited())
	case v.st.Role == wire.Primary && v.st.Disk == wire.Outdated && v.exposed.notOnPeer:
		// The peer began its generation when this disk failed, before it had all that the application was promised.
		return "The peer lacks data that only this disk has, so a resync must not replace it. To discard that data, make this node Secondary."
	case v.peerWentOnUnseen():
		return fmt.Sprintf("Applications are using data with current UUID=%016X, and the peer may have changed it since. A resync must not replace data that is in use. "+
			"Stop the applications, then run drbdadm secondary and drbdadm connect on this node.", v.exposed.uuid)
	case d.Compare.Result > 0 && v.st.Role == wire.Primary && v.st.Disk == wire.Inconsistent:
		// By the states of the disks the peer is the source; by the identifiers it has
		// older data than the application here.
		return "Applications on this node have seen newer data than the peer has. Refusing a resync from the peer's older data, although this disk is Inconsistent."
	}
	return ""
}
