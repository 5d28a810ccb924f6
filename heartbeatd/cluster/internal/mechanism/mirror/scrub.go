package mirror

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/model"
	"example.org/classicha.git/internal/wording"
)

// These kinds of problems lack the prefix "mirror_", because they are no obstacle to a switchover.
const (
	KindUnreadableBlocks = "unreadable_blocks"
	KindScrubChanged     = "scrub_data_changed"
	KindScrubOverdue     = "scrub_overdue"
)

// BadBlocks counts the damaged 4 KiB blocks of this node's disk.
type BadBlocks struct {
	Unreadable uint64    `json:"unreadable"`
	Repaired   uint64    `json:"repaired"`
	Corrected  uint64    `json:"corrected,omitempty"` // These repaired blocks were readable, but had wrong data.
	LastRepair time.Time `json:"last_repair,omitzero"`
}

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

// damage is reported by each node, because each has its own disk and may be the only one with a schedule or checksums.
func (m MirrorView) damage(node string) (list []model.Trouble) {
	if n := m.BadBlocks.Unreadable; n > 0 {
		list = append(list, m.trouble(KindUnreadableBlocks, false, "mirror %s on %s has %s for which no good copy is available",
			m.Name, node, wording.Count(int(n), "unreadable block", "unreadable blocks")))
	}
	if n := m.Scrub.Changed; n > 0 {
		list = append(list, m.trouble(KindScrubChanged, false, "mirror %s on %s: %s changed on both disks without a known write",
			m.Name, node, wording.Count(int(n), "chunk", "chunks")))
	}
	if m.Scrub.Overdue && m.Whole() { // A scrub needs two disks, and a missing one has its own problem.
		list = append(list, m.trouble(KindScrubOverdue, false, "the scrub of mirror %s is overdue on %s: %s", m.Name, node, cmp.Or(m.Scrub.Waiting, "none has finished in time")))
	}
	return list
}
