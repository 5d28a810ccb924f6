package cluster

import (
	"fmt"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/lifecycle"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// people are told of two nodes, and believe what they hear.
func people() (w *simWorld, tells func(node int, a Alert)) {
	w = newSimWorld(1, mutation.None, false)
	w.base.Alerts = true
	for i := range 2 {
		w.nodes = append(w.nodes, &simNode{w: w, i: i, name: fmt.Sprintf("node%d", i+1), core: &Node{roster: &roster.Roster{}, life: &lifecycle.State{Joined: true}}})
	}
	return w, func(node int, a Alert) { w.heardAlert(w.nodes[node-1], a) }
}

// A device lied to node1, which takes what node2 has still. Then node2 resets node1.
func TestPeopleBelieveAReset(t *testing.T) {
	w, tells := people()
	tells(2, Alert{Event: model.AlertNodeDead, Node: "node1"})
	tells(1, Alert{Event: model.AlertNodeDead, Node: "node2"})
	tells(1, Alert{Event: model.AlertResetDone, Node: "node2"})
	tells(1, Alert{Event: model.AlertMoved, Node: "node1", Group: "b", From: "node2", To: "node1"})
	if on := w.alerts.runs["b"]; on != "node1" {
		t.Errorf("people believe b to run on %q, they were told node1", on)
	}
	tells(2, Alert{Event: model.AlertResetDone, Node: "node1"})
	if on := w.alerts.runs["b"]; on != "" {
		t.Errorf("people believe b to run on %s, which was reset", on)
	}
}

// Only node1 knows that people were told of the death of node2.
func TestNobodyKnowsWhatPeopleBelieve(t *testing.T) {
	w, tells := people()
	tells(1, Alert{Event: model.AlertNodeDead, Node: "node2"})
	if !w.known("node2") {
		t.Error("node1 has to tell that node2 is back")
	}
	w.nodes[0].boot++
	if w.known("node2") {
		t.Error("node1 has started anew: nobody can know that node2 is to be told back")
	}
}
