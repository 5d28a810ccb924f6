package replica

import (
	"fmt"

	"example.org/classicha.git/drbdd/replica/gi"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// ResyncMarked copies only the blocks that are out of sync, in the direction that the operator has chosen:
// invalidate --reset-bitmap=no, or with KeepLocal invalidate-remote --reset-bitmap=no.
type ResyncMarked struct {
	Vol       int
	KeepLocal bool
}

func (ResyncMarked) verb() {}

// KeepLocalCommand is the command that overwrites the peer's copy of the blocks that verify marked.
func KeepLocalCommand(object string) string {
	return "drbdadm invalidate-remote --reset-bitmap=no " + object
}

// KeepPeerCommand is the command that overwrites this node's copy of the blocks that verify marked.
func KeepPeerCommand(object string) string { return "drbdadm invalidate --reset-bitmap=no " + object }

// object is the volume as drbdadm names it.
func (v *volume) object() string { return fmt.Sprintf("%s/%d", v.r.name, v.nr) }

// resyncMarked carries out ResyncMarked. Two nodes that decided at the same moment would both be the source, or both
// be Inconsistent. So each node announces its decision, waits until the peer has read the announcement, and gives up
// if it has read one of the peer by then.
func (v *volume) resyncMarked(id uint64, keepLocal bool) {
	r := v.r
	if v.refusesDecision(id, keepLocal) {
		return
	}
	if !v.peer.extended {
		v.startDecided(id, keepLocal)
		return
	}
	v.sendUUIDs(wire.UUIDDecided)
	r.cluster(v, state.Change{}, func(rc wire.Result) {
		switch {
		case v.refusesDecision(id, keepLocal):
		case !rc.Ok():
			r.reply(id, rc, "another state change was in progress; repeat the command")
		default:
			v.startDecided(id, keepLocal)
			return
		}
		if v.seemsEqual() && !v.starting() { // otherwise a resync or an attach ends the announcement
			v.sendUUIDs(0)
		}
	})
}

// refusesDecision answers the command if the marked blocks cannot be copied now.
func (v *volume) refusesDecision(id uint64, keepLocal bool) bool {
	r := v.r
	switch {
	case v.dsk.gone():
		r.failed(id, errNoDisk, "attach the disk first: drbdadm attach "+v.object())
	case v.st.Conn < wire.Connected:
		r.reply(id, wire.NeedConnection, "--reset-bitmap=no needs the peer; connect first: drbdadm up "+r.name+" or drbdadm connect "+r.name)
	case v.st.Conn > wire.Connected || v.starting():
		r.reply(id, wire.ResyncRunning, "a resync or verify is running; repeat the command after drbdadm wait-sync "+v.object())
	case !v.seemsEqual():
		r.reply(id, wire.NoUpToDateDisk, "--reset-bitmap=no needs two UpToDate disks; see drbdadm status "+r.name)
	case v.peer.decided:
		r.reply(id, wire.ConcurrentStateChange, "a resync direction is being chosen on the peer at the same time; repeat the command on one node only")
	case !keepLocal && r.peer.dialect.Nine:
		r.failed(id, errInvalidRequest, "the peer runs DRBD 9, which does not start a resync at this node's request; "+
			"make the peer Primary, write to the device, then run drbdadm disconnect "+r.name+" and drbdadm connect "+r.name+" here")
	default:
		return v.refusesPrimaryTarget(id, keepLocal)
	}
	return true
}

// refusesPrimaryTarget answers a command that would replace blocks on a Primary. Its applications and its page
// cache have seen the present content, and would not notice the change.
func (v *volume) refusesPrimaryTarget(id uint64, keepLocal bool) bool {
	who, where, role := "this node", "here", v.st.Role
	if keepLocal {
		who, where, role = "the peer", "there", v.st.Peer
	}
	if role != wire.Primary {
		return false
	}
	v.r.reply(id, wire.DeviceInUse, fmt.Sprintf("%s is Primary, and its data must not change under an open device; "+
		"switch over, or stop its services and run drbdadm secondary %s %s; then repeat the command", who, v.r.name, where))
	return true
}

// refusesFullSync answers invalidate or invalidate-remote if it would replace blocks on a Primary that are known to differ.
func (v *volume) refusesFullSync(id uint64, keepLocal bool) bool {
	n, _ := v.dsk.countUndecided()
	return n > 0 && v.idleAndEqual() && v.refusesPrimaryTarget(id, keepLocal)
}

// startDecided starts the resync with the means of DRBD 8.4, so that every peer takes part. The source wins by a new
// generation; the target loses by an Inconsistent disk. Either one fixes the direction if the resync is interrupted.
func (v *volume) startDecided(id uint64, keepLocal bool) {
	b := v.dsk
	v.release(keepLocal, "the operator chose this direction")
	if keepLocal {
		v.syncFromHere(wire.UUIDDecided)
	} else {
		v.sendUUIDs(wire.UUIDDecided)
		v.due.cause = causeDecided
		v.apply(state.Join(state.SetConn(wire.WFBitMapT), state.SetDisk(wire.Inconsistent)), true)
		v.sendState()
	}
	b.meta.SyncSuper(nil)
	b.meta.SyncBitmap(func() { b.meta.SyncSuper(func() { v.r.reply(id, wire.Success) }) })
}

// release hands the undecided blocks to the resync that is about to start.
func (v *volume) release(fromHere bool, why string) {
	b, n := v.dsk, uint64(0)
	for _, d := range b.undecided.blocks.Runs() {
		b.meta.MarkFound(d.First, d.N)
		b.taint(d.First, d.N)
		b.sums.Forget(d.First*8, d.N*8) // the operator's choice overrides a checksum
		n += d.N
	}
	b.unprotect(0, b.meta.Bitmap().Bits())
	if n > 0 {
		v.logf(Warn, "Copying %d KiB that verify found to differ %s: %s", n*4, direction(fromHere), why)
	}
}

// noteDisconnect is called for the command disconnect. With DRBD 8.4, operators repair what verify found by disconnect and
// connect, which copies from the Primary. That counts as a decision here too. A restart, a detach or a role change between
// the two commands cancels it, and a connection that is lost or ended by down is no decision.
func (r *Resource) noteDisconnect() {
	for _, v := range r.vols {
		if b := v.dsk; !b.gone() && v.st.Conn >= wire.Connected {
			b.undecided.reconnect = v.st.Role != v.st.Peer
		}
	}
}

// cancelReconnect is called when the role changes, and when the disconnect was refused.
func (v *volume) cancelReconnect() {
	if b := v.dsk; b != nil {
		b.undecided.reconnect = false
	}
}

// followDecision is called when a state of the peer has been applied, and before the bitmaps are exchanged. It releases the
// undecided blocks if the operator has chosen the direction on the peer, or by disconnect and connect.
func (v *volume) followDecision(os state.State) {
	b, s := v.dsk, v.st
	if b.gone() || s.Conn < wire.Connected {
		return
	}
	source, target := s.Conn == wire.WFBitMapS, s.Conn == wire.WFBitMapT
	if os.Conn == wire.Connected && v.peer.decided && (source || target) {
		v.peer.decided = false
		v.release(source, "the operator chose this direction on the peer")
	}
	if os.Conn >= wire.Connected {
		return
	}
	equal := v.idleAndEqual()
	fromHere := s.Role == wire.Primary && (source || equal)
	fromPeer := s.Peer == wire.Primary && target
	switch {
	case b.undecided.reconnect && s.Role != s.Peer && (fromHere || fromPeer):
		v.release(fromHere, "disconnect followed by connect copies from the Primary")
	case equal:
		v.logUndecided()
	}
	b.undecided.reconnect = false
}

// resyncReason is the log line that explains the result of a handshake. The generation identifiers cannot tell a peer that
// went on alone from one that has started a resync on an established connection.
func (v *volume) resyncReason(d gi.Decision, ps state.State) string {
	switch {
	case !v.inSyncBefore(d):
		return d.Why
	case v.peer.decided && d.Conn == wire.WFBitMapS:
		return "the out-of-sync blocks are copied from this node: the operator chose this direction on the peer"
	case v.peer.decided:
		return "the out-of-sync blocks are copied from the peer: the operator chose this direction on the peer"
	case ps.Conn == wire.WFBitMapS && d.Conn == wire.WFBitMapT:
		return "the out-of-sync blocks are copied from the peer: the peer has started a resync of them"
	}
	return d.Why
}

// idleAndEqual reports whether the disks seem to be equal, and no resync or verify is running.
func (v *volume) idleAndEqual() bool { return v.st.Conn == wire.Connected && v.seemsEqual() }
