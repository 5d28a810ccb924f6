package health

import (
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/network/announce"
)

// A switchover that directs the traffic is a transition on both nodes, and must not look like a fault.
func TestPendingAnnouncementIsBusy(t *testing.T) {
	const text = "announce 10.9.9.9: traffic is being directed to b"
	for node, warning := range map[string]string{"b": text, "a": "b: " + text} {
		v := cluster.View{Node: node, Stable: true, Warnings: []string{warning},
			Troubles: []problem.Trouble{{Node: "b", Kind: announce.KindPending, Subject: "10.9.9.9", Text: text}}}
		if got := Judge(v, History{}); got.Severity != Busy || len(got.Problems) != 1 {
			t.Errorf("on %s: got %+v, want one BUSY problem", node, got)
		}
	}
}
