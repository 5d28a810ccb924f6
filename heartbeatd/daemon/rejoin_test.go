package daemon

import (
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
)

func TestAReloadEndsWhenTheDaemonHasRejoined(t *testing.T) {
	view := func(generation uint64, stable bool, peer string) cluster.View {
		return cluster.View{Node: "a", Generation: generation, CommUp: stable, Stable: stable, Nodes: []cluster.NodeView{
			{Name: "a"}, {Name: "b", Status: peer, Stable: stable}, {Name: "gw", Type: "ping", Status: "ping"},
		}}
	}
	pair, alone := view(1, true, "active"), view(1, true, "dead")
	for name, c := range map[string]struct {
		before, now cluster.View
		want        bool
	}{
		"not restarted yet":        {pair, pair, false},
		"the peer is not heard":    {pair, view(2, false, "init"), false},
		"the nodes negotiate":      {pair, view(2, false, "active"), false},
		"rejoined":                 {pair, view(2, true, "active"), true},
		"the peer was dead before": {alone, view(2, false, "init"), true},
	} {
		if got := rejoined(c.before, c.now); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
