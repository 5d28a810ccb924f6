package hbmonview

import (
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
)

func TestPendingFencingIsShownBesideAProvenDevice(t *testing.T) {
	const text = "node b is being fenced (STONITH): the failover waits for the result"
	v := cluster.View{Node: "a", Status: "active", Stable: true, Fencing: true,
		Nodes:        []cluster.NodeView{{Name: "a", Status: "active"}, {Name: "b", Status: "dead", FencedBy: "a"}},
		Groups:       []cluster.GroupView{{Key: "db", Resources: []string{"db"}, State: "stopped"}},
		FenceDevices: []cluster.FenceDevice{{Type: "fence_ipmilan", For: "b", State: cluster.FenceProven}}}
	v.Warn("fence_pending", "b", text)
	first, rest, _ := strings.Cut(Classic(v, ClassicOptions{}), "\n")
	if want := "CRITICAL: group db runs nowhere; " + text + "; 1 of 2 nodes active (b is dead), 0 of 1 group running"; first != want {
		t.Errorf("the first line is %q, want %q", first, want)
	}
	if !strings.Contains(rest, "proven just now\n         "+text+"\n") {
		t.Errorf("the device's line is not followed by the pending fencing:\n%s", rest)
	}
}
