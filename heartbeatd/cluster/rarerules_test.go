package cluster

import (
	"testing"
	"time"
)

// The simulation needs tens of thousands of seeds to reach the states of these tests.

// A node that has just restarted knows nothing of node1 yet. If the claimant does not ask node1 either, a grant would let
// it start a group that node1 may be running.
func TestNoGrantPastANodeThatHasNotReported(t *testing.T) {
	w := newParty(t, 3, func(c *Config) { c.Groups = c.Groups[:1] })
	n := w.nodes[2]
	k := n.policy.(*many)
	owner, claimant := n.byName["node1"], n.byName["node2"]
	forgetReports(owner)
	clear(k.groups)
	if k.unowned(0, claimant, []*peer{claimant, n.self}) {
		t.Error("the group counts as free, although nobody asks node1 and it has not reported its groups")
	}
	if !k.unowned(0, claimant, []*peer{owner, claimant, n.self}) {
		t.Error("the group does not count as free, although node1 is asked and can refuse for itself")
	}
}

// A node that boots after a partition began was probably fenced by the other side. Its own side must then wait, even if it
// runs a group, or both sides would be fenced.
func TestASideWithAFencedNodeWaitsBeforeFencing(t *testing.T) {
	w := newParty(t, 3, func(c *Config) { c.Groups, c.FenceDelay = c.Groups[:1], 5*time.Second })
	w.cut = func(_ string, from, to int) bool { return from == 2 || to == 2 }
	w.pass(2 * w.cfg.Deadtime)
	n := w.nodes[0]
	lost := n.byName["node3"]
	if got := n.policy.patience(lost); got != 0 {
		t.Fatalf("the active side waits for %d delays, want none", got)
	}
	w.boot(1, Saved{})
	w.pass(w.cfg.Deadtime)
	if got := n.policy.patience(lost); got < 2 {
		t.Errorf("after node2 has booted, its side waits for %d delays, want at least 2", got)
	}
}
