package health

import (
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

func addTrouble(v *cluster.View, node string, t problem.Trouble) {
	warning := t.Text
	if t.Node = node; node != v.Node {
		t.Relayed, warning = true, node+": "+t.Text
	}
	v.Troubles, v.Warnings = append(v.Troubles, t), append(v.Warnings, warning)
}

func TestWarningOfOneNodeIsShownOnceOnEach(t *testing.T) {
	for want, fault := range map[string]func(v *cluster.View, peer int){
		"a receives no heartbeats from b on eth0": func(v *cluster.View, peer int) {
			v.Nodes[peer].Links[0].Status = "dead"
			v.Warn(model.KindLinkDead, v.Nodes[peer].Name, "no heartbeats")
		},
		"on a, no answer": func(v *cluster.View, _ int) { v.Warn(model.KindPingDead, "router", "no answer") },
		"losses":          func(v *cluster.View, peer int) { v.Warn("link_lossy", v.Nodes[peer].Name+" eth0", "losses") },
	} {
		var relay Relay
		a := healthy()
		fault(&a, 1)
		_, early := relay.Report(start, a)
		report, changed := relay.Report(start.Add(relayAfter), a)
		if early || !changed || len(report.List) != 1 || report.List[0].Text != want {
			t.Fatalf("got %+v (early: %v), want %q", report, early, want)
		}
		expect := func(r *Relay, v cluster.View, count int) cluster.View {
			t.Helper()
			addTrouble(&v, "a", report.List[0])
			if r.Merge(&v); len(Of(v).Problems) != count || len(v.Warnings) != count {
				t.Errorf("%s: %s has %+v and %q", want, v.Node, Of(v).Problems, v.Warnings)
			}
			return v
		}
		expect(&relay, a, 1)
		expect(&relay, healthy(), 0) // The report does not keep itself alive.
		b := healthy()
		b.Node = "b"
		w := watcher{t: t, now: start}
		w.expect("only a alerts", expect(&Relay{}, b, 1))
		fault(&b, 0)
		expect(&Relay{}, b, 1)
	}
}

func TestTextsOfThePeerAreNotRewritten(t *testing.T) {
	const text = "the peer is unknown here, see this host's log"
	v := healthy()
	addTrouble(&v, "b", problem.Trouble{Kind: "service_failed", Text: text})
	new(Relay).Merge(&v)
	if got := Of(v); len(got.Problems) != 1 || got.Problems[0].Text != text || !strings.HasPrefix(got.Summary, text) {
		t.Errorf("got %+v, want %q", got, text)
	}
}

func TestNoteOfAVerbCountsIfAllNodesHaveIt(t *testing.T) {
	for nodes, want := range map[string]string{"a": OK, "b": OK, "a b": Warning} {
		v := healthy()
		for node := range strings.FieldsSeq(nodes) {
			addTrouble(&v, node, problem.Trouble{Kind: KindInterrupted, Subject: "a", Text: "interrupted"})
		}
		new(Relay).Merge(&v)
		if got, forHB := Of(v), WithoutInterruption(v); got.Severity != want || forHB.Severity != OK || strings.Contains(forHB.Summary, "interrupted") {
			t.Errorf("%s: got %+v, and %+v for hb", nodes, got, forHB)
		}
	}
}
