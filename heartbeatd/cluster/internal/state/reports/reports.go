// Package reports reads and writes the fields that heartbeatd adds to Heartbeat's messages: the state of each group, the
// problems of the node, and digests of its files.
//
// Heartbeat itself reports only that a node holds a class, even if no group of it runs. The result of reading is in
// roster.Report.
package reports

import (
	"maps"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/eventlog"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/holdings"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/stray"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/transport"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/groups"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/lifecycle"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// Policy is what this package needs of policy.Policy, which documents the methods.
type Policy interface {
	ReportsRunning(p *roster.Peer, g int) bool
}

// Exchange reads the reports of the peers, and builds parts of this node's report.
type Exchange struct {
	LastSent string
	RepeatAt time.Time // The report is sent again at this time, even if it has not changed.

	cfg      *settings.Config
	clock    *model.Clock
	log      *eventlog.Log
	life     *lifecycle.State
	roster   *roster.Roster
	groups   *groups.Table
	holdings *holdings.Exchange
	strays   *stray.Finder
	policy   Policy
}

type Deps struct {
	Conf     *settings.Config
	Clock    *model.Clock
	Log      *eventlog.Log
	Life     *lifecycle.State
	Roster   *roster.Roster
	Groups   *groups.Table
	Holdings *holdings.Exchange
	Strays   *stray.Finder
	Policy   Policy
}

// New returns the initial state.
func New(d Deps) *Exchange {
	return &Exchange{cfg: d.Conf, clock: d.Clock, log: d.Log, life: d.Life, roster: d.Roster, groups: d.Groups, holdings: d.Holdings,
		strays: d.Strays, policy: d.Policy}
}

const (
	FieldRuns     = "hbd_runs" // a letter for each group, in the order of haresources
	FieldTroubles = "hbd_ails" // the problems of the sender
	FieldSame     = "hbd_same" // the settings that must be equal on all nodes (drift.go)

	Interval = 5 * time.Second
)

// Sent records a status with the report, and RepeatSoon makes the next status have it again.
func (x *Exchange) Sent(report string) { x.LastSent, x.RepeatAt = report, x.clock.Now.Add(Interval) }
func (x *Exchange) RepeatSoon()        { x.RepeatAt = time.Time{} }

// StoppedElsewhere reports whether every peer either runs nothing, or has the same haresources and reports that it does not run
// group g. Heartbeat 3.0.6 never reports that.
func (x *Exchange) StoppedElsewhere(g int) bool {
	for _, p := range x.roster.Others {
		switch {
		case p.RunsNothing():
		case p.Report.Runs == "", x.roster.ReportedState(p, g) != model.GroupStopped && x.roster.ReportedState(p, g) != model.GroupFailed:
			return false
		}
	}
	return true
}

// Read stores the fields of a status or a resource report, and reports whether they are the newest of p.
func (x *Exchange) Read(p *roster.Peer, m *message.Message) bool {
	p.ReceiveStopped(m)
	p.ExpectReport(x.clock.Now.Add(2 * Interval))
	runs, same := m.Get(FieldRuns), m.Get(FieldSame)
	if p == x.roster.Self || !p.Proved() || runs == "" && same == "" {
		return false
	}
	seq, _ := transport.HexField(m, "seq")
	if seq < p.Report.Seq {
		return false
	}
	pic := p.Report
	pic.Seq, pic.At, pic.Runs, pic.RunsAny = seq, x.clock.Now, runs, model.AnyRuns(runs)
	pic.Troubles = readTroubles(m.Get(FieldTroubles))
	pic.Backups, pic.Proofs = m.Get(FieldBackups), m.Get(FieldProofs)
	pic.Absent = strings.Fields(m.Get(FieldAbsent))
	readKinds(m.Get(FieldKinds), pic.Troubles)
	readParts(m.Get(FieldParts), pic.Troubles)
	pic.SendsAlerts = slices.Contains(strings.Fields(same), settings.SameAlerts)
	pic.PerGroup = slices.Contains(strings.Fields(same), SamePerGroup)
	pic.NoSettings = !strings.Contains(same, " "+settings.SameSettings+"=")
	pic.Differences, pic.DelaysFencing = x.compare(p, same)
	if len(runs) != len(x.cfg.Groups) || pic.Differs(settings.SameResources) {
		pic.Runs, pic.Proofs = "", ""
	}
	pic.Keys, pic.Unchecked = readFingerprints(same), strings.Contains(same, sameUnchecked)
	pic.OpenEdit = strings.Contains(same, holdings.Open)
	p.ReportArrived(pic)
	x.holdings.Compared(p.Index, same, !pic.Differs(settings.SameResources))
	x.NoteServes(p)
	return true
}

// FieldAbsent has GROUP.RESOURCE for each absent resource, as indices.
const FieldAbsent = "hbd_absent"

const FieldBackups = "hbd_backups"

// NoteServes records when p began and stopped serving.
func (x *Exchange) NoteServes(p *roster.Peer) { p.NoteServes(x.clock.Now, x.Serves(p)) }

// Serves reports whether a part of any group may run on p, according to its own report. p may be this node.
func (x *Exchange) Serves(p *roster.Peer) bool {
	runs := p.Report.Runs
	if p == x.roster.Self {
		runs = x.groups.Letters()
	}
	return model.AnyRuns(runs)
}

// ActivePeer returns another node that runs group g, or nil.
func (x *Exchange) ActivePeer(g int) *roster.Peer {
	for _, p := range x.roster.Others {
		if x.StateOn(p, g) == model.GroupRunning {
			return p
		}
	}
	return nil
}

// StateOn returns the state of group g on another node. It is GroupStopped if that node is dead, unless the node has
// reported since: after a partition its report may arrive before its status.
func (x *Exchange) StateOn(p *roster.Peer, g int) model.GroupState {
	switch {
	case p == x.roster.Self || !p.Alive() && !p.Report.At.After(p.LastStatus.Add(x.roster.LinkTimeout(p))):
		return model.GroupStopped
	case p.Report.Runs != "":
		return x.roster.ReportedState(p, g)
	}
	if x.policy.ReportsRunning(p, g) {
		return model.GroupRunning
	}
	return model.GroupStopped
}

// LeftBy returns the resources that p runs as its daemon stops in maintenance mode.
func (x *Exchange) LeftBy(p *roster.Peer) []string {
	ids, list := []string{}, x.holdings.Of(p.Index)
	for _, id := range slices.Sorted(maps.Keys(list)) {
		if list[id].Active() {
			ids = append(ids, id)
		}
	}
	for g := range x.groups.Here {
		if list == nil && x.roster.MayRunOn(p, g) {
			ids = append(ids, x.cfg.Groups[g].IDs...)
		}
	}
	return slices.DeleteFunc(ids, func(id string) bool { return id == "" })
}

// SamePerGroup is the entry of FieldSame by which a node announces Config.PerGroup.
const SamePerGroup = "failover=per-group"

const FieldProofs = "hbd_proofs"
