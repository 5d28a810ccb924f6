package groups

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/model"
)

// Queue runs the scripts of groups. The jobs of one group run in the order in which they were requested, so that a
// release never overtakes the start that it has to undo. schedule.go decides which jobs run side by side.
type Queue struct {
	Queue   []*Job
	Running []*Job
	counts  map[int]int // For each group, this is the number of its queued and running jobs.
	lastID  uint64
	Exit    int // the exit code of the failed script in the job that ended last
}

type Job struct {
	ID          uint64
	Kind        model.JobKind
	Groups      []int
	Failover    bool
	Direct      bool
	Waited      bool // It has waited for quorum.
	From        int  // Restart: the first resource, and the monitor that wants it
	Monitor     int
	Only        bool // Restart: the resources after From keep running.
	Done        func(failed []int)
	StillWanted func() bool              // nil, or called when its turn comes: false drops the groups
	Admit       func(groups []int) []int // nil, or called when its turn comes: it returns the groups whose scripts may run
	Empty       []int                    // Release: groups that do not run; their scripts are called all the same
	Delays      []int                    // Later jobs of these groups wait for this one too.
	Alone       bool                     // No other job runs beside this one.
	Start       []int                    // Adapt: these resources of the group are started.
}

func (j *Queue) Idle() bool { return len(j.Running) == 0 && len(j.Queue) == 0 }

// Releasing reports whether the stop of any group is running or queued.
func (j *Queue) Releasing() bool { return len(j.Releases()) > 0 }

// Releases returns the groups whose stop is running or queued.
func (j *Queue) Releases() (groups []int) {
	for _, q := range slices.Concat(j.Running, j.Queue) {
		if q.Kind == model.Release {
			groups = append(groups, q.Groups...)
		}
	}
	return groups
}

// ForgetStarts removes groups that now belong to another node from the queued and deferred starts.
func (tb *Table) ForgetStarts(groups []int) {
	j := &tb.Jobs
	tb.CancelDeferred(groups...)
	for _, q := range j.Queue {
		if q.Kind == model.Acquire {
			j.count(q, -1)
			q.Groups = slices.DeleteFunc(slices.Clone(q.Groups), func(g int) bool { return slices.Contains(groups, g) })
			j.count(q, 1)
		}
	}
}

// Progress records the progress of a running job.
func (tb *Table) Progress(g int, state model.GroupState) {
	if g >= 0 && g < len(tb.Here) && len(tb.Jobs.Running) > 0 {
		tb.Here[g].State = state
	}
}

// Enqueue queues a job. done is called in the Step in which the job ends.
func (tb *Table) Enqueue(kind model.JobKind, groups []int, taking bool, done func(failed []int)) *Job {
	j := Job{Kind: kind, Groups: groups, Failover: taking, Done: done}
	if kind == model.Release {
		j.Admit = tb.spareRepairs
	}
	return tb.Submit(j)
}

// Submit is Enqueue for a job with more options. A stop includes the groups that are left to the operator.
func (tb *Table) Submit(j Job) *Job {
	switch {
	case j.Kind == model.Release:
		tb.CancelDeferred(j.Groups...)
	case tb.life.Withdrawn != "":
		j.Groups = nil // A withdrawn machine does not restart, restore or adapt anything either.
	}
	tb.Jobs.lastID++
	j.ID = tb.Jobs.lastID
	tb.Jobs.Queue = append(tb.Jobs.Queue, &j)
	tb.Jobs.count(&j, 1)
	return &j
}

func (j *Job) OnlyIf(wanted func() bool) { j.StillWanted = wanted }
func (j *Job) ForSwitchover()            { j.Direct = true }
func (j *Job) WaitForQuorum()            { j.Waited = true }

// TakeTurn drops the groups that are no longer wanted or allowed from a job that NextJob has returned.
func (j *Job) TakeTurn() {
	if j.StillWanted != nil && !j.StillWanted() {
		j.Groups = nil
	}
	if j.Admit != nil {
		j.Groups = j.Admit(j.Groups)
	}
}

// Cancel removes all groups from a queued job, which still ends in its turn.
func (tb *Table) Cancel(j *Job) {
	tb.Jobs.count(j, -1)
	j.Groups = nil
}

// KeepOnlyStops makes all other queued jobs end without running a script.
func (tb *Table) KeepOnlyStops() {
	for _, j := range tb.Jobs.Queue {
		if j.Kind != model.Release {
			j.OnlyIf(func() bool { return false })
		}
	}
}

// Has reports whether one of the groups is in a running job.
func (j *Queue) Has(groups []int) bool {
	return slices.ContainsFunc(groups, func(g int) bool { return j.Of(g) != nil })
}

// Waits reports whether the job is still queued.
func (j *Queue) Waits(one *Job) bool {
	for _, q := range j.Queue {
		if q == one {
			return true
		}
	}
	return false
}

// Skip ends a job without running it, for maintenance mode. A release fails for each group that is not stopped.
func (tb *Table) Skip(j *Job) {
	var stay []int
	for _, g := range j.Groups {
		if j.Kind == model.Release && tb.Here[g].State != model.GroupStopped {
			stay = append(stay, g)
		}
	}
	j.Done(stay)
}

func (j *Queue) count(q *Job, delta int) {
	for _, g := range q.Groups {
		j.counts[g] += delta
	}
}

func (j *Queue) Begin(q *Job) {
	j.Running = append(j.Running, q)
	j.count(q, 1)
}

// End does nothing if the job does not run.
func (j *Queue) End(q *Job) {
	if i := slices.Index(j.Running, q); i >= 0 {
		j.Running = slices.Delete(j.Running, i, i+1)
		j.count(q, -1)
	}
}

// WithID returns a running job, or nil.
func (j *Queue) WithID(id uint64) *Job {
	if i := slices.IndexFunc(j.Running, func(q *Job) bool { return q.ID == id }); i >= 0 {
		return j.Running[i]
	}
	return nil
}

// Pending reports whether group g has a queued or running job.
func (j *Queue) Pending(g int) bool { return j.counts[g] > 0 }

// Of returns the running job of group g, or nil.
func (j *Queue) Of(g int) *Job {
	if !j.Pending(g) {
		return nil
	}
	for _, q := range j.Running {
		// A job's groups are usually sorted, so the quick search comes first.
		if _, found := slices.BinarySearch(q.Groups, g); found || slices.Contains(q.Groups, g) {
			return q
		}
	}
	return nil
}

// DropQueued discards all jobs that have not begun.
func (tb *Table) DropQueued() {
	for _, j := range tb.Jobs.Queue {
		tb.Jobs.count(j, -1)
	}
	tb.Jobs.Queue = nil
}
