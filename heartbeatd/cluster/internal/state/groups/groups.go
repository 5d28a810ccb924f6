// Package groups has the state of each group on this node, and the queue of the jobs that change it.
//
// The jobs of one group run in the order of their requests. Otherwise a stop could overtake the start that it has to undo.
// Starts are queued only through package gate.
//
// Other packages read the fields, and change them only through methods. These invariants hold after each step:
//
//   - A group that is starting or stopping has a running job, unless it is Interrupted. Otherwise it would stay so for ever.
//   - A running group is not Deferred. A stop cancels each start that was requested before it, also one that is deferred later.
//   - Queue.Pending is true exactly for the groups of queued and running jobs.
package groups

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/eventlog"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/lifecycle"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/plan"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// Policy is what this package needs of policy.Policy, which documents the methods.
type Policy interface {
	PerGroup() bool
}

// Table has the groups on this node, and their jobs.
type Table struct {
	Here      []Group // in the order of haresources
	Jobs      Queue
	Leftovers *Leftovers   // It is nil unless resources of an earlier haresources may still run.
	Added     []AddedGroup // not started yet

	cfg    *settings.Config
	clock  *model.Clock
	log    *eventlog.Log
	life   *lifecycle.State
	roster *roster.Roster
	policy Policy
}

type Deps struct {
	Conf   *settings.Config
	Clock  *model.Clock
	Log    *eventlog.Log
	Life   *lifecycle.State
	Roster *roster.Roster
	Policy Policy
}

// New returns the initial state.
func New(d Deps) *Table {
	return &Table{cfg: d.Conf, clock: d.Clock, log: d.Log, life: d.Life, roster: d.Roster, policy: d.Policy,
		Here: make([]Group, len(d.Conf.Groups)), Jobs: Queue{counts: map[int]int{}}}
}

// Group is the state of one group on this node.
type Group struct {
	State  model.GroupState
	Reason string  // why it failed, or does not run
	Failed Failure // the last failure

	FailedOn []string // nodes that could not start it, until one does

	// Interrupted means that a killed daemon left the group partly started or stopped. It belongs to this node, and stays
	// GroupStarting, without a job, until the policy starts it as a whole or stops it.
	Interrupted bool
	Parked      bool // A stopped line has left the group to the operator (stopped.go).

	Absent          []plan.Absent // These resources of the running group have not been started (edits.go).
	CompletingSince time.Time     // The last start of absent resources began at this time.
	Retry           Backoff       // This delays the next start after a failed one.

	Deferred     bool // The policy has asked for a start that the gate has not let through yet.
	Evacuation   Evacuation
	Precondition Precondition
}

// Backoff spaces the repetitions of a start that keeps failing.
type Backoff struct {
	Failures int
	At       time.Time
}

const (
	firstRetry   = 30 * time.Second
	longestRetry = 10 * time.Minute
)

const StoppedOnRequest = "stopped by hand (ResourceManager givegroup)"

// Failure records when and why a group failed on this node.
type Failure struct {
	At     time.Time
	Reason string
}

// Evacuation is the state of moving one group away from a failed disk (package recovery).
type Evacuation struct {
	Reason arbiter.Reason // This is the reason of the last decision,
	Since  time.Time      // which has not changed since this time.
	Retry  Backoff        // It delays the next planned switchover, in case the last one was refused or undone.

	RecalledAt time.Time // This is the time of the last RecallStandby.
}

// Precondition says how a missing disk or network relates to the last failed start of a group.
type Precondition uint8

const (
	PreconditionMet       Precondition = iota
	PreconditionFailed                 // The mirror or the virtual IP has failed.
	PreconditionUnrelated              // Another resource has failed, so only a new start can clear the failure.
)

// RunsSomething reports whether a part of any group may run here, or a job other than a stop is running.
func (tb *Table) RunsSomething() bool {
	if slices.ContainsFunc(tb.Jobs.Running, func(j *Job) bool { return j.Kind != model.Release }) {
		return true
	}
	for g := range tb.Here {
		if tb.RunsHere(g) {
			return true
		}
	}
	return false
}

// RunsHere reports whether a part of group g may run. The stop of a group that was already stopped does not count.
func (tb *Table) RunsHere(g int) bool {
	j := tb.Jobs.Of(g)
	return tb.Here[g].State.Runs() && (j == nil || !slices.Contains(j.Empty, g))
}

