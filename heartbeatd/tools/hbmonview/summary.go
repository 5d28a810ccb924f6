package hbmonview

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/internal/health"
	"example.org/classicha.git/internal/screen"
)

// Severity is how bad things are.
type Severity int

// Severities in rising order.
const (
	OK Severity = iota
	Busy
	Warning
	Critical
)

// String is the first word of the summary.
func (s Severity) String() string { return health.Severities[s] }

func (s Severity) style() screen.Style {
	return [...]screen.Style{screen.Green, screen.Cyan, screen.Yellow, screen.Red}[s] | screen.Bold
}

// Summary says in one sentence how the cluster is, the worst first:
//
//	OK: 2 of 2 nodes active, 2 of 2 groups running
//	CRITICAL: group b failed on node1; 1 of 2 nodes active (node2 is dead), 1 of 2 groups running
func Summary(v cluster.View) (Severity, string) {
	verdict := health.Of(v)
	return Severity(health.Rank(verdict.Severity)), verdict.Summary
}

// groupSeverity is how bad things are for one group. A running group is only OK if nothing keeps it from working.
func groupSeverity(v cluster.View, all []cluster.Problem, g cluster.GroupView) string {
	worst := colour(g.State)
	if g.Check == cluster.CheckFailed {
		worst = health.Critical
	}
	for _, p := range all {
		ofMirror := func(m cluster.MirrorView) bool { return m.Group == g.Key && m.Name == p.Subject }
		if health.Rank(p.Severity) > health.Rank(worst) && (p.Subject == g.Key || slices.ContainsFunc(v.Mirrors, ofMirror)) {
			worst = p.Severity
		}
	}
	return worst
}
