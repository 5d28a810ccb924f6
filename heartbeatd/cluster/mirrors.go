package cluster

import (
	"fmt"
	"slices"
)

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

// mirrorTroubles are those of mirrors that are broken or behind. Who runs the group tells them;
// for a node that does not tell such things, its peer does.
func (n *Node) mirrorTroubles(of func(group int) bool) (list []Trouble) {
	for _, m := range n.mirrors {
		g := slices.IndexFunc(n.cfg.Groups, func(g Group) bool { return g.Key == m.Group })
		if g >= 0 && !m.Whole() && of(g) {
			list = append(list, Trouble{Text: m.String()})
		}
		if g >= 0 && m.Undecided > 0 && of(g) {
			list = append(list, Trouble{Text: fmt.Sprintf("mirror %s: verify found %d KiB that differ, decision pending", m.Name, m.Undecided)})
		}
	}
	return list
}
