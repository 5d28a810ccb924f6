package health

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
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
		v := cluster.View{Health: &cluster.Health{}, Mirrors: []model.MirrorView{{Name: "r0", BadBlocks: model.BadBlocks{Repaired: c.blocks, LastRepair: at(c.lastRepair)}}}}
		if got := a.Step(at(c.minute), v); len(got) != c.alerts || len(got) > 0 && got[0].Event != EventDiskRepaired {
			t.Errorf("%s: got %+v, want %d alerts", c.name, got, c.alerts)
		}
	}
}

func TestOnlyACorrectionCastsDoubtOnBackups(t *testing.T) {
	var a Alerter
	for i, corrected := range []uint64{0, 1, 1} {
		now := time.Unix(3600*int64(i), 0)
		blocks := model.BadBlocks{Repaired: uint64(i + 1), Corrected: corrected, LastRepair: now}
		got := a.repairAlerts(now, cluster.View{Node: "b", Mirrors: []model.MirrorView{{BadBlocks: blocks}}})
		if len(got) != 1 || strings.Contains(got[0].Reason, "earlier backups from b") != (i == 1) {
			t.Errorf("repair %d: got %+v", i, got)
		}
	}
}
