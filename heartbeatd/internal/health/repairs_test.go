package health

import (
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
)

func TestRepairAlerts(t *testing.T) {
	var a Alerter
	at := func(minute int) time.Time { return time.Unix(1e9+60*int64(minute), 0) }
	for _, c := range []struct {
		name               string
		minute, lastRepair int
		blocks             uint64
		alerts             int
	}{
		{"repairs before the daemon started", 60, 0, 5, 0},
		{"a new repair", 61, 61, 6, 1},
		{"more repairs soon afterwards", 62, 62, 9, 0},
		{"the end of the pause", 71, 62, 9, 1},
		{"a detach", 90, 0, 0, 0},
		{"an attach", 91, 62, 9, 0},
		{"the first repair of a new disk", 92, 92, 1, 1},
	} {
		v := cluster.View{Health: &cluster.Health{}, Mirrors: []cluster.MirrorView{{Name: "r0", BadBlocks: cluster.BadBlocks{Repaired: c.blocks, LastRepair: at(c.lastRepair)}}}}
		if got := a.Step(at(c.minute), v); len(got) != c.alerts || len(got) > 0 && got[0].Event != EventDiskRepaired {
			t.Errorf("%s: got %+v, want %d alerts", c.name, got, c.alerts)
		}
	}
}
