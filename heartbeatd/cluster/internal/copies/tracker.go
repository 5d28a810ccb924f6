// Package copies collects the evidence of track_copies: which node has a current copy of each mirror. It exchanges the
// reports with the peer and keeps this node's records on disk. Package arbiter decides what follows from them.
package copies

import (
	"maps"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mirror"
	"example.org/classicha.git/heartbeatd/internal/arbiter"
)

// Records holds the record of each DRBD resource.
type Records = map[string]arbiter.Record

// Mirror is one DRBD resource.
type Mirror struct {
	Name     string
	Group    string    // It is empty if no group of this node uses the resource.
	Since    time.Time // Disk last changed at this time.
	Yielding time.Time // Only the peer has reached the clients since this time. Otherwise it is zero.
	Answer   arbiter.MirrorVerdict
	arbiter.Copy

	vouched bool // DRBD has compared the copy with the peer's, or it is Primary.
}

func (m *Mirror) Answered(v arbiter.MirrorVerdict) { m.Answer = v }
func (m *Mirror) BeginYielding(now time.Time)      { m.Yielding = now }
func (m *Mirror) EndYielding()                     { m.Yielding = time.Time{} }

// Tracker holds the state of all mirrors.
type Tracker struct {
	Mirrors []*Mirror

	generation uint64
	started    time.Time
	lease      time.Duration
	extension  extension
	fallback   bool // The lease can end, so it does not replace a record on disk.
	observed   bool
	distrusted bool // Distrust was called before DRBD had named the mirrors.
	sent       []entry

	heard bool
	peer  *field // It is nil unless the peer's last status had the field.

	stored  Records // The disk certainly holds these records.
	writing Records // It is nil while no write runs.
	retryAt time.Time
	testAt  time.Time // TestDisk does nothing before this time.
}

const retryWrite = 500 * time.Millisecond

// New returns the Tracker of a daemon that has found these records on disk.
func New(now time.Time, generation uint64, lease time.Duration, records Records) *Tracker {
	// What the daemon has read may only be in the page cache, so it is written again before the peer relies on it.
	t := &Tracker{generation: generation, started: now, lease: lease, retryAt: now}
	for _, name := range slices.Sorted(maps.Keys(records)) {
		t.Mirror(name).Record = records[name]
	}
	return t
}

// Find returns the mirror with this name, or nil.
func (t *Tracker) Find(name string) *Mirror {
	if i := slices.IndexFunc(t.Mirrors, func(m *Mirror) bool { return m.Name == name }); i >= 0 {
		return t.Mirrors[i]
	}
	return nil
}

// Mirror is like Find, but adds a missing mirror.
func (t *Tracker) Mirror(name string) *Mirror {
	m := t.Find(name)
	if m == nil {
		m = &Mirror{Name: name}
		t.Mirrors = append(t.Mirrors, m)
	}
	return m
}

// Observe takes the state of DRBD.
func (t *Tracker) Observe(now time.Time, list mirror.List) {
	t.observed = true
	for _, v := range list {
		t.Mirror(v.Resource())
	}
	for _, m := range t.Mirrors {
		volumes := list.OfResource(m.Name)
		if m.Group = ""; len(volumes) > 0 {
			m.Group = volumes[0].Group
		}
		disk := DiskOf(volumes)
		if disk != m.Disk {
			m.Since = now
		}
		m.Diskless = volumes.Diskless()
		m.Observe(now, disk, volumes.Primary())
		m.vouched = m.Primary || len(volumes) > 0 && !slices.ContainsFunc(volumes, func(v mirror.MirrorView) bool { return !v.Connected() })
		if m.vouched && m.Record == arbiter.Reverted {
			m.Record = arbiter.Unrecorded
		}
	}
	if t.distrusted {
		t.Distrust()
	}
}

// Forget drops each mirror that has left its group on both nodes, once its copies are equal. Nothing would update its record
// any more, and the fence-peer handler would act on that record. A peer that still tracks the mirror reports a Lead,
// but only once it has read the state of its disks.
func (t *Tracker) Forget(now time.Time, unassigned mirror.List) {
	const readsDisksWithin = 15 * time.Second
	if len(unassigned) == 0 || !t.answered() || t.writing != nil || t.peer.sent.uptime < readsDisksWithin || !t.PeerHasDisks() {
		return
	}
	before := len(t.Mirrors)
	t.Mirrors = slices.DeleteFunc(t.Mirrors, func(m *Mirror) bool {
		volumes := unassigned.OfResource(m.Name)
		return len(volumes) > 0 && volumes.InSync() && m.Peer.Lead == arbiter.LeadUnknown
	})
	if len(t.Mirrors) < before {
		t.retryAt = now
	}
}

// Observed reports whether the groups of the mirrors are known.
func (t *Tracker) Observed() bool { return t.observed }

// Distrust is called when the records went back in time. The disks may have done so too, whatever DRBD says about them, so
// no mirror is promoted until it has connected or the operator forces that.
func (t *Tracker) Distrust() {
	t.distrusted = !t.observed
	for _, m := range t.Mirrors {
		if !m.vouched {
			m.Record = arbiter.Reverted
		}
	}
}

// DiskOf sums up the volumes of a resource. The volume that allows the least decides.
func DiskOf(volumes mirror.List) (disk arbiter.Disk) {
	for _, v := range volumes {
		switch {
		case v.Problem != "":
			return arbiter.DiskUnknown
		case v.Connected() && v.PeerDisk == "UpToDate":
			disk = max(disk, arbiter.PeerUpToDate)
		case v.Disk == "UpToDate" && behind(v.PeerDisk):
			disk = max(disk, arbiter.PeerBehind)
		case v.Connected():
			return arbiter.DiskUnknown
		case v.Disk == "UpToDate":
			disk = max(disk, arbiter.PeerUnknown)
		case v.Disk == "Consistent":
			disk = max(disk, arbiter.NeverMet)
		case behind(v.Disk):
			disk = arbiter.Unusable
		default:
			return arbiter.DiskUnknown
		}
	}
	return disk
}

