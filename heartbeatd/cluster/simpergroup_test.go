package cluster

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/internal/random"
	"example.org/classicha.git/internal/sim/seeds"
)

// simPerGroup makes a world of two nodes with "failover per-group". The operator moves single groups, and in half of the
// seeds adds and removes the setting on one node at a time. All other faults and checks are those of every world. It adds
//
//	G1 at the end, both nodes place single groups if both have the setting; otherwise they stop doing so, or warn
type simPerGroup struct {
	w    *simWorld
	dice random.Source
	set  [2]bool // the setting is in the haext.cf of the node
}

func simulatePerGroup(seed uint64, tracing bool) *simWorld {
	w := newSimWorld(seed, soundRules, tracing)
	g := &simPerGroup{w: w, dice: random.Source(seed + 2), set: [2]bool{true, true}}
	w.perGroup = g
	return w.play()
}

func (g *simPerGroup) has(n *simNode) bool { return g != nil && g.set[n.i] }

// operate plans what the operator does.
func (g *simPerGroup) operate(chaos time.Duration) {
	if g == nil {
		return
	}
	w := g.w
	at := func() time.Duration { return time.Duration(g.dice.Intn(int(chaos))) }
	for range g.dice.Intn(6) {
		n, ev := w.nodes[g.dice.Intn(2)], MoveGroup{Group: g.dice.Intn(len(w.base.Groups)), Here: g.dice.Intn(2) == 0}
		w.After(at(), func() {
			w.note("%s: %+v", n.name, ev)
			w.forgetMoves()
			w.commands = true
			n.place.waits = n.place.waits && !ev.Here
			n.event(ev)
		})
	}
	if g.dice.Intn(2) == 0 {
		return
	}
	g.set = [2]bool{g.dice.Intn(2) == 0, g.dice.Intn(2) == 0}
	for range 1 + g.dice.Intn(4) {
		n := w.nodes[g.dice.Intn(2)]
		w.After(at(), func() {
			g.set[n.i] = !g.set[n.i]
			w.note("%s: failover per-group %v, reload", n.name, g.set[n.i])
			n.event(Reload{})
		})
	}
}

// check is G1.
func (g *simPerGroup) check() {
	if g == nil || g.w.nodes[0].core == nil || g.w.nodes[1].core == nil {
		return
	}
	both := g.set[0] && g.set[1]
	for _, n := range g.w.nodes {
		v := n.core.View()
		perGroup, warned := v.Failover == FailoverPerGroup, strings.Contains(strings.Join(v.Warnings, "\n"), "failover per-group")
		if both && !perGroup || warned != (perGroup && !both || !perGroup && g.set[n.i]) {
			g.w.fail("G1: %s has failover %s with the settings %v, and warns: %q", n.name, v.Failover, g.set, v.Warnings)
		}
	}
}

// TestSimulationPerGroup takes HB_SEED and HB_SEEDS as TestSimulation does.
func TestSimulationPerGroup(t *testing.T) {
	first, count, show := seeds.Chosen("HB", seeds.Quick)
	if show {
		w := simulatePerGroup(first, true)
		t.Log("\n" + strings.Join(w.trace, "\n"))
		if err := w.firstError(); err != nil {
			t.Fatal(err)
		}
		return
	}
	failed := seeds.Run(first, count, 30, func(seed uint64) error { return simulatePerGroup(seed, false).firstError() })
	for _, f := range failed {
		t.Errorf("seed %d: %v\nrepeat: HB_SEED=%d go test -v -run TestSimulationPerGroup ./heartbeatd/cluster", f.Seed, f.Err, f.Seed)
	}
	t.Logf("%d seeds, %d failed", count, len(failed))
}
