// Package mirror interprets the state of the DRBD volumes that the groups use: whether both nodes have all data, which
// problems there are, and whether applications only wait for a mirror.
package mirror

import (
	"fmt"
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/model"
)

// onNodes describes the mirror for a reader on any node.
func onNodes(m model.MirrorView, layout *model.Layout) string {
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
	return m.Describe(fmt.Sprintf(" on %s, the disk of %[1]s is %s, the disk of %s is %s", node, m.Disk, peer, m.PeerDisk))
}

// List is the mirrors of some groups.
type List []model.MirrorView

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
	return !slices.ContainsFunc(l, func(m model.MirrorView) bool { return !m.Whole() || m.Undecided > 0 })
}

// OfResource returns the volumes of a DRBD resource.
func (l List) OfResource(name string) List {
	return slices.DeleteFunc(slices.Clone(l), func(m model.MirrorView) bool { return m.Resource() != name })
}

// Primary reports whether there are volumes, and this node is Primary for all of them.
func (l List) Primary() bool {
	return len(l) > 0 && !slices.ContainsFunc(l, func(m model.MirrorView) bool { return !m.Primary })
}

// Promotable reports whether DRBD answers, and all local disks are UpToDate.
func (l List) Promotable() bool {
	return !slices.ContainsFunc(l, func(m model.MirrorView) bool { return m.Problem != "" || m.Disk != "UpToDate" })
}

// Diskless reports whether a local disk is missing or has failed.
func (l List) Diskless() bool {
	return slices.ContainsFunc(l, func(m model.MirrorView) bool { return failedDisk(m.Disk) })
}
