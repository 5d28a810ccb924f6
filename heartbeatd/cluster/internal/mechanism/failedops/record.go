// Package failedops keeps failed starts and stops visible after the state of their group has stopped showing them.
// It only reports: where a group runs does not depend on it.
package failedops

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// Cluster is what a Record can find out.
type Cluster interface {
	Running(group int) bool
	// MayRun reports that some resource of the group may be running on this node.
	MayRun(group int) bool
	// FailedEverywhere reports that the group is shown as failed here, and that no other node runs it.
	FailedEverywhere(group int) bool
	// Barred reports that another trouble says that the group has left this node.
	Barred(group int) bool
	Alive(node int) bool
	// Reported returns the troubles in the last report of a node.
	Reported(node int) []problem.Trouble
}

// Output is what a Record can do.
type Output interface {
	model.Logger
	// DropReported hides troubles of a node until its next report.
	DropReported(node int, matches func(problem.Trouble) bool)
}

// Record holds the last failed start and stop of each group on this node, and the failed stops of the peers.
type Record struct {
	*model.Layout
	cluster Cluster
	out     Output

	starts, stops []*model.SavedStuck // by group; nil if the last one succeeded
	unstopped     [][]int             // by node: the groups whose stop has failed there
}

// New returns an empty Record.
func New(layout *model.Layout, cluster Cluster, out Output) *Record {
	return &Record{Layout: layout, cluster: cluster, out: out, unstopped: make([][]int, len(layout.Nodes)),
		starts: make([]*model.SavedStuck, len(layout.Groups)), stops: make([]*model.SavedStuck, len(layout.Groups))}
}

// meant reports whether the operator means a resource of group g.
func (r *Record) meant(typed string, g int) bool {
	return typed == "" || slices.ContainsFunc(r.Groups[g].Resources, func(word string) bool { return model.Means(typed, word) })
}

// reports reports whether a live peer has reported a trouble that matches.
func (r *Record) reports(node int, matches func(problem.Trouble) bool) bool {
	return r.cluster.Alive(node) && slices.ContainsFunc(r.cluster.Reported(node), matches)
}

func (r *Record) view(op string, f *model.SavedStuck) model.FailureView {
	return model.FailureView{Time: f.Time, Node: r.Node(), Group: f.Group, Op: op, Reason: f.Reason}
}

func (r *Record) forgotten(node, g int) model.Forgotten {
	return model.Forgotten{Resource: r.Groups[g].Key, Node: r.Nodes[node], Failures: 1}
}
