package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/quorum"
)

func TestRestoredNodeRejoins(t *testing.T) {
	for _, c := range []struct {
		host string
		gen  uint64
	}{{"rebooted", 3}, {"rebooted", 7}, {"b", 3}} {
		for _, ucast := range []bool{false, true} {
			l, node1, node2 := lanPair(t, ucast)
			recording := node2.sent
			node2.runs = map[int]bool{}
			node2.start("node2", c.host, c.gen, Saved{})
			for range 300 {
				l.pass(100 * time.Millisecond)
				if node1.trouble() != nil {
					t.Fatalf("%+v: node1 reports a clone: %+v", c, node1.trouble())
				}
			}
			for _, frame := range recording {
				node2.deliver(frame, func(m *machine) bool { return m == node1 })
			}
			l.pass(10 * time.Second)
			p := node1.core.byName["node2"]
			if p.Generation() <= 7 || p.Generation() != node2.core.cfg.Generation || !p.active() || troubleOf(node1.core.View(), "generation_behind") != nil {
				t.Errorf("%+v: node2 has generation %d, and node1 knows %d as %v", c, node2.core.cfg.Generation, p.Generation(), p.status)
			}
		}
	}
}

func TestRestoredNodeThatRunsGroupsShowsTheRepair(t *testing.T) {
	l, node1, node2 := lanPair(t, false)
	node2.apart = true
	node2.start("node2", "rebooted", 3, Saved{})
	l.pass(time.Minute)
	node2.apart = false
	l.pass(10 * time.Second)
	for _, m := range []*machine{node1, node2} {
		if trouble := troubleOf(m.core.View(), "generation_behind"); trouble == nil || !strings.Contains(trouble.Text, "write 7 into") {
			t.Errorf("%s reports %+v", m.core.cfg.Node, trouble)
		}
	}
}

func TestNoAdviceToDeclareAHeardPeerOff(t *testing.T) {
	w := witnessParty(t, quorum.Stop)
	w.cut = func(_ string, from, _ int) bool { return from == 1 }
	w.pass(3 * time.Minute)
	if trouble := w.reports(1, "takeover_blocked"); strings.Contains(trouble.Text, "--off") {
		t.Errorf("node2 hears node1 and says: %s", trouble.Text)
	}
}

func TestCloneThatTheWitnessRefusesWithdraws(t *testing.T) {
	c := testConfig("node1", "node2")
	c.Host, c.Quorum = "c", Quorum{Policy: quorum.Stop, Time: 20 * time.Second, Witness: "witness:694", Mind: quorum.Mind{Word: quorum.Alone}}
	n := New(c, 1, Saved{})
	var last AskWitness
	for at := time.Duration(0); at < 2*time.Minute; at += 100 * time.Millisecond {
		for _, a := range slices.Clone(n.Step(t0.Add(at), Tick{})) {
			switch a := a.(type) {
			case AskWitness:
				last = a
				n.Step(t0.Add(at), WitnessSaid{ID: a.ID, Refused: true, Duplicate: "10.0.0.1"})
			case Run:
				if a.Kind != Release {
					t.Fatal("the clone starts a group")
				}
				n.Step(t0.Add(at), JobDone{Job: a.Job})
			}
		}
	}
	if troubleOf(n.View(), "duplicate_node") == nil || last.Standing != quorum.Withdrawn || last.Do != quorum.Look {
		t.Errorf("the clone reports %+v, and its last request is %+v", n.View().Troubles, last)
	}
}

func TestBothNodesShowTheCloneThatTheWitnessReports(t *testing.T) {
	w := witnessParty(t, quorum.Stop)
	w.noWitness[1] = true
	w.step(1, WitnessSaid{ID: w.nodes[1].baton.askID, Duplicate: "10.0.0.9"})
	w.pass(2 * w.nodes[1].cfg.Keepalive)
	w.reports(0, "duplicate_node")
	w.reports(1, "duplicate_node")
	w.noWitness[1] = false
	w.pass(time.Minute)
	if trouble := troubleOf(w.nodes[0].View(), "duplicate_node"); trouble != nil {
		t.Errorf("the clone is gone, but node1 reports %+v", trouble)
	}
}
