package replica

import (
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// followed does what a change of the state demands (section 10.6, whose letters are named), in the order
// of the section.
func (v *volume) followed(os, ns state.State) {
	v.recordState(ns)
	v.followData(os, ns)
	v.followFrozen(os, ns)
	v.followBitmaps(os, ns)
	v.followGeneration(os, ns) // (d), (e)
	v.followConn(os, ns)
	v.followDisk(os, ns)
	v.due.newStorage = v.due.newStorage && ns.Conn == wire.WFSyncUUID
	v.followSync(os, ns)
	v.followFencing(os, ns)
}

// recordState puts on record what the disk is worth now.
func (v *volume) recordState(ns state.State) {
	r, b := v.r, v.dsk
	if b == nil || ns.Disk < wire.Negotiating {
		return
	}
	b.inUse = b.inUse || ns.Disk > wire.Negotiating
	if ns.Disk == wire.UpToDate {
		v.exposed.notOnPeer, v.exposed.notHere = false, false
		b.crashed = b.crashed && ns.PDisk != wire.UpToDate
	}
	f := v.flagsIn(ns)
	if f == b.super.Flags {
		return
	}
	b.super.Flags = f
	if f.Has(metadata.PrimaryInd) && !b.recorded.Has(metadata.PrimaryInd) && ns.Role != wire.Primary && r.peer.up {
		// The activity log of this node is what tells of the peer's writes from now
		// on: they wait until a restart would look at it.
		b.syncSuper(r.block())
	} else {
		v.superSoon()
	}
}

// flagsIn are those of the super block in a state.
func (v *volume) flagsIn(s state.State) metadata.Flags {
	b := v.dsk
	f := state.MetaFlags(b.super.Flags, s, b.crashed)
	// An outdated peer of this generation is good again as soon as it hears of this disk, or of a Primary that has lost it, and
	// there may be no chance to take the word back. So it goes on record with the next generation. What fence-peer calls
	// inconsistent may be outdated, too: it has one word for all volumes.
	early := (s.PDisk == wire.Outdated || s.Conn < wire.Connected) && v.shared() && !b.super.Flags.Has(metadata.PeerOutdated)
	if early || v.peerMayBeGood() || v.peerCallsItselfGood() {
		f &^= metadata.PeerOutdated
	}
	if b.leaving || v.r.peer.outdating { // the peer goes on alone as soon as it has the request
		f &^= metadata.WasUpToDate
	}
	if s.Role != wire.Primary {
		f = v.provisional.flags(f)
	}
	return f
}

// followData looks where the good data is.
func (v *volume) followData(os, ns state.State) {
	if os.Disk == wire.UpToDate && ns.Disk < wire.UpToDate {
		v.r.tl.next() // the peer's disk is the only one that has it
	}
	degraded := func(s state.State) bool {
		return s.Role == wire.Primary && s.Disk < wire.UpToDate && s.PDisk < wire.UpToDate
	}
	if degraded(ns) && !degraded(os) {
		v.r.helper("pri-on-incon-degr", v.nr, nil)
	}
	if os.Disk == wire.Inconsistent && os.PDisk == wire.Inconsistent && os.Peer == wire.Secondary && ns.Peer == wire.Primary {
		v.due.consider = true // the peer was forced: its data counts now
	}
	v.growWithPeer()
	if os.PDisk >= wire.Inconsistent && os.PDisk != wire.DUnknown && ns.PDisk <= wire.Failed {
		v.due.starts = nil // they were for that disk: the next one is compared
		v.peerDiskLost()
	}
}

// followBitmaps tells a disk that the peer has again what to compare with, and exchanges bitmaps before a resync.
func (v *volume) followBitmaps(os, ns state.State) {
	if os.PDisk == wire.Diskless && ns.PDisk > wire.Diskless && ns.PDisk != wire.DUnknown && v.r.peer.up { // (b)
		v.sendUUIDs(0)
		v.sendState()
	}
	if os.Conn == ns.Conn {
		return
	}
	switch ns.Conn { // (c)
	case wire.WFBitMapS:
		v.generation.compared() // the handshake saw what the peer has, and corrected the identifiers
		v.r.soon(v.startBitmapSource)
	case wire.WFBitMapT:
		v.exposed.notOnPeer, v.provisional.was = false, 0 // the comparison says that the peer's data is the newer
		v.bitmaps.in = nil
	}
}

// followConn tells the peer of pauses and of a new connection, and begins what a state of the connection is for.
func (v *volume) followConn(os, ns state.State) {
	if (os.AftrISP != ns.AftrISP || os.UserISP != ns.UserISP) && ns.Conn >= wire.Connected { // (g)
		v.sendState()
	}
	if os.Conn < wire.Connected && ns.Conn >= wire.Connected { // (h)
		v.sendState()
	}
	if v.due.newStorage && ns.Conn == wire.WFSyncUUID && os.Peer != ns.Peer && v.givesNewStorage() {
		v.sendState() // in its new role the peer may wait, too: see gotState
	}
	if os.Conn == ns.Conn {
		return
	}
	switch ns.Conn {
	case wire.Ahead: // (i)
		v.sendState()
		v.r.soon(func() {
			if v.r.tl.sectors == 0 { // no answer to a barrier will come
				v.leaveAhead()
			}
		})
	case wire.StartingSyncS, wire.StartingSyncT: // (j)
		v.startFullSync(ns.Conn)
	}
}

// followDisk lets a disk go that has failed, and tells the peer when the own disk is worth less, or more, or is not worked at any more.
func (v *volume) followDisk(os, ns state.State) {
	b, connected := v.dsk, ns.Conn >= wire.Connected
	if os.Disk > wire.Failed && ns.Disk == wire.Failed && b != nil { // (k)
		if u := v.peer.uuids; u != nil && ns.PeerServes() {
			v.expose(u.Current) // from now on it is the peer's data that is seen
		}
		if connected {
			v.sendState()
		}
		if !b.failed {
			v.discardDisk(b)
		}
	}
	if os.Disk != wire.Diskless && ns.Disk == wire.Diskless {
		if connected {
			v.sendState()
		}
		if b != nil {
			// Some ways to this state do not wait for what is under way.
			b.failed = true
			b.dropJobs()
			b.whenIdle(func() {
				if v.dsk == b {
					v.closeDisk()
				}
			})
		}
	}
	version, better := v.r.peer.dialect.Version, os.Disk == wire.Consistent && ns.Disk == wire.UpToDate
	for _, tell := range [...]bool{
		os.Disk == wire.UpToDate && ns.Disk == wire.Inconsistent && os.Conn == ns.Conn && connected, // (l)
		os.Disk < wire.UpToDate && os.Conn >= wire.SyncSource && ns.Conn == wire.Connected,          // (m)
		os.Conn == wire.VerifyS && ns.Conn == wire.Connected && version >= 97 && version != 100,     // (n)
		os.Conn == wire.WFSyncUUID && ns.Conn == wire.Connected && ns.Disk == wire.Outdated,         // it became that without a word
		os.Conn == wire.Connected && ns.PDisk <= wire.Failed && better,                              // a Primary goes on with it
	} {
		if tell {
			v.sendState()
		}
	}
}

// peerMayBeGood tells that the target of a resync may call its disk good, though we do not: it has ended
// the resync (see answerPing), or does not know yet that one has begun.
func (v *volume) peerMayBeGood() bool {
	return v.rs != nil && (v.rs.mayBeOver || v.rs.unanswered)
}

// peerCallsItselfGood: it can be promoted, also if its data is of no use to the applications here.
func (v *volume) peerCallsItselfGood() bool {
	return v.st.Conn == wire.Connected && v.st.PDisk == wire.Outdated && v.peer.said.Disk == wire.UpToDate
}

// peerUnfenced tells that a peer which is taken for outdated or worse may not be. One of this generation is good again at the end of its
// part of the handshake, whether this node gets that far or not.
func (v *volume) peerUnfenced() bool {
	return v.peerCallsItselfGood() || v.st.Conn == wire.WFReportParams && v.st.Disk > wire.Inconsistent && v.dsk.super.UUIDs.Bitmap == 0
}

// superSoon writes the super block after the present event.
func (v *volume) superSoon() {
	b := v.dsk
	if b.superDirty {
		return
	}
	b.superDirty = true
	v.r.soon(b.scope().do(func() {
		if b.superDirty {
			b.syncSuper(nil)
		}
	}))
}

// followFencing calls for the peer's fencing when a Primary loses it (section 15).
func (v *volume) followFencing(os, ns state.State) {
	b := v.dsk
	if b == nil || b.opts.Fencing == DontCare || ns.Role != wire.Primary {
		return
	}
	if os.Conn >= wire.Connected && ns.Conn < wire.Connected && ns.PDisk >= wire.DUnknown {
		// Two Primaries that meet again cannot make their disks equal, and the result of the handler would not count.
		v.r.fenceFirst = v.r.fenceFirst || os.Peer == wire.Primary
		v.r.soon(v.r.lostUnfenced)
	} else if ns.SuspFen && !os.SuspFen || os.Conn == wire.WFReportParams && os.PDisk <= wire.Outdated && ns.PDisk == wire.DUnknown {
		// By a disk that was attached, or by a handshake that has undone the fencing.
		v.r.soon(v.r.lostUnfenced)
	}
}
