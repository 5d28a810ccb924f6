package health

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// KindInterrupted is the problem of a node that has the note of a verb, while no verb runs.
const KindInterrupted = "command_interrupted"

// dropStaleNotes ignores the note of a verb unless all active nodes report it. A node that was away when the verb ended
// still has the note.
func dropStaleNotes(v *cluster.View) {
	lacksNote := func(n cluster.NodeView) bool {
		return n.Status == "active" && !n.Left && !slices.ContainsFunc(v.Troubles, func(t problem.Trouble) bool { return t.Kind == KindInterrupted && t.Node == n.Name })
	}
	if slices.ContainsFunc(v.Nodes, lacksNote) {
		dropNotes(v)
	}
}

func dropNotes(v *cluster.View) {
	for i, t := range slices.Backward(v.Troubles) {
		if t.Kind == KindInterrupted {
			v.Troubles = slices.Delete(slices.Clone(v.Troubles), i, i+1)
			v.Warnings = slices.DeleteFunc(slices.Clone(v.Warnings), func(w string) bool { return w == t.Text || w == t.Node+": "+t.Text })
		}
	}
}

// WithoutInterruption returns the verdict for hb, which reads the notes itself. That of the daemon is some seconds behind.
func WithoutInterruption(v cluster.View) cluster.Health {
	verdict := Of(v)
	rest := slices.DeleteFunc(slices.Clone(verdict.Problems), func(p cluster.Problem) bool { return p.Kind == KindInterrupted })
	if len(rest) == len(verdict.Problems) {
		return verdict
	}
	dropNotes(&v)
	verdict = cluster.Health{Severity: OK, Summary: Judge(v, History{}).Summary, Problems: rest}
	if len(rest) > 0 {
		verdict.Severity = rest[0].Severity
	}
	return verdict
}
