package replica

import (
	"slices"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// A failed disk normally returns only beside an UpToDate peer. This file has the exception: a disk that failed with the
// only current data. The attach grants nothing: as after a reboot, the super block and the failure record decide its state.

const (
	lastCopyPause = 10 * time.Second // There is no back-off, because no node can serve without this disk.
	refusalPause  = 5 * time.Second  // between two handshakes that fail because a disk is missing
)

// followLastCopy is called after each change of the state.
func (v *volume) followLastCopy(os, ns state.State) {
	d := &v.eviction
	switch {
	case ns.PeerServes() || ns.Peer == wire.Primary || ns.Disk > wire.Negotiating && ns.Disk != wire.Consistent:
		d.lastCopy = false
	case os.Disk == wire.UpToDate && ns.Disk == wire.Failed:
		flags := v.dsk.meta.WrittenFlags() & v.dsk.meta.Flags()
		peerFailedFirst := os.Role == wire.Primary && os.PDisk <= wire.Failed
		d.lastCopy = flags.Has(metadata.WasUpToDate) && (flags.Has(metadata.PeerOutdated) || peerFailedFirst)
	}
}

// awaitsLastCopy reports whether the only current data is on a failed disk that will be attached again.
func (v *volume) awaitsLastCopy() bool {
	d := &v.eviction
	return v.r.evict.limit > 0 && d.lastCopy && d.fault != "" && v.dsk.gone() && !v.record.behind && !v.data.DiskLacksWrites()
}

// awaitsLastCopy reports whether the node must not connect. Without its disk it cannot show that the peer's data is old,
// so a handshake would either be refused, or let this node be promoted with that data.
func (r *Resource) awaitsLastCopy() bool {
	return slices.ContainsFunc(r.vols, (*volume).awaitsLastCopy)
}

// readmitObstacle returns VolumeView.ReadmitObstacle. A failed disk may have lost its cache. Without a resync, applications
// must therefore recover as after a power cut; their next flush would otherwise confirm writes that are gone.
func (v *volume) readmitObstacle() string {
	switch {
	case v.st.PDisk == wire.UpToDate:
		return ""
	case !v.awaitsLastCopy():
		return "no peer with an UpToDate disk is connected"
	case v.st.Role == wire.Primary && v.eviction.unflushed:
		return "it may have lost unflushed writes, so this node must become Secondary first"
	}
	return ""
}

// refuseHandshake ends the connection. The node becomes StandAlone as in DRBD, unless the cause is a missing disk and
// such disks are attached again automatically.
func (e *eviction) refuseHandshake(diskMissing bool) {
	if e.limit == 0 || !diskMissing {
		e.r.disconnected()
		return
	}
	e.refusedUntil = e.r.sched.Now().Add(refusalPause)
	e.r.lose(wire.NetworkFailure, "the disk with the current data is detached; connecting again later")
}
