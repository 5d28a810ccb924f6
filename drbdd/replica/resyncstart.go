package replica

import (
	"cmp"
	"slices"

	"example.org/classicha.git/drbdd/replica/gi"
	"example.org/classicha.git/drbdd/replica/internal/sched"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// startFullSync marks every block as out of sync, and then begins as source or target (section 13.5).
func (v *volume) startFullSync(c wire.ConnState) {
	b := v.dsk
	if b.gone() {
		return
	}
	b.forgetAll()
	unblock := func() {}
	if c == wire.StartingSyncT {
		unblock = v.r.block() // the source may be ready before us
	}
	b.setAll(b.connectedScope().doThen(func() {
		switch {
		case v.st.Conn != c:
		case c == wire.StartingSyncS:
			v.startSource(causeInvalidate)
		default:
			v.due.cause = causeInvalidate
			v.apply(state.SetConn(wire.WFSyncUUID), true)
			if x := v.due.uuid; x != 0 {
				v.due.uuid = 0
				v.gotSyncUUID(x)
			}
		}
	}, unblock))
}

// resyncDue is a resync that is about to begin.
type resyncDue struct {
	consider bool         // whether there has to be one, when the peer tells its state next
	starts   []*start     // to the peer
	catchUp  *sched.Timer // looks whether a node that is Ahead can begin
	cause    resyncCause  // of the resync that this node waits for in WFBitMapS, WFBitMapT or WFSyncUUID

	// From the peer:
	uuid         uint64 // P_SYNC_UUID, which came before the consent that it is for
	newStorage   bool   // it is of new storage only: this disk is good
	saidOutdated bool   // though the peer was told meanwhile that it is not
}

// start is a resync to the peer that begins when its handler and the disk are ready.
type start struct {
	scope scope
	from  wire.ConnState
	cause resyncCause
}

// waits tells that it still can begin; the handler may run on for long when it cannot. One of the nodes may lose its
// disk, which ends no connection that is in sync; or another resync is made meanwhile.
func (v *volume) waits(s *start) bool {
	return slices.Contains(v.due.starts, s) && s.scope.active() && v.st.Conn == s.from && v.st.PDisk >= wire.Inconsistent
}

// starting tells that a resync to the peer is about to begin.
func (v *volume) starting() bool { return slices.ContainsFunc(v.due.starts, v.waits) }

// startSource begins a resync to the peer.
func (v *volume) startSource(cause resyncCause) {
	r, b := v.r, v.dsk
	if !r.peer.up || b.gone() {
		return
	}
	v.endVerify()
	s := &start{scope: b.connectedScope(), from: v.st.Conn, cause: cause}
	v.due.starts = append(v.due.starts, s)
	// over ends the wait, and tells whether the resync may begin.
	over := func() bool {
		can := v.waits(s)
		v.due.starts = slices.DeleteFunc(v.due.starts, func(x *start) bool { return x == s })
		return can
	}
	r.helper("before-resync-source", v.nr, func(code int) {
		switch {
		case !v.waits(s):
			over()
			return
		case code == 3:
			v.logf(Info, "before-resync-source handler returned %d, ignoring. Old userland tools?", code)
		case code != 0:
			v.logf(Info, "before-resync-source handler returned %d, dropping connection.", code)
			over()
			r.disconnected()
			return
		}
		v.data.SyncUUIDMade(v.situation())
		own := b.meta.UUIDs()
		x := gi.StartAsSource(&own, gi.SyncUUID(own, r.randomUUID()))
		b.meta.SetUUIDs(own)
		v.logUUIDs("updated sync UUID")
		begin := func(ok bool) {
			if over() && ok {
				v.beSource(x, s.from, s.cause)
			}
		}
		// The target takes it over at once; a source that crashed then has to know it.
		b.meta.SyncSuper(func() {
			// The target forgets marks as it goes on; what a Primary that died had sent here
			// may not be stable yet.
			if b.meta.NeedsFlush() {
				b.meta.Flush(begin)
			} else {
				begin(true)
			}
		})
	})
}

// beSource tells the target the identifier of the resync, and enters the state.
func (v *volume) beSource(x uint64, from wire.ConnState, cause resyncCause) {
	v.held.peerIsOutdated() // it has sent its marks
	v.send(wire.CmdSyncUUID, wire.SyncUUID{UUID: x})
	s := &syncSource{resync: newResync(v), newStorage: from == wire.Connected, fromAhead: from == wire.Ahead}
	v.source = s
	if v.dsk.invalidatedTarget(v.st.PDisk) {
		v.dsk.sums.GiveUp(false)
	}
	// The target was in sync and nothing that it said shows that it knows better: one that asked for a full sync
	// keeps a good disk if our consent gets lost.
	v.data.SourceBegan(s.newStorage || from == wire.StartingSyncS)
	if rc := v.apply(state.Join(state.SetConn(wire.SyncSource), state.SetPDisk(wire.Inconsistent)), true); !rc.Ok() {
		v.endResync()
		v.logf(Error, "State change failed: %s", rc.Text())
		return
	}
	s.logStart(cause)
	s.checkEnd()
}

// syncMarked begins a resync to a peer that came back while I/O was frozen, if
// anything is marked: writes that it had acknowledged and may have lost since.
// The generation identifiers were left alone meanwhile, so the handshake found
// nothing to do. Blocks that verify marked have no bit and do not count: see undecided.
func (v *volume) syncMarked() {
	if v.unequal() {
		v.syncFromHere(0)
	}
}

// syncFromHere begins a resync of what either node has marked, between disks of one generation. flags go into P_UUIDS.
func (v *volume) syncFromHere(flags uint64) {
	if v.st.Conn != wire.Connected || v.starting() || v.bothPrimary() {
		return
	}
	if v.r.peer.dialect.Nine {
		v.meetNineAgain()
		return
	}
	v.due.cause = causeDecided
	if flags&wire.UUIDDecided == 0 {
		v.due.cause = causeLeftoverBits
		v.logf(Info, "the out-of-sync blocks are copied from this node: both disks have the same generation, but the bitmap is not empty")
	}
	v.newCurrent()
	v.sendUUIDs(flags)
	if v.apply(state.SetConn(wire.WFBitMapS), true).Ok() {
		v.peer.disk = wire.UpToDate // so it thinks, until it has heard of this
		v.sendState()
		v.held.untilPeerIsOutdated()
	}
}

// unequal tells that blocks are marked that no resync is going to mend.
func (v *volume) unequal() bool { return v.seemsEqual() && v.dsk.meta.Bitmap().Count() > 0 }

// seemsEqual tells that both disks are good, and of one generation.
func (v *volume) seemsEqual() bool {
	b := v.dsk
	return !b.gone() && v.st.BothUpToDate() && b.meta.UUIDs().Bitmap == 0
}

// gotSyncUUID begins a resync from the peer.
func (v *volume) gotSyncUUID(x uint64) {
	r, b := v.r, v.dsk
	if b.gone() {
		return
	}
	if v.st.Conn == wire.Connected && r.cw != nil {
		v.due.uuid = x // the source may be ready before its consent has arrived on the other socket
		return
	}
	if v.source != nil || v.starting() { // a role changed while a handler held the handshake up, or the device grew
		r.lose(wire.NetworkFailure, "both nodes have started a resync as the source; reconnecting")
		return
	}
	if v.st.Conn != wire.WFSyncUUID && v.st.Conn != wire.Behind {
		v.ignoreSync()
		return
	}
	v.endVerify()
	connected, unblock := b.connectedScope(), r.block()
	from, cause := v.st.Conn, v.targetCause()
	r.helper("before-resync-target", v.nr, func(code int) {
		if !connected.active() || v.st.Conn != from {
			unblock()
			return
		}
		if code != 0 {
			v.logf(Info, "before-resync-target handler returned %d, dropping connection.", code)
			r.disconnected()
			return
		}
		v.discarded()
		own := b.meta.UUIDs()
		gi.StartAsTarget(&own, x, v.st.Role == wire.Primary)
		b.meta.SetUUIDs(own)
		v.logUUIDs("updated sync UUID")
		if b.invalidatedTarget(v.st.Disk) {
			b.sums.GiveUp(true)
		}
		t := newSyncTarget(v)
		if rc := v.apply(state.Join(state.SetConn(wire.SyncTarget), state.SetDisk(wire.Inconsistent)), true); !rc.Ok() {
			v.endResync()
			v.logf(Error, "State change failed: %s", rc.Text())
			unblock()
			return
		}
		t.logStart(cause)
		// What differs, and that the disk is of no use alone from now on, has to be on
		// record before anything of it is overwritten: if this node crashes in the
		// middle, the source has forgotten what it sent.
		b.meta.SyncSetBits(t.scope.doThen(t.start, unblock))
	})
}

// ignoreSync takes no part in a resync that the peer has begun. A source that hears that this disk is in sync ends it.
func (v *volume) ignoreSync() {
	v.logf(Info, "Ignoring SyncUUID packet in state %s", v.st.Conn)
	if v.st.Conn == wire.Connected {
		v.sendState()
	}
}

// logStart logs the start of the resync with its cause, and starts to record the progress.
func (rs *resync) logStart(cause resyncCause) {
	v := rs.v
	as := wire.SyncTarget
	if rs.isSource() {
		as = wire.SyncSource
	}
	v.logf(Info, "Resync cause: %s", cmp.Or(cause, causeUnknown))
	v.logf(Info, "Began resync as %s (will sync %d KB [%d bits set]).", as, rs.total*4, rs.total)
	rs.logUnprotected()
	if v.st.Paused() {
		rs.pausedAt = v.r.sched.Now()
	}
	rs.markSoon()
}
