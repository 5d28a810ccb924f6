package tools

import (
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
)

func TestSwitchoverToNodeBeingFencedIsRefused(t *testing.T) {
	nodes := []cluster.NodeView{
		{Name: "a", Status: "active"},
		{Name: "b", Status: "active", FencedBy: "a"},
		{Name: "c", Status: "active"},
	}
	for _, c := range []struct {
		name, on          string
		nodes             int
		takeover, refused bool
	}{
		{"hb_standby to the target", "a", 2, false, true},
		{"hb_takeover on the target", "b", 2, true, true},
		{"hb_takeover from the target", "a", 2, true, false},
		{"hb_standby on the target", "b", 2, false, false},
		{"hb_standby with a third node", "a", 3, false, false},
	} {
		why := refusedByFencing(&cluster.View{Node: c.on, Nodes: nodes[:c.nodes]}, c.takeover)
		if got := strings.HasPrefix(why, "b is being fenced by a"); got != c.refused {
			t.Errorf("%s: got %q, want refused: %v", c.name, why, c.refused)
		}
	}
}
