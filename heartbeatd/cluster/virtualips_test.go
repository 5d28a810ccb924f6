package cluster

import (
	"testing"
	"time"
)

const peerInMaintenance = "1:655a1a00:"

func TestVirtualIPOnTwoNodesInMaintenance(t *testing.T) {
	for _, c := range []struct {
		name  string
		here  []ResourceAt
		there string
		twice bool
	}{
		{"only on its owner", []ResourceAt{{0, 0}}, "0", false},
		{"moved by hand", nil, "1", false},
		{"another virtual IP of the group was moved", []ResourceAt{{0, 0}}, "2", false},
		{"on both", []ResourceAt{{0, 0}}, "1", true},
		{"a damaged bitmap", []ResourceAt{{0, 0}}, "?", false},
	} {
		k := probing(t)
		k.take(k.n.Step(k.now, Maintain{On: true}))
		k.take(k.n.Step(k.now, VirtualIPs{Present: c.here}))
		k.reports("-r", fieldMaintenance, peerInMaintenance, fieldVirtualIPs, c.there)
		if also := k.n.View().Groups[0].AlsoOn; (len(also) > 0) != c.twice {
			t.Errorf("%s: the group also runs on %v", c.name, also)
		}
	}
}

func TestStandbyInMaintenanceFindsSecondCopy(t *testing.T) {
	db := []ResourceAt{{1, 1}}
	k := probing(t)
	k.answerProbe([]ResourceAt{{1, 0}, {1, 1}, {1, 2}}, Probed{})
	k.take(k.n.Step(k.now, Maintain{On: true}))
	k.reports("-r", fieldMaintenance, peerInMaintenance)
	k.pass(time.Minute, "active")
	if len(k.probes) > 0 {
		t.Fatalf("scripts are called while both nodes are in maintenance mode: %v", k.probes)
	}
	k.reports("-r", fieldMaintenance, "0")
	k.pass(11*time.Second, "active")
	k.answerProbe(db, Probed{Running: db})
	if troubleOf(k.n.View(), "stray_resource") == nil {
		t.Error("the second copy is not reported")
	}
}

func FuzzHasBit(f *testing.F) {
	f.Add("a1", uint16(4))
	f.Fuzz(func(t *testing.T, bitmap string, i uint16) {
		if hasBit(bitmap, int(i)) && (int(i/4) >= len(bitmap) || bitmap[i/4] == '0') {
			t.Errorf("%q has bit %d", bitmap, i)
		}
	})
}
