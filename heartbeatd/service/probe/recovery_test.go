package probe

import (
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/node/resource"
)

func TestRecoveryIsJudgedByItsProgress(t *testing.T) {
	var h history
	now := time.Now()
	for _, step := range []struct {
		name        string
		after       time.Duration
		io          map[int]string
		busy        bool
		check, want monitor.Answer
	}{
		{"no recovery", 0, nil, false, monitor.Bad, monitor.Bad},
		{"it begins", 0, map[int]string{7: "1"}, false, monitor.Bad, monitor.NotReady},
		{"progress", time.Hour, map[int]string{7: "2"}, false, monitor.Late, monitor.NotReady},
		{"a long fsync", time.Minute, map[int]string{7: "2"}, true, monitor.Bad, monitor.NotReady},
		{"it sleeps", 0, map[int]string{7: "2"}, false, monitor.Bad, monitor.Bad},
		{"it sleeps, and the check warns", 0, map[int]string{7: "2"}, false, monitor.Degraded, monitor.NotReady},
		{"the start timeout", time.Hour, map[int]string{7: "2"}, true, monitor.Degraded, monitor.Bad},
		{"a crash loop", 0, map[int]string{8: "1"}, true, monitor.Bad, monitor.Bad},
		{"it has recovered", 0, nil, false, monitor.Good, monitor.Good},
		{"the next crash", time.Hour, map[int]string{9: "1"}, false, monitor.Bad, monitor.NotReady},
	} {
		now = now.Add(step.after)
		if got := h.judgeRecovery(now, Result{Answer: step.check}, resource.RecoverySample{IO: step.io, Busy: step.busy}, 15*time.Minute); got.Answer != step.want {
			t.Errorf("%s: got %v, want %v", step.name, got.Answer, step.want)
		}
	}
}
