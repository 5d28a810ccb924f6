package groups

import (
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/plan"
)

// AddedGroup is a group that the last reload has added to haresources, or assigned to this node.
type AddedGroup struct {
	Group int
	Moved bool // A peer may run it until that peer has read the new file too.
}

// Leftovers are resources that may run on this node, although none of its running lines has them any more.
type Leftovers struct {
	IDs     []string
	Delays  []int // The jobs of these groups wait until the leftovers have stopped.
	Failure string
}

func (l *Leftovers) Failed() bool { return l != nil && l.Failure != "" }

func (tb *Table) Add(g AddedGroup) { tb.Added = append(tb.Added, g) }
func (tb *Table) SettleAdded(settle func(AddedGroup) bool) {
	tb.Added = slices.DeleteFunc(tb.Added, settle)
}
func (tb *Table) NoteLeftovers(ids []string, delays []int) {
	tb.Leftovers = &Leftovers{IDs: ids, Delays: delays}
}

// StopLeftovers queues the job that stops the leftovers, and adapts the changed groups.
func (tb *Table) StopLeftovers(changed []int) {
	tb.Leftovers.Failure = ""
	tb.Submit(Job{Kind: model.Adapt, Groups: changed, Done: func([]int) {}, Delays: tb.Leftovers.Delays})
}

// Complete queues the start of the first absent resources of group g. When it is the job's turn, ready returns them.
func (tb *Table) Complete(g int, ready func(g int) []int) {
	h, j := &tb.Here[g], tb.Enqueue(model.Adapt, []int{g}, false, func([]int) {})
	j.Admit = func(groups []int) []int {
		if j.Start = ready(g); len(j.Start) == 0 || len(groups) == 0 {
			return nil
		}
		h.Absent, h.CompletingSince = h.Absent[len(j.Start):], tb.clock.Now
		return groups
	}
}

// IsNew reports whether a reload has added group g, which starts as soon as that is safe.
func (tb *Table) IsNew(g int) bool {
	return slices.ContainsFunc(tb.Added, func(x AddedGroup) bool { return x.Group == g && !x.Moved })
}

func (tb *Table) AbsentIn(groups []int) (list []model.ResourceAt) {
	for _, g := range groups {
		for _, a := range tb.Here[g].Absent {
			list = append(list, model.ResourceAt{Group: g, Resource: a.Resource})
		}
	}
	return list
}

// NoteAbsent updates the absent resources and the leftovers from the result of a job.
func (tb *Table) NoteAbsent(j *Job, absent []int, exit int, reason string) {
	if j.Kind == model.Adapt && len(j.Start) == 0 && tb.Leftovers != nil {
		if tb.Leftovers.Failure = reason; exit == 0 {
			tb.Leftovers = nil
		}
	}
	for _, g := range j.Groups {
		h := &tb.Here[g]
		if !h.State.Runs() {
			h.Absent = nil
		}
		if len(j.Start) == 0 || len(absent) == 0 {
			continue
		}
		for _, r := range absent {
			h.Absent = append(h.Absent, plan.Absent{Resource: r, Origin: plan.Own})
		}
		slices.SortFunc(h.Absent, func(a, b plan.Absent) int { return a.Resource - b.Resource })
		h.Retry.Failed(tb.clock.Now)
		tb.log.Errorf("group %s keeps running without some of its new resources: %s", tb.cfg.Groups[g].Label(), reason)
	}
}

// TrustOperator lets a manual start include the resources about which a peer cannot be asked.
func (tb *Table) TrustOperator(groups []int) {
	for _, g := range groups {
		for i := range tb.Here[g].Absent {
			if a := &tb.Here[g].Absent[i]; a.Origin == plan.Foreign {
				a.Origin = plan.New
			}
		}
	}
}

// Unstarted returns the resources of group g that are absent, or are just being added.
func (tb *Table) Unstarted(g int) (resources []int) {
	if j := tb.Jobs.Of(g); j != nil {
		resources = slices.Clone(j.Start)
	}
	for _, a := range tb.Here[g].Absent {
		resources = append(resources, a.Resource)
	}
	return resources
}

// AbsentField returns the value of reports.FieldAbsent.
func (tb *Table) AbsentField() string {
	var words []string
	for g := range tb.Here {
		for _, r := range tb.Unstarted(g) {
			words = append(words, fmt.Sprintf("%d.%d", g, r))
		}
	}
	return strings.Join(words, " ")
}

// EditIsOpen reports whether this node runs more or less than the lines that it holds.
func (tb *Table) EditIsOpen() bool {
	for g := range tb.Here {
		if len(tb.Here[g].Absent) > 0 {
			return true
		}
	}
	return tb.Leftovers != nil
}
