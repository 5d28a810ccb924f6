package replica

import (
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/gi"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// This file decides whether a disk was reverted to an earlier state, from the counters of confirm.go, and what follows.

// announced is what a node has sent about its disk for a handshake.
type announced struct {
	*metadata.Confirmations
	uuids     wire.UUIDs
	primary   bool
	continued bool // It has been attached since its last confirmation.
}

func (a announced) hasWritesBeyond(other announced) bool {
	wroteAlone := a.uuids.Bitmap != 0 && (a.uuids.DirtyBits > 0 || a.primary)
	return wroteAlone && !a.ContainedIn(other.Confirmations, a.uuids.Current)
}

// reversion judges a disk. Both nodes compute the same.
func reversion(disk, other announced) gi.Reversion {
	behind, written := disk.Behind(other.Confirmations), disk.hasWritesBeyond(other)
	// An image that was taken after the last confirmation has the same counter as its original.
	if disk.Own == other.Own && disk.Peer.Disk != 0 && other.Peer.Disk != 0 {
		switch {
		case disk.continued != other.continued:
			behind = other.continued
		case written && other.hasWritesBeyond(disk):
			return gi.Cloned
		default:
			behind = other.hasWritesBeyond(disk)
		}
	}
	switch {
	case !behind:
		return gi.NotReverted
	case written:
		return gi.RevertedAndWritten
	}
	return gi.Reverted
}

// findReverted adds to a handshake which disks were reverted, and logs them.
func (v *volume) findReverted(in *gi.Input, ps state.State) {
	own, peer := new(v.dsk.meta.Confirmations()), v.peer.confirmations
	if peer == nil {
		return
	}
	told := wire.UUIDs{Current: in.Self.Current, Bitmap: in.Self.Bitmap, DirtyBits: in.CommBits}
	ours := announced{own, told, in.SelfPrimary && in.Disk != wire.Negotiating, v.dsk.confirmer.advanced}
	theirs := announced{peer, in.Peer, in.PeerPrimary && ps.Disk != wire.Negotiating, !v.peer.reattached}
	in.SelfReverted, in.PeerReverted = reversion(ours, theirs), reversion(theirs, ours)
	v.peer.disputed = in.SelfReverted != gi.NotReverted || in.PeerReverted != gi.NotReverted
	if in.SelfReverted == gi.Cloned {
		v.logf(Warn, "One disk is an image of the other, and nothing shows which one is the original")
		return
	}
	if in.SelfReverted != gi.NotReverted {
		v.logReverted("This node's", own.Own, peer.Peer)
	}
	if in.PeerReverted != gi.NotReverted {
		v.logReverted("The peer's", peer.Own, own.Peer)
	}
}

func (v *volume) logReverted(whose string, has, confirmed metadata.Confirmation) {
	when := func(c metadata.Confirmation) string { return time.Unix(0, int64(c.Counter)).UTC().Format(time.RFC3339) }
	if has.Counter == metadata.BeforeAll {
		v.logf(Warn, "%s disk was written directly, and is treated like one that was reverted to an earlier state", whose)
		return
	}
	if has.Disk != confirmed.Disk {
		v.logf(Warn, "%s disk was reverted to an earlier state: it is an image of the other node's disk or of a replaced one, from %s or later", whose, when(has))
		return
	}
	v.logf(Warn, "%s disk was reverted to an earlier state: its last confirmation is from %s, but it has sent one from %s", whose, when(has), when(confirmed))
}

// attaching outdates a disk that was reverted without the state directory. It could otherwise be promoted before the
// nodes connect.
func (c *confirmer) attaching(stored metadata.Confirmation) {
	own := c.b.meta.Confirmations().Own
	c.behindShell = own.Disk == stored.Disk && own.Counter < stored.Counter
	if c.behindShell {
		c.b.v.logReverted("This node's", own, stored)
		c.b.v.data.OutdatedWhileDetached()
	}
}

// noteReverted records the result of a handshake. It comes before anything can end the connection.
func (v *volume) noteReverted(in *gi.Input, d gi.Decision) {
	b := v.dsk
	if b.gone() || in.DryRun {
		return
	}
	b.confirmer.splitBy = ""
	if !d.OK && in.RevertedSplit() {
		b.splitByRevert(in)
	}
	switch {
	case in.SelfReverted != gi.NotReverted && in.SelfReverted != gi.Cloned && d.Conn != wire.WFBitMapS:
		v.data.Reverted(true)
		b.deriveFlags()
		v.dsk.meta.SyncSuperSoon()
		v.r.sched.Soon(v.outdateReverted)
	case d.OK:
		v.data.Reverted(false)
	}
	if in.SelfReverted == gi.Reverted && d.Conn == wire.WFBitMapT {
		// The bits that are about to be set must not look like writes at the next handshake.
		record := b.meta.Confirmations()
		record.Yield(b.meta.UUIDs().Current)
		b.meta.SetConfirmations(record)
	}
}

// splitByRevert records a split brain. The newer disk marks all blocks, because it does not know which of them it has
// changed since the peer's state. Without bits it would look like the copy that can be discarded at no cost.
func (b *backing) splitByRevert(in *gi.Input) {
	b.v.r.changes++
	b.confirmer.direct = b.meta.Confirmations().Own.Counter == metadata.BeforeAll || b.v.peer.confirmations.Own.Counter == metadata.BeforeAll
	switch {
	case in.SelfReverted == gi.NotReverted:
		b.confirmer.splitBy = "peer"
		b.markAll(nil)
	case in.PeerReverted == gi.NotReverted:
		b.confirmer.splitBy = "local"
	default:
		b.confirmer.splitBy = "both"
	}
}

// outdateReverted makes a reverted disk Outdated as soon as no application uses it.
func (v *volume) outdateReverted() {
	s := v.st
	if !v.data.IsReverted() || v.dsk.gone() || s.Disk == wire.Negotiating {
		return
	}
	if s.Disk > wire.Outdated {
		if s.Role == wire.Primary || s.Peer == wire.Primary && s.PDisk <= wire.Failed {
			return
		}
		v.apply(state.SetDisk(wire.Outdated), true)
		if s.Conn >= wire.Connected {
			v.sendState()
		}
	}
	v.data.Reverted(false)
}

// copyDemotions records that the disk has the data of the peer's disk.
func (b *backing) copyDemotions() {
	if peer := b.v.peer.confirmations; peer != nil {
		record := b.meta.Confirmations()
		record.Demotions = peer.Demotions
		b.meta.SetConfirmations(record)
	}
}

// markAllForReverted prepares the full sync between a reverted disk and its peer. What the target knows about its blocks is
// void. The checksums of a source that was not reverted still hold, and protect the only good copy.
func (b *backing) markAllForReverted(in *gi.Input, d gi.Decision) {
	if d.Conn == wire.WFBitMapT || in.SelfReverted != gi.NotReverted {
		b.forgetAll()
	}
	b.markAll(nil)
}

// followConfirmations is called after each change of the state.
func (b *backing) followConfirmations(os, ns state.State) {
	v, c := b.v, b.meta.Confirmations()
	switch {
	case ns.Disk < wire.Inconsistent:
		return
	case ns.Role == wire.Primary:
		c.Settled = 0
	case os.Role == wire.Primary && b.meta.UUIDs().Bitmap != 0 && c.Own.Disk != 0:
		copy(c.Demotions[1:], c.Demotions[:])
		// A snapshot with memory repeats the random numbers, but not the time.
		c.Demotions[0], c.Settled = v.r.randomUUID()^uint64(v.r.sched.Now().UnixNano()), b.meta.UUIDs().Current
	}
	if peer := v.peer.confirmations; peer != nil && ns.SyncTarget() && peer.Behind(&c) {
		c.Peer = metadata.Confirmation{} // the operator has chosen the reverted disk
	}
	b.meta.SetConfirmations(c)
	if b.confirmer.behindShell && ns.Disk == wire.UpToDate { // after a resync or primary --force
		b.confirmer.behindShell = false
		v.recordConfirmation(metadata.Confirmation{})
	}
	if ns.Conn >= wire.Connected {
		b.confirmer.splitBy = ""
	}
	if v.data.IsReverted() {
		v.r.sched.Soon(v.outdateReverted)
	}
	if os.Conn != ns.Conn || os.Role != ns.Role || os.Disk != ns.Disk || os.PDisk != ns.PDisk {
		b.confirmer.follow()
	}
}
