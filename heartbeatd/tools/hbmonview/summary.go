package hbmonview

import (
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/status/health"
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
