package roster

import (
	"fmt"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// Report has the fields that a heartbeatd peer adds to Heartbeat's messages.
type Report struct {
	Due time.Time // A peer that has sent no report by this time runs a release without reports.

	Seq           uint64            // the sequence number of the message
	At            time.Time         // when the message arrived
	Runs          string            // a letter for each group; empty if unknown, or if its haresources differs
	Troubles      []problem.Trouble // Their field Node is not set.
	Differences   []Difference
	Maintenance   model.Maintenance
	SendsAlerts   bool // it has Config.Alerts
	DelaysFencing bool // it has a FenceDelay

	PerGroup     bool // it has Config.PerGroup
	PlacesGroups bool // its last report lists single groups

	Keys        []string // These are the fingerprints of its keys, or nil if it does not report them.
	Absent      []string // These are the entries of reports.FieldAbsent.
	RunsAny     bool     // It runs a group of its own haresources.
	OpenEdit    bool     // It may run resources that belong to none of its lines.
	Unchecked   bool     // It has not yet checked whether it could serve.
	LeftRunning []string // These resources kept running when its daemon was stopped in maintenance mode.

	NoSettings bool // It sends no digest of its haext.cf.

	Backups string
	Proofs  string
}

// Difference is an entry of a peer's reports.FieldSame that does not match this node.
type Difference struct{ Name, Value string }

// These fields list groups by their token. They are in every status and report unless they are empty, so a node knows
// them before it can start anything.
const (
	FieldStopped = "hbd_stopped"
	FieldParked  = "hbd_parked"
)

// StoppedReport has the two fields of a peer. It outlives a reload of that peer.
type StoppedReport struct {
	generation, seq uint64
	Lines, Parked   []string
}

func (p *Report) AbsentOf(g int, group *model.Group) (words []string) {
	for r, word := range group.Resources {
		if p.Runs != "" && len(p.Absent) > 0 && slices.Contains(p.Absent, fmt.Sprintf("%d.%d", g, r)) {
			words = append(words, word)
		}
	}
	return words
}

func (p *Report) Differs(name string) bool {
	return slices.ContainsFunc(p.Differences, func(d Difference) bool { return d.Name == name })
}

// File names the place of a difference.
func (d Difference) File() string {
	switch d.Name {
	case settings.SameResources:
		return "haresources"
	case settings.SameNodes:
		return "the list of nodes in ha.cf"
	case settings.SameSettings:
		return "haext.cf"
	}
	return d.Name + " in ha.cf"
}
