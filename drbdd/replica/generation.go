package replica

import (
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/gi"
	"example.org/classicha.git/drbdd/replica/internal/currency"
	"example.org/classicha.git/drbdd/wire"
)

// nextGeneration begins a new generation, if the last one is not still that of the
// peer.
func (v *volume) nextGeneration() {
	if !v.data.Shared(v.situation()) {
		return
	}
	// Suspended is our own application: a Primary without a disk goes on writing here.
	if v.r.suspended() && !v.st.PeerMayWrite() {
		v.data.DeferGeneration()
		return
	}
	v.newCurrent()
	if !v.st.PeerMayWrite() || !v.r.peer.up {
		v.sendUUIDs(0)
		return
	}
	// The Primary relies on it: see heldAcks.untilPeerHasNewUUID.
	v.dsk.meta.SyncSuper(v.dsk.connectedScope().do(func() { v.sendUUIDs(0) }))
}

// newCurrent begins a new generation of the data, and holds back what relies on
// it until that is on disk: writes of the own application, and those of a peer that has
// no disk for them.
func (v *volume) newCurrent() {
	b := v.dsk
	if b.gone() {
		return
	}
	own := b.meta.UUIDs()
	if v.data.Rotate(&own, v.r.randomUUID(), v.st.Role == wire.Primary) {
		v.logf(Warn, "bm UUID was already set")
	}
	b.meta.SetUUIDs(own)
	v.persistCurrent(v.seen())
}

// replaceCurrent begins a new generation of data that the peer lacks already. A Primary that lost it, in
// the middle of a resync or without a disk, finds by the identifier that others have written since. The bitmap
// keeps its base, which is what the peer's disk has.
func (v *volume) replaceCurrent() {
	own := v.dsk.meta.UUIDs()
	gi.ReplaceCurrent(&own, v.r.randomUUID(), v.st.Role == wire.Primary)
	v.dsk.meta.SetUUIDs(own)
	v.persistCurrent(currency.OnlyHere) // The disk keeps no trace of the old UUID, so the next daemon could not find that one.
}

// persistCurrent writes the new current UUID to the super block, and holds the acknowledgements that rely on it until then.
// seen is what a successor must find meanwhile.
func (v *volume) persistCurrent(seen uint64) {
	b := v.dsk
	current := b.meta.UUIDs().Current
	b.deriveFlags()
	v.data.GenerationBegan(current, seen)
	v.logUUIDs("new current UUID")
	unblock := func() {}
	if v.st.PeerMayWrite() && v.r.peer.up {
		unblock = v.r.block()
	}
	persisted := b.scope().do(func() {
		if v.data.GenerationPersisted(current) {
			v.r.changed()
		}
	})
	b.meta.SyncSuper(func() {
		unblock()
		persisted()
		v.held.release(currency.NewUUIDNotOnDisk)
	})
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
	u := v.dsk.meta.UUIDs()
	v.logf(Info, "%s %016X:%016X:%016X:%016X", what, u.Current, u.Bitmap, u.History0, u.History1)
}

// reconnectAsSource starts a generation and drops the connection, so that every kind of peer takes this node for the source.
func (v *volume) reconnectAsSource(why string) {
	b := v.dsk
	old := b.meta.UUIDs().Current
	v.newCurrent()
	next := b.meta.UUIDs().Current
	b.meta.SyncSuper(b.scope().do(func() {
		if v.data.Awaits(old) {
			v.data.Await(next) // it is the same data
		}
	}))
	v.r.lose(wire.NetworkFailure, why)
}
