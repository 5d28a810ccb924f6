package cluster

import (
	"strings"
	"testing"
	"time"
)

func TestOldReportOfASplitBrain(t *testing.T) {
	mirror := func(w *twin, connection string, split bool) Mirrors {
		return Mirrors{List: []MirrorView{{Group: w.nodes[0].cfg.Groups[0].Key, Name: "r0", Connection: connection, Disk: "UpToDate", PeerDisk: "UpToDate", SplitBrain: split}}}
	}
	for name, end := range map[string]func(w *twin){
		"the mirror is connected": func(w *twin) { w.step(0, mirror(w, "Connected", false)) },
		"the resync is running":   func(w *twin) { w.step(0, mirror(w, "SyncSource", false)) },
		"the peer has stopped": func(w *twin) {
			w.step(1, Stop{})
			w.pass(time.Second)
		},
	} {
		w := newTwin(t, func(_ int, c *Config) {
			c.Groups, c.Deadtime, c.Initdead = c.Groups[:1], 10*time.Second, 20*time.Second
		})
		reported := func() bool { return strings.Contains(kindsOf(w.nodes[0].View().Troubles), KindMirrorSplitBrain) }
		w.pass(30 * time.Second)
		w.step(0, mirror(w, "WFConnection", false))
		w.step(1, mirror(w, "StandAlone", true))
		w.pass(5 * time.Second)
		if !reported() {
			t.Fatal("the split brain that only the peer knows of is not reported")
		}
		end(w)
		if reported() {
			t.Errorf("%s, and the split brain is still reported", name)
		}
	}
}

func TestSilenceAfterAReloadIsNotCalledNever(t *testing.T) {
	c := testConfig("node1", "node2")
	c.InPlace = true
	k := &talk{t: t, n: New(c, 1, Saved{}), now: t0}
	k.pass(30*time.Second, "")
	const want = "nothing was heard from node2 since heartbeat was reloaded or restarted on node1"
	if got := k.n.View().Troubles; len(got) != 1 || got[0].Text != want {
		t.Errorf("got %+v, want %q", got, want)
	}
}
