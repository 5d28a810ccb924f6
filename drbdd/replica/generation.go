package replica

import (
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/gi"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// generation is what the identifiers on disk do not tell of the present generation of the data. The peer may have it
// although they say that it lacks blocks: then whoever goes on alone begins the next one, or nobody would
// find out that both did.
type generation struct {
	peerSynced  bool   // the target of our resync was told that nothing is left, and may have ended it
	peerMayHave bool   // as far as the disk tells: this node forgot; or the peer has not heard yet of a resync
	due         bool   // the next one begins before I/O goes on
	begun       uint64 // how many have, in this life of the volume
}

// compared tells that it is known what the peer has.
func (g *generation) compared() { g.peerSynced, g.peerMayHave = false, false }

// shared tells that the current generation may be that of the peer's data, too: nobody
// writes to it alone, or two would, and neither would be found out.
func (v *volume) shared() bool {
	return v.dsk.super.UUIDs.Bitmap == 0 || v.generation.peerSynced || v.generation.peerMayHave
}

// nextGeneration begins a new generation, if the last one is not still that of the
// peer.
func (v *volume) nextGeneration() {
	if !v.shared() {
		return
	}
	// Suspended is our own application: a Primary without a disk goes on writing here.
	if v.r.suspended() && !v.peerMayWrite() {
		v.generation.due = true
		return
	}
	v.newCurrent()
	if !v.peerMayWrite() || !v.r.peer.up {
		v.sendUUIDs(0)
		return
	}
	// The Primary relies on it: see untilPeerRecords.
	v.dsk.syncSuper(v.dsk.connectedScope().do(func() { v.sendUUIDs(0) }))
}

// writesAlone is called for a write that a connected peer does not get, as its resync has not begun or it has no disk. If the
// generation is still that of the peer's disk, the next comparison would not show the write: the peer may have crashed as
// Primary, or have begun a generation of which it could not tell.
func (v *volume) writesAlone() {
	if (v.st.Conn == wire.WFBitMapS || v.st.Conn == wire.Connected && v.st.PDisk <= wire.Failed) && v.dsk.super.UUIDs.Bitmap == 0 {
		v.nextGeneration()
	}
}

// newCurrent begins a new generation of the data, and holds back what relies on
// it until that is on disk: writes of the own application, and those of a peer that has
// no disk for them.
func (v *volume) newCurrent() {
	b := v.dsk
	if b.gone() {
		return
	}
	x := v.r.randomUUID()
	if v.generation.peerSynced || v.generation.peerMayHave {
		v.generation.compared()
		b.super.UUIDs.ClearBitmap() // kept as history: the peer has it if it did not end the resync
	}
	if b.super.UUIDs.NewCurrent(x, v.st.Role == wire.Primary) {
		v.logf(Warn, "bm UUID was already set")
	}
	v.recordCurrent(x)
}

// replaceCurrent begins a new generation of data that the peer lacks already. A Primary that lost it, in
// the middle of a resync or without a disk, finds by the identifier that others have written since. The bitmap
// keeps its base, which is what the peer's disk has.
func (v *volume) replaceCurrent() {
	x := v.r.randomUUID()
	gi.ReplaceCurrent(&v.dsk.super.UUIDs, x, v.st.Role == wire.Primary)
	v.recordCurrent(x)
}

// recordCurrent puts the generation x on disk.
func (v *volume) recordCurrent(x uint64) {
	b := v.dsk
	v.generation.begun++
	b.super.Flags |= v.flagsIn(v.state()) & metadata.PeerOutdated
	v.exposed.goesOn(v.seen(), x)
	v.expose(b.super.UUIDs.Current)
	v.logUUIDs("new current UUID")
	v.gate.closed++
	let := func() {}
	if v.peerMayWrite() && v.r.peer.up {
		let = v.r.block()
	}
	b.syncSuper(func() {
		let()
		if v.exposed.unwritten == x && !b.gone() {
			v.exposed.unwritten = 0
			v.r.changed()
		}
		v.openGate()
	})
}

// followGeneration begins a new generation of the data when the peer's copy is
// lost while somebody writes.
func (v *volume) followGeneration(os, ns state.State) {
	b := v.dsk
	if b.gone() || ns.Disk != wire.UpToDate {
		return
	}
	had := os.PDisk >= wire.Inconsistent && os.PDisk != wire.Outdated && os.PDisk != wire.DUnknown
	lost := had && (ns.PDisk < wire.Inconsistent || ns.PDisk == wire.DUnknown || ns.PDisk == wire.Outdated) ||
		os.PDisk == wire.DUnknown && (ns.PDisk == wire.Diskless || ns.PDisk == wire.Failed || ns.PDisk == wire.Outdated)
	primary := ns.Role == wire.Primary || ns.Peer == wire.Primary
	// A Primary that has its disk back goes on without the peer, which may have begun a
	// generation of its own from this one.
	back := os.Role == wire.Primary && ns.Role == wire.Primary && os.Disk != wire.UpToDate && ns.Conn < wire.Connected
	served := ns.PDisk == wire.Diskless && ns.Peer == wire.Primary && os.Peer != wire.Primary
	if os.Conn < wire.Connected && ns.Role != wire.Primary && ns.PDisk <= wire.Failed {
		return // it is not known yet whether the peer goes on with this data
	}
	// The link may break before the first block of a resync to a peer of the same generation.
	cut := ns.Role == wire.Primary && os.Conn >= wire.Connected && ns.Conn < wire.Connected
	if lost && primary || served || back || cut {
		v.nextGeneration()
	}
}

// peerUUIDs are those the peer told, as a set.
func (v *volume) peerUUIDs() metadata.UUIDs {
	u := v.peer.uuids
	return metadata.UUIDs{Current: u.Current, Bitmap: u.Bitmap, History0: u.History0, History1: u.History1}
}

func (v *volume) setPeerUUIDs(u metadata.UUIDs) {
	p := v.peer.uuids
	p.Current, p.Bitmap, p.History0, p.History1 = u.Current, u.Bitmap, u.History0, u.History1
}

func (v *volume) logUUIDs(what string) {
	u := v.dsk.super.UUIDs
	v.logf(Info, "%s %016X:%016X:%016X:%016X", what, u.Current, u.Bitmap, u.History0, u.History1)
}