// Failed schedules the next attempt, and doubles the delay up to longestRetry.
func (b *Backoff) Failed(now time.Time) {
	b.At = now.Add(min(firstRetry<<min(b.Failures, 10), longestRetry))
	b.Failures++
}

func (tb *Table) All() []int {
	all := make([]int, len(tb.Here))
	for g := range all {
		all[g] = g
	}
	return all
}

// InState lists the groups that are in one of these states here.
func (tb *Table) InState(states ...model.GroupState) (list []int) {
	for g := range tb.Here {
		if slices.Contains(states, tb.Here[g].State) {
			list = append(list, g)
		}
	}
	return list
}

// KeptOverRestart lists the groups that the next incarnation must stop before another node gets them.
func (tb *Table) KeptOverRestart() []int {
	return slices.DeleteFunc(tb.InState(model.GroupRunning, model.GroupStuck, model.GroupStarting), func(g int) bool {
		return tb.Here[g].State == model.GroupStarting && !tb.Here[g].Interrupted
	})
}

// Running lists the groups that are in GroupRunning.
func (tb *Table) Running() []int { return tb.InState(model.GroupRunning) }

// Letters returns the value of reports.FieldRuns. A group with a queued job counts as starting or stopping.
func (tb *Table) Letters() string {
	b := make([]byte, len(tb.Here))
	for i := range b {
		b[i] = model.GroupLetters[tb.Here[i].State]
	}
	for _, j := range tb.Jobs.Queue {
		for _, g := range j.Groups {
			switch {
			case j.Kind == model.Release && b[g] != model.GroupLetters[model.GroupStopped]:
				b[g] = model.GroupLetters[model.GroupStopping]
			case j.Kind == model.Acquire && b[g] != model.GroupLetters[model.GroupRunning]:
				b[g] = model.GroupLetters[model.GroupStarting]
			}
		}
	}
	return string(b)
}

// NoteTried remembers which nodes could not start a group, until one does.
func (tb *Table) NoteTried(group int, node string, letter byte) {
	t := &tb.Here[group].FailedOn
	switch {
	case letter == model.GroupLetters[model.GroupRunning]:
		*t = nil
		if h := &tb.Here[group]; len(h.Absent) == 0 && !tb.Jobs.Pending(group) {
			h.Retry = Backoff{}
		}
	case letter == model.GroupLetters[model.GroupFailed] && !slices.Contains(*t, node):
		*t = append(*t, node)
	}
}

// Deferred lists the groups whose start is deferred.
func (tb *Table) Deferred() (list []int) {
	for g := range tb.Here {
		if tb.Here[g].Deferred {
			list = append(list, g)
		}
	}
	return list
}

// Lacks reports whether resource r is absent.
func (g *Group) Lacks(r int) bool {
	return slices.ContainsFunc(g.Absent, func(a plan.Absent) bool { return a.Resource == r })
}

// Awaits reports whether resource r is absent, and does not belong to this node yet.
func (g *Group) Awaits(r int) bool {
	return slices.ContainsFunc(g.Absent, func(a plan.Absent) bool { return a.Resource == r && a.Origin != plan.Own })
}

func (tb *Table) AllRun(groups []int) bool {
	return !slices.ContainsFunc(groups, func(g int) bool { return tb.Here[g].State != model.GroupRunning })
}

func (tb *Table) MayRun(g int) bool { return tb.Here[g].State.Runs() }

func (tb *Table) Monitored(g int) bool {
	return slices.ContainsFunc(tb.cfg.Monitors, func(m model.Monitor) bool { return m.Group == g })
}

func (tb *Table) InterruptedTroubles() (list []problem.Trouble) {
	for g := range tb.Here {
		if key := tb.cfg.Groups[g].Key; tb.Here[g].Interrupted && !tb.Jobs.Pending(g) {
			list = append(list, problem.Trouble{Kind: "group_incomplete", Subject: key, Critical: true,
				Text: "group " + tb.cfg.Groups[g].Label() + " runs only in part on " + tb.cfg.Node + " because heartbeat was killed; it is completed once no other node can have it"})
		}
	}
	return list
}
