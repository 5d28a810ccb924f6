// Package mirror interprets the state of the DRBD volumes that the groups use: whether both nodes have all data, which
// problems there are, and whether applications only wait for a mirror.
package mirror

import (
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/model"
)

// MirrorView is a volume of a DRBD resource, as this node sees it.
type MirrorView struct {
	Group      string  `json:"group"` // its key, or "" if no group names the mirror
	Name       string  `json:"name"`  // r0, or r0/1 with several volumes
	Connection string  `json:"connection"`
	Disk       string  `json:"disk"`
	PeerDisk   string  `json:"peer_disk"`
	Percent    float64 `json:"percent,omitempty"` // of a resync
	Problem    string  `json:"problem,omitempty"` // why nothing is known of it
	// Undecided is how many KiB a verify found to differ, for which the operator has to choose the good copy.
	Undecided uint64 `json:"undecided_kib,omitempty"`
	// OutOfSync is how many KiB differ although the mirror is connected and no resync runs, as after a verify by a kernel.
	OutOfSync  uint64     `json:"out_of_sync_kib,omitempty"`
	SplitBrain bool       `json:"split_brain,omitempty"`
	Suspended  Suspension `json:"suspended,omitempty"` // why applications wait
	Encrypted  bool       `json:"encrypted,omitempty"` // it is connected, and with TLS
	// SnapshotProblem is what is wrong with the snapshot store of the resource on this node.
	SnapshotProblem string `json:"snapshot_problem,omitempty"`
	Primary         bool   `json:"-"`

	Slow     string `json:"slow,omitempty"`        // a part that hangs or is very slow
	Evicted  string `json:"evicted,omitempty"`     // why drbdd has dropped a copy, which it will readmit
	WaitsFor string `json:"waiting_for,omitempty"` // what stalled requests wait for
	LastCopy bool   `json:"-"`                     // The evicted local disk has the only current data.

	Scrub     Scrub     `json:"scrub,omitzero"`
	BadBlocks BadBlocks `json:"bad_blocks,omitzero"`
}

// DiskHangs reports whether requests wait for nothing but a local disk that has been slow for some seconds.
func (m MirrorView) DiskHangs() bool { return m.Slow != "" && m.WaitsFor == arbiter.WaitsForDisk }

// Whole reports whether both nodes have all data. A running verify does not change that.
func (m MirrorView) Whole() bool {
	connected := m.Connection == "Connected" || m.Connection == "VerifyS" || m.Connection == "VerifyT"
	return m.Problem == "" && connected && m.Disk == "UpToDate" && m.PeerDisk == "UpToDate"
}

// String describes the mirror for a reader on the same node.
func (m MirrorView) String() string {
	return m.describe(fmt.Sprintf(", this disk %s, the other %s", m.Disk, m.PeerDisk))
}

// onNodes describes the mirror for a reader on any node.
func (m MirrorView) onNodes(layout *model.Layout) string {
	if g := layout.GroupIndex(m.Group); g >= 0 {
		m.Group = layout.Groups[g].Label()
	}
	node, peer := layout.Node(), "its peer"
	if len(layout.Others) == 1 {
		peer = layout.Nodes[layout.Others[0]]
	}
	if m.Problem != "" {
		return m.String() + " on " + node
	}
	return m.describe(fmt.Sprintf(" on %s, the disk of %[1]s is %s, the disk of %s is %s", node, m.Disk, peer, m.PeerDisk))
}

func (m MirrorView) describe(disks string) string {
	text := "mirror " + m.Name
	if m.Group != "" {
		text += " of group " + m.Group
	}
	if m.Problem != "" {
		return text + ": " + m.Problem
	}
	text += ": " + m.Connection
	if m.Percent > 0 {
		text += fmt.Sprintf(" %.1f %%", m.Percent)
	}
	return text + disks
}

// Connected reports whether the peer answers, whatever the state of the disks is.
func (m MirrorView) Connected() bool {
	switch m.Connection {
	case "", "StandAlone", "Disconnecting", "Unconnected", "Timeout", "BrokenPipe", "NetworkFailure", "ProtocolError", "TearDown", "WFConnection", "WFReportParams":
		return false
	}
	return m.Problem == ""
}

// List is the mirrors of some groups.
type List []MirrorView

// Of returns the mirrors of the selected groups.
func (l List) Of(layout *model.Layout, selected func(group int) bool) (list List) {
	for _, m := range l {
		if g := layout.GroupIndex(m.Group); g >= 0 && selected(g) {
			list = append(list, m)
		}
	}
	return list
}

// InSync reports whether both nodes have the same data on all mirrors.
func (l List) InSync() bool {
	return !slices.ContainsFunc(l, func(m MirrorView) bool { return !m.Whole() || m.Undecided > 0 })
}

// Resource returns the name of the DRBD resource.
func (m MirrorView) Resource() string {
	name, _, _ := strings.Cut(m.Name, "/")
	return name
}

// AwaitsFencing reports whether writes are suspended because the peer was lost.
func (m MirrorView) AwaitsFencing() bool {
	return !m.Connected() && (m.Suspended == SuspendedFencing || m.Suspended == SuspendedByKernel)
}

// OfResource returns the volumes of a DRBD resource.
func (l List) OfResource(name string) List {
	return slices.DeleteFunc(slices.Clone(l), func(m MirrorView) bool { return m.Resource() != name })
}

// Primary reports whether there are volumes, and this node is Primary for all of them.
func (l List) Primary() bool {
	return len(l) > 0 && !slices.ContainsFunc(l, func(m MirrorView) bool { return !m.Primary })
}

// Promotable reports whether DRBD answers, and all local disks are UpToDate.
func (l List) Promotable() bool {
	return !slices.ContainsFunc(l, func(m MirrorView) bool { return m.Problem != "" || m.Disk != "UpToDate" })
}

// HasData reports whether this node has an UpToDate disk, or is connected to one.
func (m MirrorView) HasData() bool {
	return m.Problem == "" && m.Disk == "UpToDate" || m.Connected() && m.PeerDisk == "UpToDate"
}

// Diskless reports whether a local disk is missing or has failed.
func (l List) Diskless() bool {
	return slices.ContainsFunc(l, func(m MirrorView) bool { return failedDisk(m.Disk) })
}
