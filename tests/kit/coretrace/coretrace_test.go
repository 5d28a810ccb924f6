package coretrace

import (
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/tests/kit/tracehash"
)

// TestTraceHashes checks that each of the two hashes reacts to its own kind of change only.
func TestTraceHashes(t *testing.T) {
	sums := func(a cluster.Action) tracehash.Sums {
		var trace tracehash.Trace
		effect, text := splitText(a)
		trace.Add(1, time.Time{}, effect, text)
		return trace.Sums()
	}
	for _, c := range []struct {
		before, after cluster.Action
		onlyText      bool
	}{
		{cluster.Log{Text: "a"}, cluster.Log{Text: "b"}, true},
		{cluster.Alert{Node: "node1", Reason: "a"}, cluster.Alert{Node: "node1", Reason: "b"}, true},
		{cluster.Emergency{Reason: "a"}, cluster.Emergency{Reason: "b"}, true},
		{cluster.ByHandDone{Text: "a"}, cluster.ByHandDone{Text: "b"}, true},
		{cluster.MaintainDone{Refused: "a"}, cluster.MaintainDone{Refused: "b"}, true},
		{cluster.Alert{Node: "node1", Reason: "a"}, cluster.Alert{Node: "node2", Reason: "a"}, false},
		{cluster.Send{Datagram: []byte("a")}, cluster.Send{Datagram: []byte("b")}, false},
		{cluster.Run{Groups: []int{0}}, cluster.Run{Groups: []int{1}}, false},
		{cluster.Fence{Node: "node1"}, cluster.Fence{Node: "node2"}, false},
	} {
		before, after := sums(c.before), sums(c.after)
		if (before.Texts != after.Texts) != c.onlyText || (before.Behaviour == after.Behaviour) != c.onlyText {
			t.Errorf("%+v and %+v have the hashes %+v and %+v; only the text differs: %v", c.before, c.after, before, after, c.onlyText)
		}
	}
}
