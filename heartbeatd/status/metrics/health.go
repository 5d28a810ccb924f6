package metrics

import (
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/status/health"
)

// health is the verdict. Problems that differ only in their text make one sample, as Prometheus refuses duplicates.
func (t text) health() {
	verdict := health.Of(t.v)
	for _, severity := range health.Severities {
		t.Is("heartbeat_health", severity == verdict.Severity, severity)
	}
	seen := map[[4]string]bool{}
	for _, p := range verdict.Problems {
		if p.Kind == problem.Other {
			p.Subject = "" // It is made from the text, which may quote a program.
		}
		if labels := [4]string{p.Severity, p.Kind, p.Subject, p.Node}; !seen[labels] {
			seen[labels] = true
			t.Add("heartbeat_problem", 1, labels[:]...)
		}
	}
}