func behind(disk string) bool {
	return disk == "Outdated" || disk == "Inconsistent" || disk == "Failed" || disk == "Diskless"
}

func (t *Tracker) entries() (list []entry) {
	for _, m := range t.Mirrors {
		// With a lease the record need not be on disk, because the next incarnation starts without a lease.
		barred := m.Record.Bars() && (t.stored[m.Name].Bars() || t.lease > 0 && !t.fallback)
		lead := m.Lead
		if lead == arbiter.Ahead && m.Record.Bars() && !barred && !m.Primary && t.stored == nil {
			lead = arbiter.LeadUnknown // Until the first write has ended, a peer without a disk would take this copy for the newer one.
		}
		if len(strings.Fields(m.Name)) == 1 {
			list = append(list, entry{m.Name, arbiter.Report{Lead: lead, Barred: barred}})
		}
	}
	return list
}

// HasNews reports whether the peer should get a status at once.
func (t *Tracker) HasNews() bool { return !slices.Equal(t.sent, t.entries()) }

// Send returns the value of Field for a status.
func (t *Tracker) Send(now time.Time, hasDisks, reachesClients bool) string {
	t.sent = t.entries()
	f := field{sent: stamp{t.generation, now.Sub(t.started)}, lease: t.lease + t.extension.by, hasDisks: hasDisks, canServe: hasDisks && reachesClients, entries: t.sent}
	if t.peer != nil {
		f.echo = t.peer.sent
	}
	return f.String()
}

// Receive takes Field from the peer's newest status. It is empty if the peer does not track copies.
func (t *Tracker) Receive(now time.Time, text string) {
	t.heard, t.peer = true, nil
	f, ok := parseField(text)
	if ok {
		t.peer = &f
	}
	var echoOf time.Time
	if t.answered() {
		echoOf = t.started.Add(min(f.echo.uptime, now.Sub(t.started)))
	}
	reports := map[string]arbiter.Report{}
	for _, e := range f.entries {
		if reports[e.name] = e.Report; e.Lead == arbiter.Ahead && len(t.Mirrors) < maxMirrors {
			t.Mirror(e.name)
		}
	}
	for _, m := range t.Mirrors {
		report := reports[m.Name]
		report.Tracks = ok
		m.Receive(now, report, echoOf)
		if !ok && (m.Record == arbiter.Current || m.Disk == arbiter.PeerUpToDate) {
			m.Record = arbiter.Unrecorded // This peer would never correct the record.
		}
	}
}

// answered reports whether the peer has heard this incarnation.
func (t *Tracker) answered() bool { return t.peer != nil && t.peer.echo.generation == t.generation }

// PeerTracks reports whether the peer's last status had Field.
func (t *Tracker) PeerTracks() bool { return t.peer != nil }

// PeerCanServe reports whether the peer has said that it could serve every group.
func (t *Tracker) PeerCanServe() bool { return t.peer != nil && t.peer.canServe }

// PeerHasDisks reports whether the peer has said that all its disks are UpToDate.
func (t *Tracker) PeerHasDisks() bool { return t.PeerCanServe() || t.peer != nil && t.peer.hasDisks }

// Leases returns the lease that binds this node, and the one that binds the peer. Zero means none.
func (t *Tracker) Leases() (own, peers time.Duration) {
	switch {
	case t.lease == 0, t.heard && (t.peer == nil || t.peer.lease == 0):
		return 0, 0
	case !t.answered(): // The peer may not know that this incarnation relies on its lease.
		return t.lease, 0
	}
	return t.lease, t.peer.lease
}

// Settled reports whether the peer knows of every copy of its own that is out of date.
func (t *Tracker) Settled() bool {
	return t.observed && !slices.ContainsFunc(t.Mirrors, func(m *Mirror) bool { return m.Group != "" && !m.Settled() })
}

// Stored reports whether the disk certainly holds the present records.
func (t *Tracker) Stored() bool {
	return t.writing == nil && t.retryAt.IsZero() && !slices.ContainsFunc(t.Mirrors, func(m *Mirror) bool { return t.stored[m.Name] != m.Record })
}

// NextWrite returns the records if they must be written now. Written must follow.
func (t *Tracker) NextWrite(now time.Time) (Records, bool) {
	if t.writing != nil || now.Before(t.retryAt) || t.Stored() {
		return nil, false
	}
	t.writing = Records{}
	for _, m := range t.Mirrors {
		if m.Record != arbiter.Unrecorded {
			t.writing[m.Name] = m.Record
		}
	}
	// A write that fails or hangs may reach the disk all the same.
	maps.DeleteFunc(t.stored, func(name string, r arbiter.Record) bool { return t.writing[name] != r })
	return maps.Clone(t.writing), true
}

// Written takes the result of a write.
func (t *Tracker) Written(now time.Time, ok bool) {
	if t.retryAt = now.Add(retryWrite); ok {
		t.stored, t.retryAt = t.writing, time.Time{}
		t.testAt = now.Add(retryWrite)
	}
	t.writing = nil
}

// TestDisk has the records written again, unless a write has just succeeded. Unwritten shows the result.
func (t *Tracker) TestDisk(now time.Time) {
	if !t.Unwritten() && !now.Before(t.testAt) {
		t.retryAt = now
	}
}

// Unwritten reports whether the last write has failed or has not ended.
func (t *Tracker) Unwritten() bool { return t.writing != nil || !t.retryAt.IsZero() }
