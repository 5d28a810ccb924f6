package replica

import (
	"fmt"
	"slices"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/gi"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// exposed is the data that applications have seen, by the identifier of its generation. They go on with that, with what
// began from it, or not at all: also after a new start, and on a disk that is attached or a peer that is met later.
type exposed struct {
	uuid      uint64
	unwritten uint64 // a generation that is not on disk, as far as is known
	before    uint64 // what was seen before that
	notOnPeer bool   // the peer lacks some of it, which only a disk that failed has
	notHere   bool   // the disk that failed lacks some of it, whether the peer has told of a new generation or not
	awaited   uint64 // seen() of a predecessor whose applications wait, until the first promotion
	published uint64 // seen() after the last Step
}

// onDisk tells whether the own disk has that data when it is attached again.
func (e *exposed) onDisk(s *metadata.Superblock) bool {
	return e.uuid&^1 == s.UUIDs.Current&^1 && !e.notHere
}

// expose tells that applications see the generation x from now on.
func (v *volume) expose(x uint64) { v.exposed.uuid = x }

// onlyHere is told instead of a generation that the peer has too, but not all of what
// applications saw of it. No disk has this identifier.
const onlyHere = 1

// ownDisk is set in a generation that applications saw on the own disk, which may have gone on from it since. If they saw it on the
// peer's, what the own one made of it is other data.
const ownDisk = 1

// goesOn is called when the own disk begins the generation x.
func (e *exposed) goesOn(seen, x uint64) {
	if seen != 0 && seen&^1 == e.uuid&^1 {
		seen |= ownDisk
	}
	if e.before, e.unwritten = seen, x; e.awaited != 0 {
		e.awaited = seen
	}
}

// seen is what applications know, here or left waiting by a predecessor. A successor
// looks for that: a generation that may not get to the disk is none. The last bit tells that it is the own disk's.
func (v *volume) seen() uint64 {
	switch {
	case v.exposed.awaited != 0:
		return v.exposed.awaited
	case v.st.Role == wire.Primary && v.peerMayLack():
		return onlyHere
	case v.exposed.unwritten != 0 && v.exposed.uuid&^1 == v.exposed.unwritten&^1:
		return v.exposed.before
	case v.st.Disk != wire.UpToDate:
		return v.exposed.uuid &^ ownDisk
	}
	return v.exposed.uuid
}

// publishSeen counts a change of seen as a change of the view, whatever caused it. The shell then saves it for the next
// daemon, which would otherwise resume the applications on a disk that lacks their latest writes.
func (v *volume) publishSeen() {
	if s := v.seen(); s != v.exposed.published {
		v.exposed.published = s
		v.r.changes++
	}
}

// peerMayLack tells whether a peer of the same generation may lack what was completed: with
// the session it loses what it has not processed.
func (v *volume) peerMayLack() bool {
	if v.st.Disk == wire.UpToDate {
		return v.r.net != nil && v.r.net.Protocol == 'A'
	}
	return v.exposed.notOnPeer || slices.ContainsFunc(v.r.tl.reqs, func(q *appReq) bool { return q.v == v && q.unpromised() })
}

// diskLost notes whether the disk b, which is not good any more, had something that the peer lacks.
func (v *volume) diskLost(b *backing) {
	v.exposed.notOnPeer = v.exposed.notOnPeer || v.peerLacks(b)
}

// peerLacks tells that the good disk b of a Primary has marked blocks. Only this disk has them: the
// peer's copy has the same identifier and is not what the application saw. A disk that is still being compared tells nothing.
func (v *volume) peerLacks(b *backing) bool {
	return v.st.Role == wire.Primary && b.inUse && b.bm.Count() > 0 && (b.super.Flags.Has(metadata.WasUpToDate) || b.leaving)
}

// awaits tells whether x is the generation that applications wait for since a predecessor.
func (v *volume) awaits(x uint64) bool {
	return v.exposed.awaited != onlyHere && x&^1 == v.exposed.awaited&^1
}

// awaited is that in words.
func (v *volume) awaited() string {
	if v.exposed.awaited == onlyHere {
		return "data that may exist only on this node's disk"
	}
	return fmt.Sprintf("data with current UUID=%016X", v.exposed.awaited)
}

// lacksAwaited tells that a promotion by c would go on with other data than what
// applications have open since the last daemon ended: this disk may be good, but
// it was the peer's that they saw. If it was this one, it may be a generation ahead of what is
// known of it, which began from that.
func (v *volume) lacksAwaited(c state.Change) bool {
	switch b := v.dsk; {
	case v.exposed.awaited == 0:
		return false
	case b.gone():
		u := v.peer.uuids
		return u == nil || !v.awaits(u.Current) && !v.wentOnFromAwaited(v.st.Peer)
	case v.exposed.awaited == onlyHere:
		return false
	case v.st.Disk >= wire.Consistent || c.Mask&wire.DiskMask != 0:
		u := b.super.UUIDs
		return !v.awaits(u.Current) && (v.exposed.awaited&ownDisk == 0 || !v.awaits(u.Bitmap))
	}
	return false
}

// wentOnFromAwaited tells that the peer is a second Primary, whose data began from what applications wait for here. With
// two Primaries they expect that it changes.
func (v *volume) wentOnFromAwaited(peer wire.Role) bool {
	return v.exposed.awaited != 0 && v.r.twoPrimaries() && peer == wire.Primary && v.awaits(v.peer.uuids.Bitmap)
}

// peerWentOnUnseen reports whether this Primary meets a peer whose generation began while the two were apart. The peer
// may have begun it because this disk failed, or as a Primary that wrote other data; the identifiers look the same. A
// Primary whose disk is at least Consistent is left to rr-conflict.
func (v *volume) peerWentOnUnseen() bool {
	own := v.st.Disk
	if own == wire.Negotiating {
		own = v.dsk.attachDisk
	}
	meets := v.st.Role == wire.Primary && v.st.Conn < wire.Connected
	return meets && own < wire.Consistent && v.exposed.uuid&^1 != v.peer.uuids.Current&^1
}

// outdateOvertaken is called when a new daemon has refused the peer's data because applications wait for this disk's.
// If the peer's is newer, resuming them here would knowingly start a split brain, so the disk becomes Outdated.
func (v *volume) outdateOvertaken(d gi.Decision) {
	older := d.Compare.Result == -1 || d.Compare.Result == -2
	waits := v.exposed.awaited != 0 && v.exposed.awaited != onlyHere
	if older && waits && v.st.Role != wire.Primary && v.st.Disk > wire.Outdated {
		v.apply(state.SetDisk(wire.Outdated), true)
	}
}
