package currency

import (
	"fmt"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// applications is the data that applications have seen. They continue with that data, with a generation that began
// from it, or not at all. This also holds after a restart of drbdd, and for a disk or a peer that comes later.
type applications struct {
	exposed   uint64 // the UUID of the generation that they see
	unwritten uint64 // a current UUID that may not be on disk yet, or 0
	before    uint64 // what they saw before that one
	awaited   uint64 // Seen of the previous daemon, whose applications wait for a promotion; or 0
	notOnPeer bool   // the peer lacks some of the data, which only a failed disk has
	notHere   bool   // the failed local disk lacks some of the data, even if the peer has reported no new generation
}

// Seen returns a UUID with these special meanings.
const (
	// OnlyHere replaces a generation that the peer has too, but without all that applications saw. No disk has this UUID.
	OnlyHere = 1
	// onOwnDisk is the lowest bit. It is set if applications saw the generation on the local disk, which may have continued
	// from it since. If they saw it on the peer's disk, what the local disk made of it is other data.
	onOwnDisk = 1
)

// continueWith records that the local disk begins a generation.
func (a *applications) continueWith(current, seen uint64) {
	if seen != 0 && Same(seen, a.exposed) {
		seen |= onOwnDisk
	}
	if a.awaited != 0 {
		a.awaited = seen
	}
	a.exposed, a.unwritten, a.before = current, current, seen
}

// Expose records that applications see the given generation from now on.
func (f *Facts) Expose(uuid uint64) { f.apps.exposed = uuid }

// Exposed returns the UUID of the generation that applications see.
func (f *Facts) Exposed() uint64 { return f.apps.exposed }

// Seen returns what the next daemon must find before it resumes the applications. That is never a generation which may
// not reach the disk. unconfirmed says that the peer can still lose a write that a Primary has acknowledged.
func (f *Facts) Seen(role wire.Role, disk wire.DiskState, unconfirmed bool) uint64 {
	a := &f.apps
	peerLacks := unconfirmed || (a.notOnPeer && disk != wire.UpToDate)
	switch {
	case a.awaited != 0:
		return a.awaited
	case role == wire.Primary && peerLacks:
		return OnlyHere
	case a.unwritten != 0 && Same(a.exposed, a.unwritten):
		return a.before
	case disk != wire.UpToDate:
		return a.exposed &^ onOwnDisk
	}
	return a.exposed
}

// PeerMissedWrite records that the peer may lack an acknowledged write. That matters if a Primary has no good disk.
func (f *Facts) PeerMissedWrite(s state.State) {
	if s.Role == wire.Primary && s.Disk != wire.UpToDate {
		f.apps.notOnPeer = true
	}
}

// DiskDegraded is called before the local disk stops being UpToDate, and records whether it has data that the peer lacks.
func (f *Facts) DiskDegraded(v Volume) { f.apps.notOnPeer = f.apps.notOnPeer || f.hasUnsentWrites(v) }

// hasUnsentWrites reports whether the good disk of a Primary has out-of-sync blocks. The peer's copy can have the same
// UUID, and still is not what the applications saw.
func (f *Facts) hasUnsentWrites(v Volume) bool {
	good := f.disk.compared && (v.Flags.Has(metadata.WasUpToDate) || f.disk.detaching)
	return v.Role == wire.Primary && good && v.OutOfSync
}

// PeerLacksWrites reports whether applications have seen data that only a failed local disk has.
func (f *Facts) PeerLacksWrites() bool { return f.apps.notOnPeer }

// Demoted records that the applications have closed the device, and reports whether that gives up data which the peer lacks.
func (f *Facts) Demoted() (gaveUp bool) {
	gaveUp, f.apps.notOnPeer = f.apps.notOnPeer, false
	return gaveUp
}

// WroteWithoutDisk records that a write was acknowledged after the local disk had failed.
func (f *Facts) WroteWithoutDisk() { f.apps.notHere = true }

// DiskLacksWrites reports whether WroteWithoutDisk was called since the local disk was last UpToDate.
func (f *Facts) DiskLacksWrites() bool { return f.apps.notHere }

// IsOn reports whether a local disk with the given current UUID has the data that applications have seen.
func (f *Facts) IsOn(current uint64) bool { return Same(f.apps.exposed, current) && !f.apps.notHere }

// Await records that applications wait for a promotion, and must then find the given result of Seen. With 0, none wait.
func (f *Facts) Await(seen uint64) { f.apps.awaited = seen }

// Waiting reports whether applications wait for a promotion.
func (f *Facts) Waiting() bool { return f.apps.awaited != 0 }

// Awaits reports whether applications wait for the given generation.
func (f *Facts) Awaits(uuid uint64) bool {
	return f.apps.awaited != OnlyHere && Same(uuid, f.apps.awaited)
}

// AwaitsGeneration reports whether applications wait for a generation that either disk could have.
func (f *Facts) AwaitsGeneration() bool { return f.Waiting() && f.apps.awaited != OnlyHere }

// Awaited describes the data that applications wait for.
func (f *Facts) Awaited() string {
	if f.apps.awaited == OnlyHere {
		return "data that may exist only on this node's disk"
	}
	return fmt.Sprintf("data with current UUID=%016X", f.apps.awaited)
}

// LacksAwaited reports whether a promotion would resume the waiting applications on other data than they have seen.
// upgrades says that the promotion also makes the local disk UpToDate.
func (f *Facts) LacksAwaited(v Volume, upgrades bool) bool {
	switch {
	case !f.Waiting():
		return false
	case !v.HasDisk:
		return v.PeerUUIDs == nil || (!f.Awaits(v.PeerUUIDs.Current) && !f.peerContinuedFromAwaited(v, v.Peer))
	case f.apps.awaited == OnlyHere:
		return false
	case v.Disk >= wire.Consistent || upgrades:
		// If they saw the data on this disk, the disk may be one generation ahead of what the previous daemon saved.
		continued := f.apps.awaited&onOwnDisk != 0 && f.Awaits(v.UUIDs.Bitmap)
		return !f.Awaits(v.UUIDs.Current) && !continued
	}
	return false
}

// FollowSecondPrimary lets the applications wait for the peer's generation, if the peer is a second Primary that began it
// from the awaited one. With two Primaries, applications expect the data to change.
func (f *Facts) FollowSecondPrimary(v Volume, peer wire.Role) {
	if f.peerContinuedFromAwaited(v, peer) {
		f.apps.awaited = v.PeerUUIDs.Current
	}
}

func (f *Facts) peerContinuedFromAwaited(v Volume, peer wire.Role) bool {
	secondPrimary := v.TwoPrimaries && peer == wire.Primary
	return f.Waiting() && secondPrimary && f.Awaits(v.PeerUUIDs.Bitmap)
}

// NeedsPeer reports whether applications on this node could only work with the peer's disk.
func (v Volume) NeedsPeer() bool { return v.Disk <= wire.Failed || v.OwnDisk() == wire.Inconsistent }

// RefusesPeer says why a Primary must not continue with a disk of the peer that has just appeared with the given current
// UUID. It returns "" if it may. DRBD checks this only for a Primary without a disk.
func (f *Facts) RefusesPeer(v Volume, current uint64) string {
	appears := v.Conn < wire.Connected || v.PDisk <= wire.Failed
	switch {
	case !appears || v.Role != wire.Primary || !v.NeedsPeer():
		return ""
	case !Same(f.apps.exposed, current):
		return fmt.Sprintf("Can only connect to data with current UUID=%016X", f.apps.exposed)
	case f.apps.notOnPeer:
		return "The peer lacks data that only this node's failed disk has. Attach the disk again, or make this node Secondary to discard that data."
	}
	return ""
}

// RefusesResync says why a resync from the peer must not replace the local data. It returns "" if it may. newer says that
// the UUIDs name the local disk as the newer one, and that only the disk states make the peer the source.
func (f *Facts) RefusesResync(v Volume, newer bool) string {
	switch {
	case f.Waiting() && !f.Awaits(v.PeerUUIDs.Current):
		return fmt.Sprintf("Applications are waiting for %s, so a resync must not replace it. Stop them, then make the resource Secondary.", f.Awaited())
	case v.Role != wire.Primary:
		return ""
	case v.Disk == wire.Outdated && f.apps.notOnPeer:
		// The peer began its generation when this disk failed, before it had all acknowledged writes.
		return "The peer lacks data that only this disk has, so a resync must not replace it. To discard that data, make this node Secondary."
	case v.Conn < wire.Connected && v.OwnDisk() < wire.Consistent && !Same(f.apps.exposed, v.PeerUUIDs.Current):
		// The peer began a generation while the nodes were apart: because this disk failed, or as a Primary that wrote other
		// data. The UUIDs look the same in both cases. A Primary whose disk is at least Consistent is left to rr-conflict.
		return fmt.Sprintf("Applications are using data with current UUID=%016X, and the peer may have changed it since. A resync must not replace data that is in use. "+
			"Stop the applications, then run drbdadm secondary and drbdadm connect on this node.", f.apps.exposed)
	case newer && v.Disk == wire.Inconsistent:
		return "Applications on this node have seen newer data than the peer has. Refusing a resync from the peer's older data, although this disk is Inconsistent."
	}
	return ""
}
