package check_test

import (
	"io/fs"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/check"
	"example.org/classicha.git/heartbeatd/config/configtest"
)

func TestNoQuorumStopWantsAFastWatchdog(t *testing.T) {
	for _, c := range []struct {
		sysfs map[string]string
		want  string
	}{
		{nil, "is unknown"},
		{map[string]string{"/sys/module/ipmi_watchdog/parameters/action": "reset"}, ""},
		{map[string]string{"/sys/module/ipmi_watchdog/parameters/action": "none"}, "never resets"},
		{map[string]string{"timeout": "120", "state": "active", "identity": "iamt_wdt"}, "(iamt_wdt) needs 120 s"},
		{map[string]string{"timeout": "300", "min_timeout": "120", "state": "inactive"}, "needs 120 s"},
		{map[string]string{"timeout": "60", "min_timeout": "1", "state": "inactive"}, ""},
		{map[string]string{"timeout": "11", "state": "active"}, ""},
	} {
		files := configtest.Files("bcast eth0\ndeadtime 10\nauto_failback on\nwatchdog /dev/watchdog\nnode serv-a serv-b\n", configtest.Auth, "serv-a x\n")
		files.Ext = configtest.Present("haext.cf", "no_quorum stop\nwitness gw\n", 0o644)
		env := config.Env{Hostname: "serv-a", Stat: func(string) config.FileInfo { return config.FileInfo{Kind: config.CharDevice} }}
		env.ReadFile = func(path string) ([]byte, error) {
			if value, ok := c.sysfs[strings.TrimPrefix(path, "/sys/class/watchdog/watchdog0/")]; ok {
				return []byte(value + "\n"), nil
			}
			return nil, fs.ErrNotExist
		}
		got := ""
		for _, f := range check.Files(files, check.Env{Env: env}) {
			if strings.Contains(f.Text, "watchdog") {
				got += f.Text
			}
		}
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%v: got %q, want %q", c.sysfs, got, c.want)
		}
	}
}
