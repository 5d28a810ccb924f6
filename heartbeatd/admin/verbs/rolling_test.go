package verbs

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"example.org/classicha.git/heartbeatd/admin/hosttest"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/heartbeatd/status/proof"
)

const packagedUnit = "/usr/lib/systemd/system/db.service"

// upgradable has the command "upgrade", which changes a compared file and replaces both daemons.
func upgradable(t *testing.T) *hosttest.World {
	w := hosttest.Pair(t)
	w.Compared = []string{packagedUnit}
	w.Commands = map[string]func(*hosttest.Node){"upgrade": func(n *hosttest.Node) {
		n.Files[packagedUnit] += "# upgraded\n"
		n.Replaced = []string{"drbdd", "heartbeat"}
	}}
	return w
}

func upgraded(boots int) func(*testing.T, *hosttest.World) {
	return func(t *testing.T, w *hosttest.World) {
		t.Helper()
		for _, n := range w.Nodes {
			if n.Files[packagedUnit] != "# upgraded\n" || len(n.Replaced) > 0 || n.Boots != boots {
				t.Fatalf("%s has %q and %+v", n.Name, n.Files[packagedUnit], n.Upkeep)
			}
		}
		runs("db", "b")(t, w)
	}
}

func TestRolling(t *testing.T) {
	scenario{world: upgradable, node: "a", line: "rolling upgrade -y", check: upgraded(0), done: "Done."}.explore(t)
}

func TestRollingReboot(t *testing.T) {
	scenario{world: upgradable, node: "a", line: "rolling --reboot upgrade -y", check: upgraded(1), done: "The other nodes are done"}.explore(t)
}

func TestRollingKeepsTheNodeWithTheOnlyCopy(t *testing.T) {
	for _, line := range []string{"rolling --reboot upgrade -y", "rolling upgrade -y"} {
		synctest.Test(t, func(t *testing.T) {
			w := upgradable(t)
			w.Commands["upgrade"] = func(n *hosttest.Node) { // The active node's disk fails meanwhile.
				n.Replaced, w.Nodes["a"].Mirrors["r0"].Diskless = []string{"drbdd"}, true
			}
			_, err := hbWith(w, "a", hosttest.Fault{}, line)
			if err == nil || !strings.Contains(err.Error(), "b may have the only current copy of the mirror r0") ||
				slices.Contains(w.Trace, "b.Reboot") || slices.Contains(w.Trace, "b.RestartDaemons") {
				t.Errorf("%s: %v", line, err)
			}
		})
	}
}

func TestRollingOverridesOnlyItsOwnDifference(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := upgradable(t)
		w.Nodes["b"].Files[packagedUnit] = "edited"
		refused(t, w, "a", "rolling upgrade -y", "files are not the same")
	})
	drift := problem.Trouble{Kind: model.KindDrift, Text: "files differ"}
	for name, c := range map[string]struct {
		reason, loss, problem string
		want                  bool
	}{
		"the difference": {drift.Text, "", model.KindDrift, true},
		"another reason": {"no carrier", "", model.KindDrift, false},
		"a hidden one":   {drift.Text, "", "standby_cannot_start", false},
		"a loss of data": {drift.Text, "writes are lost", model.KindDrift, false},
	} {
		v := cluster.View{Troubles: []problem.Trouble{drift}, Health: &cluster.Health{Problems: []cluster.Problem{{Kind: c.problem, Severity: health.Warning}}}}
		g := cluster.GroupView{Unfit: []cluster.UnfitView{{Node: "b", Reason: c.reason}}, DataLoss: model.DataLoss{Text: c.loss}}
		if onlyFilesDiffer(v, g, "b") != c.want {
			t.Errorf("%s: want force=%t", name, c.want)
		}
	}
}

func TestRollingAcceptsACorrectedCommand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := upgradable(t)
		killAt(t, upgradable, w, "a", "rolling upgrade -y", "b.RunCommand")
		w.Commands["again"] = func(n *hosttest.Node) { n.Files[packagedUnit] = "# upgraded\n" }
		hb(t, w, "a", "rolling again -y")
		upgraded(0)(t, w)
	})
}

func TestUndoLeavesWhatRollingHasChanged(t *testing.T) {
	inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
		w.Commands = map[string]func(*hosttest.Node){"upgrade": func(n *hosttest.Node) { n.Files["/etc/web/access"] = "upgraded\n" }}
		hb(t, w, "a", "rolling upgrade -y")
		refused(t, w, "a", "undo -y", "no change to undo")
	})
}

func TestANodeWithAnotherSortOrderGetsTheGroupOnlyByForce(t *testing.T) {
	inBubble(t, upgradable, func(t *testing.T, w *hosttest.World) {
		key := strings.Fields(w.Nodes["a"].Files[haResources])[1]
		w.Commands["upgrade"] = func(n *hosttest.Node) {
			n.Troubles, w.Nodes["a"].Troubles = nil, nil
			if n.Name == "b" {
				n.Troubles = []problem.Trouble{{Kind: proof.KindOtherVersion, Subject: key, Text: "b has another glibc"}}
			}
		}
		if _, err := hbWith(w, "a", hosttest.Fault{}, "rolling upgrade -y"); err == nil || !strings.Contains(err.Error(), "b has another glibc") {
			t.Fatalf("hb rolling: %v", err)
		}
		runs("db", "a")(t, w)
		refused(t, w, "a", "move db -y", "b has another glibc; use --force")
		hb(t, w, "a", "move db --force -y")
		hb(t, w, "a", "rolling upgrade -y")
		runs("db", "b")(t, w)
	})
}

func TestRollingKeepsTheMajority(t *testing.T) {
	for third, refuses := range map[string]bool{"active": false, "dead": true} {
		v := &cluster.View{Quorum: &cluster.QuorumView{Expected: 3}, Nodes: []cluster.NodeView{{Name: "a", Status: "active"}, {Name: "b", Status: "active"}, {Name: "c", Status: third}}}
		if err := requireMajorityWithout(v, "a"); (err != nil) != refuses {
			t.Errorf("while c is %s, the stop of a gives %v", third, err)
		}
		if err := requireMajorityWithout(v, "c"); err != nil {
			t.Errorf("while c is %s, its stop gives %v", third, err)
		}
	}
}
