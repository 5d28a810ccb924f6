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
}

// report is what one node says about the backup of one mirror.
type report struct {
	node    string
	rank    rank
	running bool
	good    Good
}

// reportFormat has the mirror, the rank, whether a backup is running, and the last good one. Further words are ignored.
const reportFormat = "%q %d %t %d %d %q"

// Report returns what this node sends to its peers.
func Report(trackers []*Tracker) cluster.BackupReport {
	var entries []string
	for _, t := range trackers {
		entries = append(entries, fmt.Sprintf(reportFormat, t.Mirror, t.rank, t.running(), t.Good.Began, t.Good.Took, t.Good.Node))
	}
	return cluster.BackupReport(strings.Join(entries, "|"))
}

func reportOf(n cluster.NodeView, mirror string) (report, bool) {
	for entry := range strings.SplitSeq(string(n.BackupReport), "|") {
		r, name := report{node: n.Name}, ""
		_, err := fmt.Sscanf(entry, reportFormat, &name, &r.rank, &r.running, &r.good.Began, &r.good.Took, &r.good.Node)
		if err == nil && name == mirror {
			return r, true
		}
	}
	return report{}, false
}
