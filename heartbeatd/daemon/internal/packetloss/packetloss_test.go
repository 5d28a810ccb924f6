package packetloss

import (
	"testing"
	"testing/synctest"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

func TestOnlyRepeatedLossBesideALossyLinkNamesTheNode(t *testing.T) {
	for name, c := range map[string]struct {
		lost  func(request int) bool
		link  string
		named bool
	}{
		"every third":        {func(i int) bool { return i%3 == 0 }, "link_lossy", true},
		"none":               {func(int) bool { return false }, "link_lossy", false},
		"one outage":         {func(i int) bool { return i > 70 && i < 95 }, "link_lossy", false},
		"repaired":           {func(i int) bool { return i < 60 && i%3 == 0 }, "link_lossy", false},
		"a sound link":       {func(i int) bool { return i%3 == 0 }, "maintenance", false},
		"lossy, then silent": {func(i int) bool { return i > 50 || i%3 == 0 }, "link_lossy", false},
	} {
		synctest.Test(t, func(t *testing.T) {
			var m Meter
			for i := range 100 {
				m.Sent("the witness")
				if time.Sleep(time.Millisecond); !c.lost(i) {
					m.Answered("the witness")
				}
				time.Sleep(time.Second)
			}
			v := cluster.View{Node: "a", Troubles: []problem.Trouble{{Node: "b", Kind: c.link}}}
			if m.Show(&v); len(v.Warnings) > 0 != c.named {
				t.Errorf("%s: the warnings are %q", name, v.Warnings)
			}
		})
	}
}
