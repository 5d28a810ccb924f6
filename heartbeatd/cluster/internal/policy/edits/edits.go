// Package edits applies a changed haresources, and the stopped lines of haext.cf, to the groups that run.
//
// The nodes read an edit at different times, so ownership is then checked for each resource. Otherwise a resource that has
// moved to another line would run twice.
package edits

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/eventlog"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/holdings"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/stray"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy/recovery"
	"example.org/classicha.git/heartbeatd/cluster/internal/safety/gate"
	"example.org/classicha.git/heartbeatd/cluster/internal/safety/selfstop"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/groups"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/lifecycle"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/reports"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/plan"
)

// Applier brings the running groups in line with the configuration.
type Applier struct {
	NewGroupsAt time.Time
	unadapted   []int  // changed groups whose stop had failed before the reload
	postponed   func() // the stops of an edit, while maintenance mode delays them

	cfg      *settings.Config
	clock    *model.Clock
	log      *eventlog.Log
	life     *lifecycle.State
	roster   *roster.Roster
	groups   *groups.Table
	reports  *reports.Exchange
	selfstop *selfstop.Guard
	gate     *gate.Gate
	recovery *recovery.Rules
	holdings *holdings.Exchange
	strays   *stray.Finder
	policy   policy.Policy
}

type Deps struct {
	Conf     *settings.Config
	Clock    *model.Clock
	Log      *eventlog.Log
	Life     *lifecycle.State
	Roster   *roster.Roster
	Groups   *groups.Table
	Reports  *reports.Exchange
	SelfStop *selfstop.Guard
	Gate     *gate.Gate
	Recovery *recovery.Rules
	Holdings *holdings.Exchange
	Strays   *stray.Finder
	Policy   policy.Policy
}

// New returns the initial state.
func New(d Deps) *Applier {
	return &Applier{cfg: d.Conf, clock: d.Clock, log: d.Log, life: d.Life, roster: d.Roster, groups: d.Groups, reports: d.Reports,
		selfstop: d.SelfStop, gate: d.Gate, recovery: d.Recovery, holdings: d.Holdings, strays: d.Strays, policy: d.Policy}
}

// Change is what a reload has changed in haresources. The fields are those of model.Saved.
type Change struct {
	Changed, New, Moved []string
	Leftovers           bool
	LeftoverIDs         []string
	Lines               []plan.LineState
}

const newGroupPoll = time.Second

// Apply queues the changes that the daemon has found in haresources at a reload; the first Step begins with them. A running
// group stays here, so it can be changed at once. A new group waits until its owner is known.
func (ap *Applier) Apply(s Change) {
	if ap.cfg.NoResources {
		return
	}
	var changed []int
	for i, g := range ap.cfg.Groups {
		switch {
		case !slices.Contains(s.Changed, g.Key):
		case ap.groups.Here[i].State == model.GroupStuck:
			ap.unadapted = append(ap.unadapted, i)
		case ap.policy.Holds(i):
			changed = append(changed, i)
		}
		if moved := slices.Contains(s.Moved, g.Key); moved || slices.Contains(s.New, g.Key) {
			ap.groups.Add(groups.AddedGroup{Group: i, Moved: moved})
		}
	}
	if !s.Leftovers && len(changed) == 0 {
		return
	}
	edited := slices.DeleteFunc(ap.groups.All(), func(g int) bool { return s.Lines != nil && !s.Lines[g].Edited })
	ap.groups.NoteLeftovers(s.LeftoverIDs, edited)
	ap.postponed = func() { ap.groups.StopLeftovers(changed) }
	if !ap.life.InMaintenance() {
		ap.postponed()
		ap.postponed = nil
	}
}

// Retry is hb_cleanup for the stops and starts of an edit.
func (ap *Applier) Retry() {
	if ap.groups.Leftovers.Failed() && !ap.life.InMaintenance() {
		ap.groups.StopLeftovers(nil)
	}
	for g := range ap.groups.Here {
		if len(ap.groups.Here[g].Absent) > 0 {
			ap.groups.Here[g].Retry.Reset()
		}
	}
}

// SavedLines returns the state of each line for the next incarnation.
func (ap *Applier) SavedLines(kept []string) []plan.LineState {
	lines := make([]plan.LineState, len(ap.groups.Here))
	for g := range lines {
		h := &ap.groups.Here[g]
		runs := h.State.Runs() && slices.Contains(kept, ap.cfg.Groups[g].Key)
		lines[g] = plan.LineState{Runs: runs, Absent: slices.Clone(h.Absent), Due: ap.groups.Here[g].Deferred,
			Parked: h.Parked, Stopped: h.State == model.GroupStopped && (h.Reason == groups.StoppedOnRequest || h.Parked) && ap.policy.Holds(g)}
	}
	for _, g := range ap.groups.Added {
		lines[g.Group].Due = true
	}
	return lines
}

// LogUnadapted logs the groups that Apply has skipped.
func (ap *Applier) LogUnadapted() {
	for _, g := range ap.unadapted {
		ap.log.Warnf("group %s could not be stopped before the reload, so its new resources are not started until the group's next start", ap.cfg.Groups[g].Label())
	}
}

// NewGroupTimers starts new groups of a class that this node has.
func (ap *Applier) NewGroupTimers() {
	if len(ap.groups.Added) == 0 || ap.clock.Now.Before(ap.NewGroupsAt) {
		return
	}
	ap.NewGroupsAt = ap.clock.Now.Add(newGroupPoll)
	ap.groups.SettleAdded(func(g groups.AddedGroup) bool { return ap.startNewGroup(g.Group, g.Moved) })
}

// startNewGroup starts a new group if it may start now. It returns false if the group must go on waiting.
func (ap *Applier) startNewGroup(g int, moved bool) bool {
	w, _ := ap.policy.Owner(g)
	if ap.cfg.Mutated(mutation.StartWhatMoved) {
		w, moved = model.Ours, false
	}
	switch {
	case ap.groups.Here[g].State != model.GroupStopped, w == model.Theirs, ap.groups.Here[g].Parked:
		return true
	case ap.gate.Refuses(), w == model.Unsettled, !ap.groups.JobsAllow(g), moved && !ap.reports.StoppedElsewhere(g):
		return false
	}
	ap.log.Infof("group %s is new on this node: starting it", ap.cfg.Groups[g].Label())
	j := ap.gate.Start([]int{g}, false, func(failed []int) { ap.policy.StartEnded(failed) })
	j.OnlyIf(func() bool {
		w, _ := ap.policy.Owner(g)
		return w == model.Ours || ap.cfg.Mutated(mutation.StartWhatMoved)
	})
	return true
}

// ApplyPostponed queues the stops of an edit that maintenance mode has postponed.
func (ap *Applier) ApplyPostponed() {
	if ap.postponed != nil {
		ap.postponed()
		ap.postponed = nil
	}
}
