package verbs

import (
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/run"
)

func TestGuestOperands(t *testing.T) {
	for _, test := range []struct{ args, option, value, want string }{
		{"vm web", "disk", "/dev/sdc", "VirtualMachine::/srv/vm/web"},
		{"vm", "vip", "192.0.2.20/24", "vm"},
		{"vm", "disk", "/dev/sdc:/srv/data", "vm"},
		{"vm.service web", "from", "a", "vm.service web"},
		{"vm", "disk", "/dev/sdc", "name one guest"},
		{"vm web db", "disk", "/dev/sdc", "name one guest"},
		{"vm web", "vip", "192.0.2.20/24", "a guest takes its own addresses along"},
		{"vm ../etc", "disk", "/dev/sdc", `"../etc" cannot be the name`},
		{"vm a::b", "disk", "/dev/sdc", `"a::b" cannot be the name`},
	} {
		c := &call{Session: new(run.Session), Args: strings.Fields(test.args), options: map[string][]string{test.option: {test.value}}}
		err := c.readGuestOperands()
		if got := strings.Join(c.Args, " "); err == nil && got != test.want || err != nil && !strings.HasPrefix(err.Error(), test.want) {
			t.Errorf("%+v: got %q and the error %v", test, got, err)
		}
	}
}

// Without the option kill, the stop of a guest would not learn that a monitor has failed.
func TestEveryMonitorOfAGuestHasKill(t *testing.T) {
	files := filesWithOneGroup()
	files["haresources"], files["haext.cf"] = "a "+guestWord("web")+"\n", ""
	conf, _ := parseGroupFiles(t, files)
	files, _, _ = withAddition(files, plainEnv, guestMonitor(guestWord("web"), conf))
	files["haext.cf"] += "monitor VirtualMachine tcp:192.0.2.50:80\n"
	conf, _ = parseGroupFiles(t, files)
	if len(conf.Monitors) != 2 || conf.Monitors[0].Rule.Kill == 0 || conf.Monitors[1].Rule.Kill == 0 {
		t.Errorf("the monitors are %+v", conf.Monitors)
	}
}
