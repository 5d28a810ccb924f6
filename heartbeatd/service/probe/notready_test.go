package probe

import (
	"testing"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

func TestCheckReportsARecovery(t *testing.T) {
	for _, c := range []struct {
		exit   int
		out    string
		answer monitor.Answer
		reason string
	}{
		{1, "replays its log\n" + monitor.NotReadyLine + "\n", monitor.NotReady, "replays its log"},
		{2, monitor.NotReadyLine + "\r\nreplays its log\n", monitor.NotReady, "replays its log"},
		{0, monitor.NotReadyLine, monitor.Good, ""},
		{1, "slow", monitor.Degraded, "slow"},
		{2, "page has " + monitor.NotReadyLine, monitor.Bad, "page has " + monitor.NotReadyLine},
	} {
		o := outcome{exit: c.exit, stdout: c.out}
		if r := notReady(o, judgeProgram("/opt/check", monitor.NagiosCodes, o)); r.Answer != c.answer || r.Reason != c.reason {
			t.Errorf("%d, %q: got %v %q, want %v %q", c.exit, c.out, r.Answer, r.Reason, c.answer, c.reason)
		}
	}
}
