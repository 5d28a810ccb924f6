package verbs

import (
	"slices"
	"testing"

	"example.org/classicha.git/heartbeatd/internal/admin/host"
	"example.org/classicha.git/heartbeatd/internal/admin/hosttest"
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
