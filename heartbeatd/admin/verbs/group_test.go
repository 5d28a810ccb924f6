package verbs

import (
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/hosttest"
	"example.org/classicha.git/heartbeatd/config"
)

func TestStop(t *testing.T) {
	scenario{world: pair, node: "b", line: "stop web -y", check: runs("web", "")}.explore(t)
}

func TestStart(t *testing.T) {
	scenario{node: "a", line: "start web -y", check: runs("web", "a"), world: func(t *testing.T) *hosttest.World {
		w := pair(t)
		rewrite(w, "ab", haextCF, "", "stopped web\n")
		takeEffect(t, w)
		return w
	}}.explore(t)
}

// hb start restarts a failing group and then clears its failures. If it is killed between the two, the group is healthy.
func TestARepeatedStartClearsTheFailures(t *testing.T) {
	inBubble(t, pair, func(t *testing.T, w *hosttest.World) {
		on := w.Nodes[w.RunsOn("web.service")]
		on.Units["web.service"].Broken = true
		_, _ = hbWith(w, "a", hosttest.Fault{}, "restart web -y")
		on.Units["web.service"].Broken = false
		if out := hb(t, w, "a", "start web -y"); !strings.Contains(out, "already running") {
			t.Fatalf("a first hb start must leave the failures of a healthy group:\n%s", out)
		}
		w.Nodes["a"].Files[config.StateDir+"/changes/progress/running"] = `{"version":1,"serial":99,"value":{"Title":"hb start web","Node":"a"}}`
		if out := hb(t, w, "a", "start web -y"); !slices.Contains(w.Trace, "a.ClearFailures") {
			t.Errorf("the failure is left:\n%s", out)
		}
	})
}

// A group that fails is tried again and again, so its failures look new after any change.
func TestAFailingGroupBlocksNoChange(t *testing.T) {
	for _, line := range []string{"stop web -y", "stop db -y", "apply -y"} {
		inBubble(t, pair, func(t *testing.T, w *hosttest.World) {
			w.Nodes["a"].Units["web.service"].Broken = true
			w.Nodes["b"].FailsAtReload = []string{"a/drbddisk::r1"}
			w.Nodes["b"].Units["web.service"].Broken = true
			_, _ = hbWith(w, "a", hosttest.Fault{}, "restart web -y")
			if line == "apply -y" {
				rewrite(w, "a", haextCF, "", "arp_repeat 30s\n")
			}
			hb(t, w, "a", line)
		})
	}
}

func TestStopRefusesAtOnceBesideHeartbeat(t *testing.T) {
	inBubble(t, pair, func(t *testing.T, w *hosttest.World) {
		w.Nodes["b"].Installed = host.Software{Program: host.Heartbeat, Version: "3.0.6"}
		refused(t, w, "a", "stop web -y --without=b", "b runs Heartbeat 3.0.6, which cannot keep a group stopped")
		refused(t, w, "a", "apply -y", "ha_propagate")
		if slices.Contains(w.Trace[slices.Index(w.Trace, "b.View")+1:], "b.View") {
			t.Errorf("hb has waited: %q", w.Trace)
		}
	})
}

func TestStartTakesAnInterruptedStopBack(t *testing.T) {
	inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
		hb(t, w, "a", "stop web -y")
		copied := slices.Index(w.Trace, "a.WriteConfig")
		w = servicePair(t)
		_, _ = hbWith(w, "a", hosttest.Fault{Request: copied, Kind: hosttest.Killed}, "stop web -y")
		if out := hb(t, w, "a", "start web -y"); !strings.Contains(out, "is taken back") || w.RunsOn("web.service") != "a" {
			t.Error(out)
		}
	})
}

func TestServiceThatWasRestartedBeforeApplyGetsItsAddress(t *testing.T) {
	for _, command := range []string{"apply -y", "apply -y --force"} {
		for kind, binds := range map[string]bool{"optional": true, "ignored": false} {
			inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
				editWeb(w)
				rewrite(w, "a", webConf, "listen ", kind+" listen ")
				hb(t, w, "a", "restart web -y")
				out := hb(t, w, "a", command)
				got := w.Nodes["a"].ListensOn("web.service")
				if (got.String() == "192.0.2.21") != binds || strings.Contains(out, "Warning: nothing on a listens on 192.0.2.21") == binds {
					t.Errorf("%s, %s: web listens on %v:\n%s", command, kind, got, out)
				}
			})
		}
	}
}
