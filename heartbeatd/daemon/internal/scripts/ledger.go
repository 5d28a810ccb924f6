package scripts

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/plan"
	"example.org/classicha.git/heartbeatd/daemon/reload"
	"example.org/classicha.git/heartbeatd/node/state"
)

// A daemon that is killed leaves its resources running. The next one must know of them, or it would let another node
// start them too. So the ledger is written below /run before the first script of each job. It is a list of these entries:
//
//	KEY                             the group may run
//	line JSON                       its line, because haresources may be edited before the next start
//	leftovers JSON                  resources that an edit has removed, and that may still run
//	unfinished KEY                  a job was starting or stopping it
//	stop-failed KEY SECONDS REASON  its stop failed at this Unix time
//
// A key contains no spaces, so an older release finds no group for the other entries and ignores them.
const (
	entryLine       = "line"
	entryLeftovers  = "leftovers"
	entryUnfinished = "unfinished"
	entryStopFailed = "stop-failed"
)

// Record is a ledger as it was read.
type Record struct {
	Held state.Held // It has Groups, Lines and Leftovers.
	// Unfinished has the groups that are not whole, by key. The value is nil unless the stop has failed.
	Unfinished map[string]*model.SavedStuck
}

// Parse reads the entries of a ledger, and skips those that it does not understand.
func Parse(entries []string) Record {
	r := Record{Unfinished: map[string]*model.SavedStuck{}}
	for _, entry := range entries {
		var line state.HeldGroup
		switch f := strings.SplitN(entry, " ", 4); {
		case len(f) == 1:
			r.Held.Groups = append(r.Held.Groups, entry)
		case f[0] == entryLine && json.Unmarshal([]byte(entry[len(entryLine):]), &line) == nil:
			r.Held.Lines = append(r.Held.Lines, line)
		case f[0] == entryLeftovers && json.Unmarshal([]byte(entry[len(entryLeftovers):]), &line.Resources) == nil:
			r.Held.Leftovers = line.Resources
		case len(f) == 2 && f[0] == entryUnfinished:
			r.Unfinished[f[1]] = nil
		case len(f) == 4 && f[0] == entryStopFailed:
			seconds, _ := strconv.ParseInt(f[2], 10, 40) // A damaged time does not make the stop succeed.
			r.Unfinished[f[1]] = &model.SavedStuck{Group: f[1], Time: time.Unix(seconds, 0), Reason: f[3]}
		}
	}
	return r
}

// Ledger knows the running jobs and the groups that may run. It belongs to one goroutine.
type Ledger struct {
	lines     []plan.Line
	groups    []account
	leftovers string
	jobs      map[uint64]cluster.Run
}

// account has the entries of one group. line is empty if the group does not run.
type account struct{ line, unfinished string }

func encode(kind string, value any) string {
	b, _ := json.Marshal(value) //nolint:errchkjson // The values have only strings and numbers.
	return kind + " " + string(b)
}

// NewLedger begins with what the previous incarnation has left.
func NewLedger(lines []plan.Line, s model.Saved, leftovers []plan.Resource) *Ledger {
	l := &Ledger{lines: lines, groups: make([]account, len(lines)), jobs: map[uint64]cluster.Run{}}
	h := reload.Save(lines, s, leftovers)
	if len(h.Leftovers) > 0 {
		l.leftovers = encode(entryLeftovers, h.Leftovers)
	}
	for i, line := range h.Lines {
		if !line.Runs {
			continue
		}
		l.enter(i, line.Absent)
		if line.Stuck != nil {
			l.stopFailed(i, line.Stuck.Time, line.Stuck.Reason)
		} else if slices.Contains(s.Interrupted, line.Key()) {
			l.groups[i].unfinished = entryUnfinished + " " + line.Key()
		}
	}
	return l
}

func (l *Ledger) enter(i int, absent []plan.Absent) {
	l.groups[i].line = encode(entryLine, state.HeldGroup{Home: l.lines[i].Home, Runs: true, Resources: reload.SaveResources(l.lines[i].Resources), Absent: absent})
}

