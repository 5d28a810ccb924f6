package health

import (
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
)

func addTrouble(v *cluster.View, node string, t cluster.Trouble) {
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
			v.Warn(cluster.KindLinkDead, v.Nodes[peer].Name, "no heartbeats")
		},
		"on a, no answer": func(v *cluster.View, _ int) { v.Warn(cluster.KindPingDead, "router", "no answer") },
		"on a, losses":    func(v *cluster.View, peer int) { v.Warn("link_lossy", v.Nodes[peer].Name+" eth0", "losses") },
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

func TestTextsOfThePeerNameTheNodes(t *testing.T) {
	for text, want := range map[string]string{
		"Connected, this disk UpToDate, the other Diskless": "Connected, the disk of b UpToDate, the disk of a Diskless",
		"r0 cannot become Primary here: start the peer":     "r0 cannot become Primary on b: start a",
		"this host's key is missing on this node.":          "b's key is missing on b.",
		"there is no /srv/here, here.conf or the peers":     "there is no /srv/here, here.conf or the peers",
	} {
		v := healthy()
		addTrouble(&v, "b", cluster.Trouble{Kind: "x", Text: text})
		new(Relay).Merge(&v)
		if got := Of(v).Problems; len(got) != 1 || got[0].Text != want {
			t.Errorf("got %+v, want %q", got, want)
		}
	}
}
