package cluster

import (
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/message"
	"example.org/classicha.git/heartbeatd/quorum"
)

// A node was reset before anybody had heard it. The run that is heard first began afterwards, and may run anything.
func TestResetBeforeItWasHeard(t *testing.T) {
	n := New(testConfig("node1", "node2", "node3"), 1, Saved{})
	n.now = t0
	p := n.byName["node2"]
	setFenced(p)
	if n.acceptGeneration(p, 65, message.New("t", "status")); !p.unreset() {
		t.Error("its first run counts as reset")
	}
}

// Heartbeat was stopped on the other node in maintenance, before it could report what it holds: what it told to run there
// is not started here as well.
func TestOwnGroupGoesOnElsewhere(t *testing.T) {
	n := New(testConfig("node1", "node2"), 1, Saved{})
	c := n.policy.(*classic)
	c.other = n.byName["node2"]
	c.other.picture.runs = "r-"
	if c.otherHas(HoldLocal) {
		t.Error("a picture alone is taken for a report")
	}
	c.other.picture.maint = Maintenance{Since: t0, Left: true}
	if !c.otherHas(HoldLocal) || c.otherHas(HoldForeign) {
		t.Errorf("the other node has local: %v, foreign: %v; want local only", c.otherHas(HoldLocal), c.otherHas(HoldForeign))
	}
}

// Services go on without heartbeat only if somebody knows it: by no_quorum the others take over else.
func TestMaintenanceThatNobodyHeardOf(t *testing.T) {
	for _, heard := range []bool{true, false} {
		w := newParty(t, 3, func(c *Config) { c.Quorum.Policy, c.Quorum.Time = quorum.Stop, 20*time.Second })
		n := w.nodes[2]
		if !heard {
			w.nodes[0], w.nodes[1] = nil, nil
		}
		w.step(2, Maintain{On: true})
		w.pass(w.cfg.Deadtime / 2)
		w.step(2, Stop{})
		if n.shutdown.keeps != heard {
			t.Errorf("the others have heard of it: %v; the services go on: %v", heard, n.shutdown.keeps)
		}
	}
}
