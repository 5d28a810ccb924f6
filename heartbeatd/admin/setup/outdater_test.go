package setup

import (
	"strings"
	"testing"
)

func TestOutdaterTimeoutFollowsTheTimings(t *testing.T) {
	for line, seconds := range map[string]string{
		"keepalive 1":       "30",
		"deadtime 3":        "30",
		"deadtime 40":       "60",
		"deadtime 25000ms":  "45",
		"stonith_delay 20s": "38",
		"stonith_delay x":   "30",
	} {
		a := twoNodes(t)
		pairOf(t, a.SetDisk("/dev/sdb:/srv"), a.AddDevice("serv-a=fence_ipmilan:ip=203.0.113.11"), a.Set(line))
		if text := a.drbdConf(); !strings.Contains(text, "drbd-peer-outdater -t "+seconds+`"`) {
			t.Errorf("with %s, want -t %s:\n%s", line, seconds, text)
		}
	}
}
