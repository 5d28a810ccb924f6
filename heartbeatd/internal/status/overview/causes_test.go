package overview

import (
	"fmt"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/internal/status/health"
	"example.org/classicha.git/heartbeatd/internal/status/overview/samples"
)

func TestPresentFaultComesBeforeARisk(t *testing.T) {
	list := []Problem{
		{Kind: "proof_pending", Severity: health.Busy},
		{Kind: "port_blocked_on_standby", Severity: health.Warning},
		{Kind: "service_degraded", Severity: health.Warning},
	}
	if sortProblems(list); list[0].Kind != "service_degraded" || list[2].Kind != "proof_pending" {
		t.Errorf("the order is %v", list)
	}
}

func TestMirrorWithoutAGroupGetsNoVerbThatNeedsOne(t *testing.T) {
	for _, name := range []string{"split-brain", "failed-disk"} {
		v := samples.All[name]()
		v.Mirrors[0].Group, v.Mirrors[1].Group = "", ""
		if next := fmt.Sprint(Of(v).Problems[0].Next); strings.Contains(next, "hb disk") || !strings.Contains(next, "compat/recovery.md") {
			t.Errorf("%s: %s", name, next)
		}
	}
}
