// Package fitness judges whether a node can serve a group, and when a failback is due. Without it, a switchover could stop a
// working service for a node that cannot start it.
package fitness

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/carrier"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/eventlog"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/failedops"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/filecompare"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/supervise"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/groups"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/reports"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/storage"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// Outlet is what this package can request of the node.
type Outlet interface {
	OwnTroubles() []problem.Trouble
}

// Judge decides whether a node can serve a group.
type Judge struct {
	cfg      *settings.Config
	clock    *model.Clock
	log      *eventlog.Log
	roster   *roster.Roster
	groups   *groups.Table
	reports  *reports.Exchange
	storage  *storage.State
	carriers *carrier.Tracker
	files    *filecompare.Comparer
	services *supervise.Supervisor
	out      Outlet
}

type Deps struct {
	Conf     *settings.Config
	Clock    *model.Clock
	Log      *eventlog.Log
	Roster   *roster.Roster
	Groups   *groups.Table
	Reports  *reports.Exchange
	Storage  *storage.State
	Carriers *carrier.Tracker
	Files    *filecompare.Comparer
	Services *supervise.Supervisor
	Out      Outlet
}

// New returns the initial state.
func New(d Deps) *Judge {
	return &Judge{cfg: d.Conf, clock: d.Clock, log: d.Log, roster: d.Roster, groups: d.Groups, reports: d.Reports,
		storage: d.Storage, carriers: d.Carriers, files: d.Files, services: d.Services, out: d.Out}
}

// Grade is how well a node can serve a group. A failover after a failed check or a lost carrier avoids an Unfit node. A failback
// and a switchover interrupt a working service, so they avoid a Doubtful node too.
type Grade uint8

const (
	Fit      Grade = iota
	Doubtful       // The group may not work there.
	Unfit          // The group would not start there, or clients could not reach it.
)

type Result struct {
	Grade Grade
	Why   string
}

// doubtfulKinds are the problems of a node that count against it. Their subject is the group or one of its announce lines.
var doubtfulKinds = []string{"standby_cannot_start", failedops.KindLastStartFailed, supervise.KindBarred, "stray_resource", "announce_unreadable"}

// Of returns the worst that is known about running the groups on the peer p.
func (fj *Judge) Of(p *roster.Peer, groups ...int) Result {
	return fj.Given(p, fj.TroublesOf(p), groups)
}

func (fj *Judge) TroublesOf(p *roster.Peer) []problem.Trouble {
	list := p.Report.Troubles
	if p == fj.roster.Self {
		list = fj.out.OwnTroubles()
	}
	if p = fj.comparedWith(p); p != fj.roster.Self {
		list = append(slices.Clip(list), fj.files.Troubles(p.Index)...)
		if fj.files.Pending(p.Index) {
			list = append(list, problem.Trouble{Kind: model.KindDrift, Text: "the files of " + fj.cfg.Node + " and " + p.Name + " are still being compared"})
		}
	}
	return list
}

// comparedWith returns the peer whose files decide about p. That is this node itself if there are several.
func (fj *Judge) comparedWith(p *roster.Peer) *roster.Peer {
	if p == fj.roster.Self && len(fj.roster.Others) == 1 {
		return fj.roster.Other()
	}
	return p
}

// spares reports whether a difference of the files concerns only other groups.
func (fj *Judge) spares(t problem.Trouble, p *roster.Peer, group *model.Group) bool {
	p = fj.comparedWith(p)
	return t.Subject == filecompare.Subject && len(group.ForeignFiles) > 0 && p != fj.roster.Self && fj.files.DifferOnlyIn(p.Index, group.ForeignFiles)
}

func (fj *Judge) Given(p *roster.Peer, troubles []problem.Trouble, groups []int) (worst Result) {
	note := func(g Grade, why string) {
		if g > worst.Grade {
			worst = Result{g, why}
		}
	}
	if fj.carriers.Lacks(p.Index, groups...) {
		note(Unfit, "the clients' interface has no carrier on "+p.Name)
	}
	for _, g := range groups {
		group := &fj.cfg.Groups[g]
		if by := fj.groups.Disabler(g); by != nil && (fj.groups.Here[g].State.Runs() || fj.reports.ActivePeer(g) != nil) {
			note(Unfit, "haext.cf on "+by.Name+" has a stopped line for group "+group.Label())
		}
		for _, m := range fj.storage.Mirrors {
			if m.Group == group.Key {
				note(fj.judgeMirror(p, g, m))
			}
		}
		for _, m := range fj.storage.Unassigned {
			note(fj.judgeUnassigned(p, g, m))
		}
		for _, t := range troubles {
			concerns := func() bool {
				return t.Subject == group.Key || t.Subject == model.OneField(group.Key) || slices.Contains(group.Announced, t.Subject)
			}
			if t.Kind == model.KindDrift && !fj.spares(t, p, group) || slices.Contains(doubtfulKinds, t.Kind) && concerns() {
				note(Doubtful, t.Text)
			}
		}
	}
	return worst
}

// judgeMirror needs a mirror between this node and the group's owner, or between this node as the owner and p.
func (fj *Judge) judgeMirror(p *roster.Peer, g int, m model.MirrorView) (Grade, string) {
	disk := m.PeerDisk
	if p == fj.roster.Self {
		disk = m.Disk
	}
	switch {
	case p != fj.roster.Self && (m.Problem != "" || !fj.groups.Here[g].State.Runs() || fj.storage.PeerHasData(m)):
	case m.Problem != "":
		return Unfit, "mirror " + m.Name + " cannot be used on " + p.Name + ": " + m.Problem
	case !m.Connected():
		return Unfit, "mirror " + m.Name + " is not connected, so " + p.Name + " lacks the latest data"
	case disk != "UpToDate":
		return Doubtful, "the disk of mirror " + m.Name + " is " + disk + " on " + p.Name
	}
	return Fit, ""
}

// HasFailureMark reports whether p has given up group g because a service in it failed there.
func (fj *Judge) HasFailureMark(p *roster.Peer, g int) bool {
	return fj.services.Marked(p.Index, g) && (p == fj.roster.Self || !fj.cfg.Mutated(mutation.MoveForEver))
}

// judgeUnassigned judges a mirror that no group names. Such a mirror can keep a group from moving, but takes no part in the
// arbitration. Group g is assumed to use m if both can be active on one node. A group that names a mirror of its own probably
// does not, so it may still fail over.
func (fj *Judge) judgeUnassigned(p *roster.Peer, g int, m model.MirrorView) (Grade, string) {
	if m.Primary == (p == fj.roster.Self) {
		return Fit, ""
	}
	result, why := fj.judgeMirror(p, g, m)
	if slices.ContainsFunc(fj.storage.Mirrors, func(own model.MirrorView) bool { return own.Group == fj.cfg.Groups[g].Key }) {
		result = min(result, Doubtful)
	}
	return result, why + " (no group names this mirror, so any group may use it)"
}