func (l *Ledger) stopFailed(i int, at time.Time, reason string) {
	if l.groups[i].line == "" {
		l.enter(i, nil)
	}
	l.groups[i].unfinished = fmt.Sprintf("%s %s %d %s", entryStopFailed, l.lines[i].Key(), at.Unix(), reason)
}

// Begin enters a job, and reports whether all its groups were stopped.
func (l *Ledger) Begin(run cluster.Run) (stopped bool) {
	l.jobs[run.Job] = run
	if run.Kind == model.Restore {
		return false
	}
	stopped = true
	for _, i := range run.Groups {
		stopped = stopped && l.groups[i].line == ""
		l.groups[i].unfinished = entryUnfinished + " " + l.lines[i].Key()
		if run.Kind != model.Acquire && len(run.Start) == 0 {
			continue
		}
		var absent []plan.Absent
		for _, at := range run.Absent {
			if at.Group == i {
				absent = append(absent, plan.Absent{Resource: at.Resource, Origin: plan.Foreign})
			}
		}
		l.enter(i, absent)
	}
	return stopped
}

// End forgets the groups that surely do not run, and notes the stops that have failed for this reason.
func (l *Ledger) End(now time.Time, done cluster.JobDone, reason string) {
	run := l.jobs[done.Job]
	if delete(l.jobs, done.Job); run.Kind == model.Restore {
		return
	}
	if run.Kind == model.Adapt && len(run.Start) == 0 && done.Exit == 0 {
		l.leftovers = ""
	}
	for _, i := range run.Groups {
		l.groups[i].unfinished = ""
		switch failed := slices.Contains(done.Failed, i); {
		case run.Kind == model.Release && failed, slices.Contains(done.Stuck, i):
			l.stopFailed(i, now, reason)
		case run.Kind == model.Acquire && failed, run.Kind == model.Release:
			l.groups[i].line = ""
		}
	}
}

// Busy reports whether any job runs.
func (l *Ledger) Busy() bool { return len(l.jobs) > 0 }

// Jobs returns the IDs of the running jobs.
func (l *Ledger) Jobs() []uint64 { return slices.Collect(maps.Keys(l.jobs)) }

// Entries returns the stored form.
func (l *Ledger) Entries() (entries []string) {
	for i, g := range l.groups {
		if g.line != "" {
			entries = append(entries, l.lines[i].Key(), g.line)
		}
		entries = append(entries, g.unfinished)
	}
	return slices.DeleteFunc(append(entries, l.leftovers), func(entry string) bool { return entry == "" })
}

// Recover returns what a killed daemon has left running, in terms of the present lines. status reports whether some of
// the resources of a line run or have no answer, and whether all of them run.
func (r Record) Recover(lines []plan.Line, status func(state.HeldGroup) (some, all bool)) (model.Saved, []plan.Resource) {
	h := r.Held
	if len(h.Lines) == 0 { // An earlier release has saved only the keys.
		h.Lines = reload.Save(lines, model.Saved{Groups: h.Groups}, nil).Lines
	}
	for i := range h.Lines {
		line, all := &h.Lines[i], false
		if line.Runs {
			line.Runs, all = status(*line)
			if stuck, listed := r.Unfinished[line.Key()]; listed && stuck == nil {
				line.Runs = true // The script that was running has outlived the daemon, and may still start its resource.
			}
		}
		line.Interrupted = !all
	}
	r.Mark(&h)
	s, leftovers := reload.Resume(h, lines)
	s.Found, s.New, s.Moved = len(s.Groups) > 0, nil, nil
	return s, leftovers
}

// Mark notes which of the running lines are not whole.
func (r Record) Mark(h *state.Held) {
	for i := range h.Lines {
		line := &h.Lines[i]
		if stuck, listed := r.Unfinished[line.Key()]; stuck == nil {
			line.Interrupted = line.Interrupted || listed
		} else if line.Stuck == nil {
			line.Stuck = &state.HeldFailure{Time: stuck.Time, Reason: stuck.Reason}
		}
	}
}
