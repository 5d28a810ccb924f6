package mirror

import (
	"cmp"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/internal/wording"
)

// damage is reported by each node, because each has its own disk and may be the only one with a schedule or checksums.
func damage(m model.MirrorView, node string) (list []problem.Trouble) {
	if n := m.BadBlocks.Unreadable; n > 0 {
		list = append(list, troubleOf(m, model.KindUnreadableBlocks, false, "mirror %s on %s has %s for which no good copy is available",
			m.Name, node, wording.Count(int(n), "unreadable block", "unreadable blocks")))
	}
	if n := m.Scrub.Changed; n > 0 {
		list = append(list, troubleOf(m, model.KindScrubChanged, false, "mirror %s on %s: %s changed on both disks without a known write",
			m.Name, node, wording.Count(int(n), "chunk", "chunks")))
	}
	if m.Scrub.Overdue && m.Whole() { // A scrub needs two disks, and a missing one has its own problem.
		list = append(list, troubleOf(m, model.KindScrubOverdue, false, "the scrub of mirror %s is overdue on %s: %s", m.Name, node, cmp.Or(m.Scrub.Waiting, "none has finished in time")))
	}
	return list
}
