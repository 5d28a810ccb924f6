package mirror

import (
	"cmp"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/internal/wording"
)

// hangLimits is how long each kind of hang may last before only a failover helps. systemd restarts a hung drbdd after
// 10 s. A stall must outlast DRBD's default ko-count of 42 s, which ends it if the peer is the cause.
var hangLimits = map[model.Suspension]time.Duration{
	model.SuspendedNoDaemon: 20 * time.Second,
	model.SuspendedResuming: 30 * time.Second,
	model.SuspendedStalled:  45 * time.Second,
}

// Device tracks whether the devices of one group hang or are lost.
type Device struct {
	promoted   map[string]bool // The DRBD resources that have been Primary on this node.
	lost       string
	noData     string // This mirror had no usable copy on either node, and has not regained one.
	noDataDisk string // This is the state of its local disk.
	repaired   string
	lastCopy   bool // A Primary has lost the disk with the only current data.
	restarted  bool // The group has been restarted since then.
	hung       model.MirrorView
	since      time.Time // The hang began at this time.
}

// Update takes the new state of the group's mirrors.
func (d *Device) Update(now time.Time, mirrors List) {
	if d.promoted == nil {
		d.promoted = map[string]bool{}
	}
	before := d.hung.Suspended
	d.lost, d.hung, d.lastCopy = "", model.MirrorView{}, false
	for _, m := range mirrors {
		if m.Primary {
			d.promoted[m.Resource()] = true
		}
		d.followData(m)
		switch {
		case m.Suspended == model.SuspendedStalled && (m.Disk != "UpToDate" || m.WaitsFor == wording.WaitsForPeer || m.WaitsFor == wording.WaitsForBoth):
			// The peer's disk hangs, so a failover would not help. arbiter.Storage covers the faults of a node without a disk.
		case hangLimits[m.Suspended] > 0:
			d.hung = m
		case m.Suspended == "" && m.Problem == "" && !m.Primary && d.promoted[m.Resource()]:
			d.lost = cmp.Or(d.lost, m.Resource())
		case m.Suspended == "" && m.Primary && m.LastCopy:
			d.lost, d.lastCopy = cmp.Or(d.lost, m.Resource()), true
		}
	}
	d.restarted = d.restarted && d.lastCopy
	if before == "" || (before == model.SuspendedStalled) != (d.hung.Suspended == model.SuspendedStalled) {
		d.since = now
	}
}

func (d *Device) followData(m model.MirrorView) {
	switch usable := m.Disk == "UpToDate" || m.PeerDisk == "UpToDate"; {
	case !usable && arbiter.NoCopy(m.Disk) && m.Suspended == "":
		d.noData, d.noDataDisk, d.repaired = m.Name, m.Disk, ""
	case !usable && d.noData == m.Name && m.Disk == "Consistent" && d.noDataDisk != m.Disk: // Only a promotion shows whether it is usable.
		d.noDataDisk, d.repaired = m.Disk, m.Resource()
	case usable && d.noData == m.Name:
		d.noData, d.repaired = "", m.Resource()
	}
}

// LacksData reports whether a mirror has no usable copy, so that its requests fail.
func (d *Device) LacksData() bool { return d.noData != "" }

// Repaired returns a DRBD resource that has regained usable data since the last call of Reopened.
func (d *Device) Repaired() string { return d.repaired }

// NeedsRestart reports whether a restart of the group would achieve more than the last one did.
func (d *Device) NeedsRestart() bool { return d.repaired != "" || d.lastCopy && !d.restarted }

// Reopened records that the group starts anew on its devices.
func (d *Device) Reopened() { d.repaired, d.restarted = "", d.lastCopy }

// Idle records that the group does not use the devices now, or is not managed, so the time until now does not count.
func (d *Device) Idle(now time.Time) { d.since = now }

// Lost returns a DRBD resource that was Primary, and is now Secondary without any application waiting for it.
// A Primary whose last good disk has failed counts too, because drbdd may need a demotion to attach that disk again.
func (d *Device) Lost() string { return d.lost }

// Hung returns a mirror that has hung for longer than its limit.
func (d *Device) Hung(now time.Time) (model.MirrorView, bool) {
	return d.hung, d.hung.Suspended != "" && now.Sub(d.since) >= hangLimits[d.hung.Suspended]
}
