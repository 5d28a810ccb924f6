package verbs

import (
	"testing"

	"example.org/classicha.git/heartbeatd/internal/admin/run"
	"example.org/classicha.git/heartbeatd/internal/status/health"
	"example.org/classicha.git/heartbeatd/internal/status/overview"
)

func TestAnInterruptedVerbDoesNotHideTheCauseOfAnOutage(t *testing.T) {
	for _, c := range []struct {
		severity string
		nodes    int // A status has no nodes if heartbeat runs nowhere.
		first    string
	}{{health.Warning, 2, "command_interrupted"}, {health.Critical, 2, "cause"}, {health.Critical, 0, "command_interrupted"}} {
		s := withInterruption(overview.Status{Severity: c.severity, Nodes: make([]overview.Node, c.nodes), Problems: []overview.Problem{{Kind: "cause"}}}, run.Interruption{Text: "text"})
		if len(s.Problems) != 2 || s.Problems[0].Kind != c.first || s.Severity != c.severity {
			t.Errorf("%+v: %s %+v", c, s.Severity, s.Problems)
		}
	}
}
