package cluster

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/reports"

	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/internal/random"
	"example.org/classicha.git/tests/kit/seeds"
)

// simPerGroup makes a world of two nodes with "failover per-group". The operator moves single groups, and in half of the
// seeds adds and removes the setting on one node at a time. All other faults and checks are those of every world. It adds
//
//	G1 at the end, both nodes place single groups if both have the setting; otherwise they stop doing so, or warn
type simPerGroup struct {
	w    *simWorld
	dice random.Source
	set  [2]bool // the setting is in the haext.cf of the node

	// misread is a mutation, or nil. It changes each message that a node receives.
	misread func(*message.Message)
}

func newPerGroupWorld(seed uint64, m mutation.Rule, tracing bool) *simWorld {
	w := newSimWorld(seed, m, tracing)
	w.perGroup = &simPerGroup{w: w, dice: random.Source(seed + 2), set: [2]bool{true, true}}
	return w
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
func TestSimulationPerGroup(t *testing.T) { runSimulation(t, newPerGroupWorld) }

// mutate makes a core misread its messages, if the world has such a mutation.
func (g *simPerGroup) mutate(core *Node) {
	if g == nil || g.misread == nil {
		return
	}
	core.parse = func(frame []byte, keys *message.Keys) (*message.Message, message.Info, error) {
		m, info, err := message.Parse(frame, keys)
		if err == nil {
			g.misread(m)
		}
		return m, info, err
	}
}

// replaceField returns a mutation that sets a field in all messages that have the field marker.
func replaceField(marker, field, value string) func(*message.Message) {
	return func(m *message.Message) {
		if _, ok := m.Lookup(marker); ok {
			m.Set(field, value)
		}
	}
}

func hideSetting(m *message.Message) {
	if same := m.Get(reports.FieldSame); same != "" {
		m.Set(reports.FieldSame, strings.ReplaceAll(same, reports.SamePerGroup, ""))
	}
}

// TestMutationsPerGroup breaks one rule at a time, and expects a violation of the invariant that depends on it. The rules
// of the per-group protocol are broken in its messages, so the core needs no switches for them.
func TestMutationsPerGroup(t *testing.T) {
	needMutations(t)
	for _, c := range []struct {
		name, invariant string
		first           uint64 // The search starts at the seed that found the violation last time.
		disabled        mutation.Rule
		misread         func(*message.Message)
	}{
		{"no claim is granted", "H2", 2, mutation.None, replaceField("hbd_yes", "hbd_yes", "")},
		{"reports list no groups", "H2", 5, mutation.None, replaceField("hbd_took", "hbd_groups", "")},
		{"reports show no class to a peer with per-node failover", "H1", 64, mutation.None, replaceField("hbd_groups", "rsc_hold", "none")},
		{"the setting is not announced", "G1", 2, mutation.None, hideSetting},
		{"failover without deadtime", "H1", 111, mutation.TakeoverWithoutDeadtime, nil},
		{"failover without fencing", "H3", 148, mutation.SkipFencing, nil},
		{"failover before the peer has stopped its groups", "H1", 34, mutation.TakeAtOnce, nil},
		{"a node continues without the vote", "Q1", 19, mutation.IgnoreRefusal, nil},
		{"a failed stop counts as a success", "H1", 410, mutation.StuckIsReleased, nil},
		{"both nodes fence at once", "F1", 1, mutation.FenceAtOnce, nil},
		{"a group that fails everywhere keeps moving", "M1", 19, mutation.MoveForEver, nil},
		{"groups start and stop in maintenance mode", "M4", 1, mutation.WorkInMaintenance, nil},
		{"a group is released although no node can take it", "M5", 15, mutation.LeaveAnyway, nil},
		{"failback_delay is ignored", "P2", 2, mutation.ReturnAtOnce, nil},
		{"wait_for_peer is ignored", "P3", 2, mutation.NeverWait, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			const count = 3000
			failed := seeds.Run(c.first, count, 1, func(seed uint64) error {
				w := newPerGroupWorld(seed, c.disabled, false)
				w.course = fullRun
				w.perGroup.misread = c.misread
				if err := w.play().firstError(); err != nil && strings.Contains(err.Error(), " "+c.invariant+":") {
					return err
				}
				return nil
			})
			if len(failed) == 0 {
				t.Fatalf("%d seeds found no violation of %s", count, c.invariant)
			}
			t.Logf("seed %d: %v", failed[0].Seed, failed[0].Err)
		})
	}
}
