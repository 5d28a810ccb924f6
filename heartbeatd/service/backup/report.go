package backup

import (
	"fmt"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster"
)

// rank says how suitable a node is for the next backup. The highest one wins.
type rank uint8

const (
	unable rank = iota
	active
	standby
)

// Good is a backup that has succeeded. The zero value means that there has been none.
type Good struct {
	Began int64  `json:"began_ms"` // since 1970
	Took  int64  `json:"took_ms"`
	Node  string `json:"node"`
	// Suspect means that wrong data on the disk of Node was corrected after the backup began.
	Suspect bool `json:"suspect,omitempty"`
}

// report is what one node says about the backup of one mirror.
type report struct {
	node    string
	rank    rank
	running bool
	good    Good
	yields  bool // The node's backup has just failed, so another node should try.
}

// priority puts a node that yields after all other able nodes.
func (r report) priority() int {
	if r.yields || r.rank == unable {
		return int(r.rank)
	}
	return int(r.rank) + int(standby)
}

// reportFormat has the mirror, the rank, whether a backup is running, the last good one, and whether the node yields.
// Further words are ignored.
const reportFormat = "%q %d %t %d %d %q %t %t"

// Report returns what this node sends to its peers.
func Report(trackers []*Tracker) cluster.BackupReport {
	var entries []string
	for _, t := range trackers {
		entries = append(entries, fmt.Sprintf(reportFormat, t.Mirror, t.rank, t.running(), t.Good.Began, t.Good.Took, t.Good.Node, t.Good.Suspect, t.yields))
	}
	return cluster.BackupReport(strings.Join(entries, "|"))
}

func reportOf(n cluster.NodeView, mirror string) (report, bool) {
	for entry := range strings.SplitSeq(string(n.BackupReport), "|") {
		r, name := report{node: n.Name}, ""
		words, _ := fmt.Sscanf(entry, reportFormat, &name, &r.rank, &r.running, &r.good.Began, &r.good.Took, &r.good.Node, &r.good.Suspect, &r.yields)
		if words >= 6 && name == mirror { // The last two are optional.
			return r, true
		}
	}
	return report{}, false
}
