package replica

import (
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// gotState takes the peer's state (section 10.5).
func (v *volume) gotState(w wire.State) {
	r := v.r
	ps := state.FromWord(w)
	if !ps.Legal() {
		r.protocolError("illegal state word %#x", uint32(w))
		return
	}
	v.adoptRates(ps.Disk)
	disk := ps.Disk
	if disk == wire.Negotiating {
		disk = wire.Consistent
		if v.peer.uuids != nil && v.peer.uuids.Flags&wire.UUIDInconsistent != 0 {
			disk = wire.Inconsistent
		}
		v.logf(Info, "real peer disk state = %s", disk)
	}
	os := v.state()
	if os.Conn <= wire.TearDown {
		return
	}
	if ps.Conn == wire.SyncTarget && v.source != nil {
		v.data.TargetHasSyncUUID()
	}
	if v.attachMayBeOld(os, ps) {
		v.peer.owesAttach = true
	}
	if v.peer.owesAttach && os.Disk == wire.Negotiating && (ps.Disk >= wire.Negotiating || disk != os.PDisk || ps.PDisk <= wire.Failed) {
		// It does not know of this disk yet: its answer begins with identifiers. Nor does one that tells of the loss of
		// its own disk, or of ours. What it says of ours is of before it was attached; the answer follows when it hears that
		// there is one again.
		if ps.Disk < wire.Negotiating {
			v.apply(state.SetPDisk(disk), true)
		}
		return
	}
	before := v.peer.said
	v.peer.said = ps
	if ps.Conn == wire.Connected && !v.crossesNewStorage(before, ps) && v.endedByPeer(os, disk) {
		return
	}
	if v.sameEnd(os.Conn, ps) {
		r.disconnected()
		return
	}
	if v.due.newStorage && ps.Conn == wire.WFSyncUUID { // a role changed while they decided
		r.lose(wire.NetworkFailure, "each node is waiting for the other to resync the added storage; reconnecting")
		return
	}
	disk = newsOfDisk(os, ps, disk)
	if v.considers(os, ps) {
		v.handshake(ps, disk, os)
		return
	}
	conn := met(os.Conn)
	if ps.Conn == wire.Ahead {
		conn = wire.Behind
	}
	v.takeState(ps, disk, conn)
}

// sameEnd tells, and logs, that the peer waits at the same end of a resync as a node in the state own: by a policy for split
// brain that only one of them could follow, or that they fed with other numbers.
func (v *volume) sameEnd(own wire.ConnState, ps state.State) bool {
	switch {
	case own != ps.Conn:
		return false
	case own == wire.WFBitMapT:
		v.logf(Error, "Both nodes are trying to become the resync target")
	case own == wire.WFBitMapS && ps.Disk == wire.UpToDate:
		v.logf(Error, "Both nodes are trying to become the resync source")
	default:
		return false
	}
	return true
}

// attachMayBeOld tells that the peer reports an attach of the generation which a Primary here attaches, too. The report may have
// been held up, and the peer's disk have taken writes of the application since: only its answer tells. Two Primaries cannot both
// wait for that, so beside one it takes a write that was answered.
func (v *volume) attachMayBeOld(os, ps state.State) bool {
	u := v.peer.uuids
	if !os.AttachingPrimary() || ps.Disk != wire.Negotiating || u == nil {
		return false
	}
	return u.Current&^1 == v.dsk.meta.UUIDs().Current&^1 && (ps.Role != wire.Primary || v.data.DiskLacksWrites())
}

// met is the state of a connection when its handshake is over.
func met(c wire.ConnState) wire.ConnState {
	if c == wire.WFReportParams {
		return wire.Connected
	}
	return c
}

// crossesNewStorage tells that the peer reports a new role or pause, perhaps before it has heard of the resync of new
// storage. One that takes no part in that resync says so with a state of its own.
func (v *volume) crossesNewStorage(before, ps state.State) bool {
	news := ps.Role != before.Role || ps.UserISP != before.UserISP || ps.AftrISP != before.AftrISP
	return news && v.data.TargetUnanswered() && v.source.newStorage
}

// endedByPeer ends a resync or verify that the peer says to be over, being Connected.
func (v *volume) endedByPeer(os state.State, disk wire.DiskState) bool {
	switch {
	case v.data.TargetUnanswered() && !v.source.newStorage && disk == wire.UpToDate:
		// Either it said that before it agreed to a full sync on the other socket, or it takes no part in it.
		v.r.lose(wire.NetworkFailure, "the peer reports its disk as UpToDate before the full sync has started there; reconnecting")
		return true
	case os.Conn >= wire.SyncSource && os.PeerNeedsResync() && disk == wire.UpToDate:
		v.source.finishedByPeer(disk)
		return true
	case os.Conn == wire.SyncSource && disk == wire.Inconsistent && v.rs != nil && v.data.PeerMayBeSynced():
		v.rs.failed = max(v.rs.failed, v.dsk.meta.Bitmap().Count())
		if v.rs.failed > 0 && v.source.finishedByPeer(disk) {
			v.data.TargetReported()
			return true // it could not get everything
		}
	case os.Conn == wire.VerifyT && os.Disk == wire.UpToDate && disk == wire.UpToDate:
		v.verifyDone()
		return true
	}
	return false
}

// newsOfDisk is what the peer's disk is worth now, though it says disk.
func newsOfDisk(os, ps state.State, disk wire.DiskState) wire.DiskState {
	switch {
	case os.Conn > wire.Connected && os.PeerNeedsResync() && disk == wire.UpToDate:
		if ps.Conn > wire.Connected && ps.Conn < wire.SyncSource {
			return wire.Inconsistent // it began a resync and its state is on the way
		}
	case os.Conn == wire.Connected && os.PDisk == wire.UpToDate && disk == wire.Inconsistent:
		// Old news: of a resync that just ended, or from before both disks were declared to be good. A peer that is
		// not taken for good would not be fenced.
		if ps.Conn > wire.SyncSource || os.Disk == wire.UpToDate && ps.PDisk == wire.Inconsistent {
			return wire.UpToDate
		}
	case os.Conn == wire.Connected && os.PDisk == wire.UpToDate && disk == wire.Consistent:
		// It has yet to hear what came of its attach, or that an application goes on with its disk: see ownDiskWith. A disk
		// that is taken for Consistent would get no writes.
		return wire.UpToDate
	}
	return disk
}

// considers tells whether it has to be found out who has the newer data.
func (v *volume) considers(os, ps state.State) bool {
	switch {
	case v.peer.uuids == nil || v.dsk.gone() || min(os.Disk, ps.Disk) < wire.Negotiating:
		return false // there are no two disks to compare
	case v.due.consider || os.Conn < wire.Connected:
		return true
	case os.Conn > wire.Connected:
		return false
	}
	attach := os.Disk == wire.Negotiating || ps.Disk == wire.Negotiating
	peerStartsResync := ps.Conn >= wire.StartingSyncS && ps.Conn <= wire.WFBitMapT
	peerKeptRefusedDisk := os.PDisk <= wire.Failed
	return attach || peerStartsResync || peerKeptRefusedDisk
}

// takeState goes on with the peer's state when it is known who syncs whom (10.5, steps 8 and 9).
func (v *volume) takeState(ps state.State, disk wire.DiskState, conn wire.ConnState) {
	r := v.r
	// The own disk may have failed since the identifiers came: a handler can take long.
	if u := v.peer.uuids; u != nil && ps.Disk >= wire.Negotiating && v.refusesData(u) {
		return
	}
	v.due.consider = false
	v.peer.disk = ps.Disk
	if ps.Disk <= wire.Outdated {
		v.held.peerIsOutdated()
	}
	os := v.state()
	// A Primary without a disk goes on with ours: it found the generation that its application
	// knows. A disk that was attached again may have been outdated by its detach alone.
	serves := ps.DisklessPrimary()
	own, with := v.ownDiskWith(ps, conn, serves)
	c := state.Join(state.SetPeer(ps.Role), state.SetPDisk(disk), state.SetPeerISP(ps.AftrISP || ps.UserISP), state.SetConn(conn), with)
	soft := os.Conn < wire.Connected && conn >= wire.Connected
	r.peer.stateSent = false
	if rc := v.apply(c, !soft); !rc.Ok() {
		v.logf(Error, "State change failed: %s", rc.Text())
		replaced := conn == wire.WFBitMapS && ps.SuspFen || os.Disk == wire.UpToDate && ps.Disk == wire.Diskless
		if rc == wire.TwoPrimaries && replaced {
			r.lose(wire.NetworkFailure, "the peer is a former Primary that cannot write; waiting for it to return as Secondary")
		} else {
			r.evict.refuseHandshake(v.awaitsLastCopy() || rc == wire.ConnectedOutdates && ps.Disk <= wire.Failed)
		}
		return
	}
	v.followDecision(os)
	if v.st.Conn >= wire.Connected && v.st.Conn != wire.WFBitMapT {
		v.discarded() // a target has done it when the resync begins
	}
	if os.Conn != wire.WFBitMapS && v.st.Conn == wire.WFBitMapS && v.st.Role == wire.Primary && ps.Disk == wire.UpToDate {
		v.held.untilPeerIsOutdated() // it gets no writes for now, and was not fenced if this node had no disk when it lost it
	}
	if serves && v.st.Disk == wire.UpToDate && v.st.PeerMayWrite() && v.usable() {
		v.nextGeneration()
	}
	if serves && v.st.Disk == wire.Outdated || os.Disk == wire.UpToDate && v.st.Disk == v.data.BeforeFrozenPeer() {
		v.sendState() // it would go on writing to a disk that nobody may read
	}
	if os.Conn > wire.WFReportParams && conn > wire.Connected && ps.Conn <= wire.Connected && ps.Disk != wire.Negotiating && conn != os.Conn {
		// We want a resync, and the peer does not know it yet.
		v.sendUUIDs(0)
		v.sendState()
	}
	if os.Conn == wire.Connected && v.st.Conn == wire.Connected && os.PDisk == wire.Inconsistent {
		v.syncMarked() // what was written while it seemed to be of no use
	}
	// Marks that no handshake looks at.
	met := os.Conn < wire.Connected || os.Disk == wire.Negotiating || os.PDisk <= wire.Failed
	if met && (v.st.Role == wire.Primary || v.st.Peer == wire.Secondary && v.begins(own, ps.Disk)) {
		v.syncMarked()
	}
	if met && v.st.Role == wire.Primary && r.twoPrimaries() && v.peer.hasBits() && v.seemsEqual() {
		v.syncFromHere(0) // the peer was Primary, too, and was demoted while both were frozen
	}
	r.peerIsBack()
}

// ownDiskWith is what the own disk is worth, and what it becomes with the peer; serves: a Primary works with it.
func (v *volume) ownDiskWith(ps state.State, conn wire.ConnState, serves bool) (own wire.DiskState, c state.Change) {
	was := v.st.Disk
	own = was
	if was == wire.Negotiating && (conn == wire.Connected || conn == wire.WFBitMapS) {
		own = v.dsk.attachDisk
		if ps.Disk <= wire.Failed && v.st.Role == wire.Primary && !v.data.IsOn(v.dsk.meta.UUIDs().Current) {
			// It was attached to be synced from the peer, whose disk is gone by now. The application knows newer data.
			v.logf(Error, "The local disk is older than the data with current UUID=%016X, which only the peer had", v.data.Exposed())
			own, serves = min(own, wire.Outdated), false // whatever the other Primary takes it for
		}
		if u := v.peer.uuids; ps.Disk <= wire.Failed && u != nil && u.Bitmap != 0 && u.Bitmap&^1 == v.dsk.meta.UUIDs().Current&^1 {
			v.logf(Error, "The local disk is older than the data with current UUID=%016X, which was on the peer's failed disk", u.Current)
			own, serves = min(own, wire.Outdated), false
		}
		c = state.SetDisk(own)
	}
	if serves && (own == wire.Consistent || own == wire.Outdated && was == wire.Negotiating) {
		c = state.SetDisk(wire.UpToDate)
	}
	if v.data.FallsBack(v.st, ps) {
		c = state.SetDisk(v.data.BeforeFrozenPeer())
	}
	// The source of new storage lost its disk before it began. The peer goes on with this one, which has
	// everything that was written: what the new storage had before is nobody's data.
	if v.due.newStorage && ps.Disk <= wire.Failed && ps.PDisk == wire.UpToDate {
		c = state.Join(state.SetConn(wire.Connected), state.SetDisk(wire.UpToDate))
	}
	if conn == wire.Connected {
		v.data.MetPeer(own, ps, v.peer.uuids)
	}
	return own, c
}

// begins tells which of two Secondaries with the same generation syncs what it has marked: the only one that told of
// marks, which may be those of a Primary that was frozen and then demoted. If both did and one disk was outdated before
// they met, the other one was ahead of it. Else, since the disks may have grown while they were apart, it is the one that
// breaks ties.
func (v *volume) begins(own, peer wire.DiskState) bool {
	ownMarks, peerMarks := v.peer.dirtyTold > 0, v.peer.hasBits()
	if ownMarks != peerMarks {
		return ownMarks
	}
	if (own == wire.Outdated) != (peer == wire.Outdated) {
		return peer == wire.Outdated
	}
	return v.r.peer.resolve
}
