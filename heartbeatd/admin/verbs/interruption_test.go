package verbs

import (
	"testing"

	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/heartbeatd/status/overview"
)

func TestAnInterruptedVerbDoesNotHideTheCauseOfAnOutage(t *testing.T) {
	for _, c := range []struct {
		severity    string
		nodes       int // A status has no nodes if heartbeat runs nowhere.
		kind, first string
	}{
		{health.Warning, 2, "config_drift", "command_interrupted"}, {health.Warning, 2, "mirror_disk_failed", "mirror_disk_failed"},
		{health.Critical, 2, "cause", "cause"}, {health.Critical, 0, "cause", "command_interrupted"},
	} {
		s := withInterruption(overview.Status{Severity: c.severity, Nodes: make([]overview.Node, c.nodes), Problems: []overview.Problem{{Kind: c.kind, Severity: c.severity}}}, run.Interruption{Text: "text"})
		if len(s.Problems) != 2 || s.Problems[0].Kind != c.first || s.Severity != c.severity {
			t.Errorf("%+v: %s %+v", c, s.Severity, s.Problems)
		}
	}
}
