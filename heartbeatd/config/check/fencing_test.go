package check_test

import (
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/check"
	"example.org/classicha.git/heartbeatd/config/configtest"
)

// What haext.cf says of the devices of ha.cf, read and checked.
func TestFenceWords(t *testing.T) {
	const (
		none   = "logfacility local0\nbcast eth0\nserial /dev/ttyS0\nnode node1 node2\nauto_failback on\n"
		both   = none + "stonith_host node1 fence_ipmilan ip=10.0.1.2\nstonith_host node2 fence_ipmilan ip=10.0.1.1\n"
		any    = none + "stonith_host * fence_ipmilan ip=10.0.1.2 pcmk_host_list=node2\nstonith_host * fence_ipmilan ip=10.0.1.1 pcmk_host_list=node1\n"
		three  = none + "node node3\nstonith_host * null node1 node2 node3\n"
		mutual = `WARN /etc/ha.d/ha.cf: the two nodes can fence each other at the same time; write "stonith_delay 5s" in haext.cf`
	)
	for _, c := range []struct{ name, ha, ext, want string }{
		{"no device", none, "stonith_delay 5s\n", "WARN haext.cf:1:1: stonith_delay: ha.cf has no fence device; add a stonith_host line to ha.cf, or remove this line"},
		{"too long", both, "# ours\nstonith_delay 5m\n", "FAIL haext.cf:2:15: stonith_delay: 5m is longer than stonith_timeout, and would delay every failover by that time; use a short delay such as 5s"},
		{"the order does not matter", both, "stonith_delay 5m\nstonith_timeout 10m\n", ""},
		{"no time", both, "stonith_delay five\n", `FAIL haext.cf:1:15: stonith_delay: "five" is not a valid time (examples: 30, 30s, 500ms, 15m); write stonith_delay 0 for the default`},
		{"too often", both, "stonith_delay 5s\nstonith_check 5s\n", `FAIL haext.cf:2:15: stonith_check: "5s" is too short; the minimum is 1m0s, and 0 disables the check; write stonith_check 1h for the default`},
		{"no number", both, "stonith_delay 5s\nstonith_need 2\n", `FAIL haext.cf:2:14: stonith_need: "2" is not one of one, all; write one of these values; the default is one`},
		{"good", both, "stonith_delay 5s\nstonith_check 1d\nstonith_need one\n", ""},
		{"each other's boards", both, "", mutual},
		{"all boards for all", any, "", mutual},
		{"a switch that is asked", none + "stonith_host * fence_apc ip=10.0.1.9\n", "", mutual},
		{"one of them only", none + "stonith_host node1 fence_ipmilan ip=10.0.1.2\n", "", ""},
		{"three nodes", three, "", ""},
		{"one power supply", both, "stonith_delay 5s\nstonith_need all\n", "WARN haext.cf:2:1: stonith_need all: only fence_ipmilan fences node2; add a device for each power supply of that node, or write stonith_need one"},
		{"two power supplies", both + "stonith_host node1 external/ipmi node2 10.0.1.3 a b lan\n", "stonith_delay 5s\nstonith_need all\n",
			"WARN haext.cf:2:1: stonith_need all: external/ipmi for node2 may only ask the machine to shut down, and does not wait for the shutdown; use another device, or write stonith_need one"},
	} {
		files := configtest.Files(c.ha, configtest.Auth, "node1 10.0.0.1/24/eth0 cyrus\nnode2 10.0.0.2\n")
		files.Ext = configtest.Present("haext.cf", c.ext, 0o644)
		env := configtest.FenceEnv("node1", nil)
		lab := machine()
		lab.StonithNames, lab.FenceAgent, lab.StonithType = env.StonithNames, env.FenceAgent, nil
		var got []string
		for _, f := range check.Files(files, lab) {
			if s := f.Sentence(); f.Level >= config.Warn && !strings.Contains(s, "no fence device (STONITH)") && (strings.Contains(s, "stonith_") || strings.Contains(s, "fence each other")) {
				got = append(got, f.Level.String()+" "+s)
			}
		}
		if strings.ReplaceAll(strings.ReplaceAll(strings.Join(got, "\n"), "//", "/"), "/etc/ha.d/haext", "haext") != c.want {
			t.Errorf("%s:\ngot  %s\nwant %s", c.name, strings.Join(got, "\n"), c.want)
		}
	}
}
