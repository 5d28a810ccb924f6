package replica

import (
	"slices"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/internal/currency"
	"example.org/classicha.git/drbdd/wire"
)

// This file connects a volume to volume.data, the model of which disk has which data. See package currency.

// situation returns what the model reads of the volume.
func (v *volume) situation() currency.Volume {
	s := currency.Volume{State: v.state(), PeerUUIDs: v.peer.uuids, PeerReported: v.peer.said.Disk, TwoPrimaries: v.r.twoPrimaries()}
	if b := v.dsk; b != nil {
		s.HasDisk, s.OutOfSync, s.AttachDisk = !b.failed, b.meta.Bitmap().Count() > 0, b.attachDisk
		s.Flags, s.UUIDs = b.meta.Flags(), b.meta.UUIDs()
	}
	return s
}

// deriveFlags takes the flags of the super block from the model, and reports whether they have changed. It is the only
// function that sets or clears WasUpToDate and PeerOutdated. Call it after recording a fact that can clear one of them,
// and wait for the super block before the peer can act on that fact.
func (b *backing) deriveFlags() (changed bool) {
	s := b.v.situation()
	s.Flags = b.meta.Flags() // the disk may not be that of the volume yet
	b.meta.SetFlags(b.v.data.Flags(s))
	return b.meta.Flags() != s.Flags
}

// persistState writes the flags that follow from a new state.
func (b *backing) persistState() {
	v := b.v
	if v.st.Disk < wire.Negotiating {
		return
	}
	v.data.StateChanged(v.st)
	if !b.deriveFlags() {
		return
	}
	startsLog := b.meta.Flags().Has(metadata.PrimaryInd) && !b.meta.WrittenFlags().Has(metadata.PrimaryInd)
	if startsLog && v.st.Role != wire.Primary && v.r.peer.up {
		// From now on this node's activity log covers the peer's writes. They wait until a restart would apply that log.
		b.meta.SyncSuper(v.r.block())
	} else {
		v.dsk.meta.SyncSuperSoon()
	}
}

// seen returns what the next daemon must find before it resumes the applications.
func (v *volume) seen() uint64 {
	// With its connection, the peer loses the writes that it has not processed.
	var unconfirmed bool
	switch {
	case v.st.Role != wire.Primary:
	case v.st.Disk == wire.UpToDate:
		unconfirmed = v.r.net != nil && v.r.net.Protocol == 'A'
	default:
		unconfirmed = slices.ContainsFunc(v.r.tl.reqs, func(q *appReq) bool { return q.v == v && q.unpromised() })
	}
	return v.data.Seen(v.st.Role, v.st.Disk, unconfirmed)
}

// publishSeen counts a change of seen as a change of the view, whatever caused it. The shell then saves it for the next
// daemon, which would otherwise resume the applications on a disk that lacks their latest writes.
func (v *volume) publishSeen() {
	if s := v.seen(); s != v.published {
		v.published = s
		v.r.changes++
	}
}
