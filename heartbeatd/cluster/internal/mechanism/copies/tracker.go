// Package copies collects the evidence of which node has a current copy of each mirror. It exchanges the reports with the
// peer and keeps this node's records on disk. Package arbiter decides what follows from them.
//
// Tracker implements track_copies, where a copy needs proof to count as current. Uses needs no setting: there a copy
// counts as current until the peer has reported that it has continued alone.
package copies

import (
	"maps"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/mirror"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// Mirror is one DRBD resource.
type Mirror struct {
	Name     string
	Group    string    // It is empty if no group of this node uses the resource.
	Since    time.Time // Disk last changed at this time.
	Yielding time.Time // Only the peer has reached the clients since this time. Otherwise it is zero.
	Answer   arbiter.MirrorVerdict
	WasAhead bool // The last incarnation has recorded that it may have written alone.
	arbiter.Copy

	vouched bool // DRBD has compared the copy with the peer's, or it is Primary.
}

func (m *Mirror) Answered(v arbiter.MirrorVerdict) { m.Answer = v }
func (m *Mirror) BeginYielding(now time.Time)      { m.Yielding = now }
func (m *Mirror) EndYielding()                     { m.Yielding = time.Time{} }

// Bar applies a claim of the peer that has overtaken its status.
func (m *Mirror) Bar() {
	if m.Record != arbiter.Reverted && !m.Primary {
		m.Record = arbiter.Stale
	}
}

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

	store
}

// New returns the Tracker of a daemon that has found these records on disk.
func New(now time.Time, generation uint64, lease time.Duration, records model.CopyRecords) *Tracker {
	// What the daemon has read may only be in the page cache, so it is written again before the peer relies on it.
	t := &Tracker{generation: generation, started: now, lease: lease, store: store{retryAt: now}}
	for _, name := range slices.Sorted(maps.Keys(records)) {
		m := t.Mirror(name)
		if m.Record = records[name]; m.Record.Use() > arbiter.Unused {
			m.Record, m.WasAhead = arbiter.Current, true
		}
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
		m.vouched = m.Primary || len(volumes) > 0 && !slices.ContainsFunc(volumes, func(v model.MirrorView) bool { return !v.Connected() })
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
func (t *Tracker) PeerHasDisks() bool { return t.peer != nil && t.peer.hasDisks }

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

// record returns the value for hb_copies. DRBD's own note of a claim is lost with the disk.
func (m *Mirror) record() arbiter.Record {
	if !m.Record.Bars() && (m.Lead == arbiter.Ahead || m.Lead == arbiter.LeadUnknown && m.WasAhead) {
		return arbiter.WroteAlone
	}
	return m.Record
}

// Stored reports whether the disk certainly holds the present records.
func (t *Tracker) Stored() bool {
	return !t.Unwritten() && !slices.ContainsFunc(t.Mirrors, func(m *Mirror) bool { return t.stored[m.Name] != m.record() })
}

// NextWrite returns the records if they must be written now. Written must follow.
func (t *Tracker) NextWrite(now time.Time) (model.CopyRecords, bool) {
	if t.writing != nil || now.Before(t.retryAt) || t.Stored() {
		return nil, false
	}
	records := model.CopyRecords{}
	for _, m := range t.Mirrors {
		if r := m.record(); r != arbiter.Unrecorded {
			records[m.Name] = r
		}
	}
	return t.begin(records), true
}
