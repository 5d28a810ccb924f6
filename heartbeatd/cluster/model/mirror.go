package model

import (
	"fmt"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/internal/wording"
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
	Pace       Pace    `json:"resync,omitzero"`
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

// Pace is the recent speed of a resync. It is zero if that is not known.
type Pace struct {
	Rate      int64 `json:"bytes_per_second"`
	Remaining int64 `json:"remaining_seconds"`
}

func (p Pace) String() string {
	return wording.Size(p.Rate) + "/s, " + wording.Age(time.Duration(p.Remaining)*time.Second) + " left"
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
	return m.Describe(fmt.Sprintf(", this disk %s, the other %s", m.Disk, m.PeerDisk))
}

// Describe returns the state of the mirror, followed by a text about its disks.
func (m MirrorView) Describe(disks string) string {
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
	if m.Pace.Rate > 0 {
		text += " (" + m.Pace.String() + ")"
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

// Resource returns the name of the DRBD resource.
func (m MirrorView) Resource() string {
	name, _, _ := strings.Cut(m.Name, "/")
	return name
}

// AwaitsFencing reports whether writes are suspended because the peer was lost.
func (m MirrorView) AwaitsFencing() bool {
	return !m.Connected() && (m.Suspended == SuspendedFencing || m.Suspended == SuspendedByKernel)
}

// HasData reports whether this node has an UpToDate disk, or is connected to one.
func (m MirrorView) HasData() bool {
	return m.Problem == "" && m.Disk == "UpToDate" || m.Connected() && m.PeerDisk == "UpToDate"
}

// Suspension is the reason why applications wait for a mirror. It is empty while they do not.
type Suspension string

// Reasons for a suspension.
const (
	SuspendedFencing  Suspension = "fencing"  // until the peer is fenced
	SuspendedNoData   Suspension = "no-data"  // neither node has a usable disk
	SuspendedByUser   Suspension = "user"     // drbdadm suspend-io
	SuspendedByKernel Suspension = "kernel"   // /proc/drbd does not give the reason
	SuspendedStalled  Suspension = "stalled"  // requests wait and none completes
	SuspendedNoDaemon Suspension = "no-drbdd" // drbdd has ended or hangs; this matters only where the device is in use
	SuspendedResuming Suspension = "resuming" // a new drbdd has not yet resumed the device of its predecessor
)

// Scrub is the state of the running scrub and the result of the last one.
type Scrub struct {
	Running    bool      `json:"running,omitempty"`
	Percent    float64   `json:"percent,omitempty"`
	Waiting    string    `json:"waiting,omitempty"` // It says why a scrub that is running or due makes no progress.
	Overdue    bool      `json:"overdue,omitempty"`
	Finished   time.Time `json:"finished,omitzero"`
	Repaired   uint64    `json:"repaired_blocks,omitempty"`
	Unrepaired uint64    `json:"unrepaired_blocks,omitempty"`
	Changed    uint64    `json:"changed_chunks,omitempty"` // It includes what the running scrub has found.
	// Resolved says that the unrepaired blocks were differences, and that the copies no longer differ.
	Resolved bool `json:"resolved,omitempty"`
	// OverLimit is the number of chunks that differ, if they are too many for automatic repairs.
	OverLimit uint64 `json:"over_limit_chunks,omitempty"`
	// Checksums is the percentage of the mirror for which this node has checksums.
	Checksums uint8 `json:"checksums_percent,omitempty"`
}

// Summary is empty until the first scrub starts.
func (s Scrub) Summary(now time.Time) string {
	var parts []string
	if s.Running && s.Waiting != "" {
		parts = append(parts, fmt.Sprintf("scrub paused at %.1f%%", s.Percent))
	} else if s.Running {
		parts = append(parts, fmt.Sprintf("scrub at %.1f%%", s.Percent))
	}
	if !s.Finished.IsZero() {
		result := "clean"
		if s.Resolved && s.Changed == 0 {
			result = "differences resolved"
		} else if s.Unrepaired+s.Changed > 0 {
			result = "damage found"
		} else if s.Repaired > 0 {
			result = wording.Count(int(s.Repaired), "block", "blocks") + " repaired"
		}
		parts = append(parts, "last scrub "+wording.Age(max(now.Sub(s.Finished), 0))+" ago: "+result)
	}
	if s.Checksums > 0 {
		parts = append(parts, fmt.Sprintf("%d%% has checksums", s.Checksums))
	}
	return strings.Join(parts, ", ")
}

// BadBlocks counts the damaged 4 KiB blocks of this node's disk.
type BadBlocks struct {
	Unreadable uint64    `json:"unreadable"`
	Repaired   uint64    `json:"repaired"`
	Corrected  uint64    `json:"corrected,omitempty"` // These repaired blocks were readable, but had wrong data.
	LastRepair time.Time `json:"last_repair,omitzero"`
}

// CopyRecords is the content of hb_copies: whether the local copy of each DRBD resource is current or stale.
type CopyRecords map[string]arbiter.Record
