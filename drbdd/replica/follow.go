package replica

import (
	"example.org/classicha.git/drbdd/replica/internal/currency"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// followed does what a change of the state demands (section 10.6, whose letters are named), in the order
// of the section.
func (v *volume) followed(os, ns state.State) {
	v.record.follow(os.Disk)
	v.followLastCopy(os, ns)
	v.followMedia(os, ns)
	if v.dsk != nil {
		v.dsk.followConfirmations(os, ns)
		v.dsk.persistState()
	}
	v.followData(os, ns)
	v.followFrozen(os, ns)
	v.followBitmaps(os, ns)
	if !v.dsk.gone() && currency.Diverges(os, ns) { // (d), (e)
		v.nextGeneration()
	}
	v.followConn(os, ns)
	v.followDisk(os, ns)
	v.due.newStorage = v.due.newStorage && ns.Conn == wire.WFSyncUUID
	v.followSync(os, ns)
	v.followFencing(os, ns)
}

// followData looks where the good data is.
func (v *volume) followData(os, ns state.State) {
	if os.Disk == wire.UpToDate && ns.Disk < wire.UpToDate {
		v.r.tl.next() // the peer's disk is the only one that has it
	}
	if ns.NoData() && !os.NoData() {
		v.r.helper("pri-on-incon-degr", v.nr, nil)
	}
	if os.Disk == wire.Inconsistent && os.PDisk == wire.Inconsistent && os.Peer == wire.Secondary && ns.Peer == wire.Primary {
		v.due.consider = true // the peer was forced: its data counts now
	}
	v.sizing.growWithPeer()
	if os.PeerHasDisk() && ns.PDisk <= wire.Failed {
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
		v.data.ChosenAsSource()
		v.r.sched.Soon(v.startBitmapSource)
	case wire.WFBitMapT:
		v.data.ChosenAsTarget()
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
	if v.due.newStorage && ns.Conn == wire.WFSyncUUID && os.Peer != ns.Peer && v.sizing.givesNewStorage() {
		v.sendState() // in its new role the peer may wait, too: see gotState
	}
	if os.Conn == ns.Conn {
		return
	}
	switch ns.Conn {
	case wire.Ahead: // (i)
		v.sendState()
		v.r.sched.Soon(func() {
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
			v.data.Expose(u.Current) // from now on it is the peer's data that is seen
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
			b.meta.CancelJobs()
			b.whenIdle(func() {
				if v.dsk == b {
					v.closeDisk()
				}
			})
		}
	}
	better := os.Disk == wire.Consistent && ns.Disk == wire.UpToDate
	for _, tell := range [...]bool{
		os.Disk == wire.UpToDate && ns.Disk == wire.Inconsistent && os.Conn == ns.Conn && connected, // (l)
		os.Disk < wire.UpToDate && os.Conn >= wire.SyncSource && ns.Conn == wire.Connected,          // (m)
		os.Conn == wire.VerifyS && ns.Conn == wire.Connected && v.r.verifyCanStopEarly(),            // (n)
		os.Conn == wire.WFSyncUUID && ns.Conn == wire.Connected && ns.Disk == wire.Outdated,         // it became that without a word
		os.Conn == wire.Connected && ns.PDisk <= wire.Failed && better,                              // a Primary goes on with it
	} {
		if tell {
			v.sendState()
		}
	}
}

// followFencing calls for the peer's fencing when a Primary loses it (section 15).
func (v *volume) followFencing(os, ns state.State) {
	b := v.dsk
	if b == nil || b.opts.Fencing == DontCare || ns.Role != wire.Primary {
		return
	}
	handshakeUndidFencing := os.Conn == wire.WFReportParams && os.PDisk <= wire.Outdated && ns.PDisk == wire.DUnknown
	if lostConnection(os, ns) && ns.PDisk >= wire.DUnknown {
		// Two Primaries that meet again cannot make their disks equal, and the result of the handler would not count.
		v.r.fenceFirst = v.r.fenceFirst || os.Peer == wire.Primary
		v.r.sched.Soon(v.r.lostUnfenced)
	} else if (ns.SuspFen && !os.SuspFen) || handshakeUndidFencing { // an attach can suspend I/O, too
		v.r.sched.Soon(v.r.lostUnfenced)
	}
}

// lostConnection reports whether a change of the state ends an established connection.
func lostConnection(os, ns state.State) bool {
	return os.Conn >= wire.Connected && ns.Conn < wire.Connected
}
