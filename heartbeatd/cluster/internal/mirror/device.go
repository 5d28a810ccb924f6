package mirror

import (
	"cmp"
	"strings"
	"time"
)

// hangLimits is how long each kind of hang may last before only a failover helps. systemd restarts a hung drbdd after
// 10 s. A stall must outlast DRBD's default ko-count of 42 s, which ends it if the peer is the cause.
var hangLimits = map[Suspension]time.Duration{
	SuspendedNoDaemon: 20 * time.Second,
	SuspendedResuming: 30 * time.Second,
	SuspendedStalled:  45 * time.Second,
}

// Device tracks whether the devices of one group hang or are lost.
type Device struct {
	promoted map[string]bool // The DRBD resources that have been Primary on this node.
	lost     string
	hung     MirrorView
	since    time.Time // The hang began at this time.
}

// Update takes the new state of the group's mirrors.
func (d *Device) Update(now time.Time, mirrors List) {
	if d.promoted == nil {
		d.promoted = map[string]bool{}
	}
	before := d.hung.Suspended
	d.lost, d.hung = "", MirrorView{}
	for _, m := range mirrors {
		if m.Primary {
			d.promoted[m.Resource()] = true
		}
		switch {
		case m.Suspended == SuspendedStalled && (m.Disk != "UpToDate" || strings.HasSuffix(m.WaitsFor, "the peer")):
			// The peer's disk hangs, so a failover would not help.
		case hangLimits[m.Suspended] > 0:
			d.hung = m
		case m.Suspended == "" && m.Problem == "" && !m.Primary && d.promoted[m.Resource()]:
			d.lost = cmp.Or(d.lost, m.Resource())
		}
	}
	if before == "" || (before == SuspendedStalled) != (d.hung.Suspended == SuspendedStalled) {
		d.since = now
	}
}

// Idle records that the group does not use the devices now, or is not managed, so the time until now does not count.
func (d *Device) Idle(now time.Time) { d.since = now }

// Lost returns a DRBD resource that was Primary, and is now Secondary without any application waiting for it.
func (d *Device) Lost() string { return d.lost }

// Hung returns a mirror that has hung for longer than its limit.
func (d *Device) Hung(now time.Time) (MirrorView, bool) {
	return d.hung, d.hung.Suspended != "" && now.Sub(d.since) >= hangLimits[d.hung.Suspended]
}
