package groups

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/model"
)

// This file decides when a queued job may begin. With Heartbeat's order, one job runs at a time. With independent
// groups, each start and stop is a job of one group, which waits only for the earlier jobs of that group.

// Independent reports whether jobs of different groups run side by side.
func (tb *Table) Independent() bool {
	return tb.policy.PerGroup() && tb.cfg.GroupsAtOnce > 1
}

// JobsAllow reports whether a new job of these groups would not have to wait for the end of a certain other job.
func (tb *Table) JobsAllow(groups ...int) bool {
	return tb.Jobs.Idle() || tb.Independent() && !slices.ContainsFunc(groups, tb.Jobs.Pending)
}

// NextJob removes the first job that may begin from the queue. It returns nil if there is none.
func (tb *Table) NextJob(holdsBack func(start *Job) bool) *Job {
	jobs, serial := &tb.Jobs, !tb.Independent()
	if len(jobs.Queue) == 0 || len(jobs.Running) > 0 && (serial || jobs.Running[0].Alone || len(jobs.Running) >= tb.cfg.GroupsAtOnce) {
		return nil
	}
	occupied := make([]bool, len(tb.Here))
	occupy := func(j *Job) (wasFree bool) {
		wasFree = !slices.ContainsFunc(j.Groups, func(g int) bool { return occupied[g] })
		for _, g := range append(slices.Clip(j.Groups), j.Delays...) {
			occupied[g] = true
		}
		return wasFree
	}
	for _, j := range jobs.Running {
		occupy(j)
	}
	for i, j := range jobs.Queue {
		if (serial || j.Alone) && i+len(jobs.Running) > 0 {
			break
		}
		if occupy(j) && (j.Kind != model.Acquire || !holdsBack(j)) {
			jobs.Queue = slices.Delete(jobs.Queue, i, i+1)
			jobs.count(j, -1)
			return j
		}
	}
	return nil
}

// InBatches calls f for each group alone if groups are independent, and otherwise once for all.
func (tb *Table) InBatches(groups []int, f func(groups []int)) {
	if !tb.Independent() {
		f(groups)
		return
	}
	for _, g := range groups {
		f([]int{g})
	}
}
