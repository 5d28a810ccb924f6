package probe

import (
	"testing"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

func TestNoiseExplainsNoFailure(t *testing.T) {
	const ls = "ls: cannot access '/etc/nginx/modules-enabled/*.conf': No such file or directory\n"
	const lynx, curl = "agent: 12: lynx: not found\n", "agent: 14: curl: not found\n"
	for _, c := range []struct {
		passed, failed, code string
		answer               monitor.Answer
		reason               string
	}{
		{"", ls, "7", monitor.Bad, "OCF exit code 7, stopped"},
		{"", ls + "nginx not running\n", "7", monitor.Bad, "nginx not running (OCF exit code 7, stopped)"},
		{ls, ls + "no page\n", "1", monitor.Bad, "no page (OCF exit code 1, failed)"},
		{lynx + curl, "agent: 90: curl: not found\n", "1", monitor.Bad, "OCF exit code 1, failed"},
		{lynx, lynx + "agent: 3: Cannot fork\n", "7", monitor.Mute, "the check cannot be carried out: agent: 3: Cannot fork"},
	} {
		var p Prober
		var h history
		p.blame(&h, outcome{stderr: c.passed}, Result{})
		o := outcome{stdout: ocfResult + c.code, stderr: c.failed}
		r, _ := judgeOCF(o, h.noise)
		if r = p.blame(&h, o, r); r.Answer != c.answer || r.Reason != c.reason {
			t.Errorf("%q after %q: got %v, %q, want %v, %q", c.failed, c.passed, r.Answer, r.Reason, c.answer, c.reason)
		}
	}
}
