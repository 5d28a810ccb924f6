package cluster

import "fmt"

// MirrorView is a volume of a DRBD resource that a group uses (drbddisk), as this node sees it.
type MirrorView struct {
	Group      string  `json:"group"` // its key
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
}

// Mirrors tells how the mirrors are, when that has changed.
type Mirrors struct{ List []MirrorView }

func (Mirrors) event() {}

// Whole tells that both nodes have all data. Verifying it does no harm.
func (m MirrorView) Whole() bool {
	connected := m.Connection == "Connected" || m.Connection == "VerifyS" || m.Connection == "VerifyT"
	return m.Problem == "" && connected && m.Disk == "UpToDate" && m.PeerDisk == "UpToDate"
}

func (m MirrorView) String() string {
	if m.Problem != "" {
		return fmt.Sprintf("mirror %s of group %s: %s", m.Name, m.Group, m.Problem)
	}
	text := fmt.Sprintf("mirror %s of group %s: %s", m.Name, m.Group, m.Connection)
	if m.Percent > 0 {
		text += fmt.Sprintf(" %.1f %%", m.Percent)
	}
	return text + fmt.Sprintf(", this disk %s, the other %s", m.Disk, m.PeerDisk)
}
