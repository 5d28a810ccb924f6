package verbs

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/admin/hosttest"
)

// This file tests verbs during a resync, beside an Outdated disk, in maintenance mode and without per-group failover.

func TestVerbsWaitForTheResync(t *testing.T) {
	for line, world := range map[string]func(*testing.T) *hosttest.World{
		"disk replace db -y": failedDisk, "disk discard db --force -y": splitBrain, "node add b -y": replacedStandby,
	} {
		t.Run(line, func(t *testing.T) {
			inBubble(t, world, func(t *testing.T, w *hosttest.World) {
				w.ResyncTime = time.Minute
				hb(t, w, "a", line)
				for name, n := range w.Nodes {
					if state := n.Disks["/dev/sdb"].Behind; state != "" {
						t.Errorf("the disk of %s is %s", name, state)
					}
				}
			})
		})
	}
}

func TestVerbsRefuseAnOutdatedStandby(t *testing.T) {
	inBubble(t, pair, func(t *testing.T, w *hosttest.World) {
		mirror := w.Nodes["b"].Mirrors["r0"]
		mirror.StandAlone = true
		w.Settle()
		refused(t, w, "a", "move db -y --force", "Outdated")
		refused(t, w, "b", "move db -y", "Outdated")
		refused(t, w, "a", "remove db --keep=b -y", "r0")
		hb(t, w, "a", "move web -y")
		mirror.StandAlone = false
		w.Settle()
		hb(t, w, "a", "move db -y")
		runs("db", "b")(t, w)
	})
}

func TestAForcedEditWaitsForTheEndOfMaintenanceMode(t *testing.T) {
	inBubble(t, pair, func(t *testing.T, w *hosttest.World) {
		w.Nodes["a"].Maintenance = true
		rewrite(w, "a", haResources, "/24 web", "/24")
		hb(t, w, "a", "apply -y --force")
		runs("web", "a")(t, w)
		w.Nodes["a"].Maintenance = false
		w.Settle()
		runs("web", "")(t, w)
	})
}

func TestMoveTakesAllGroupsOfANodeWithoutPerGroupFailover(t *testing.T) {
	inBubble(t, pair, func(t *testing.T, w *hosttest.World) {
		rewrite(w, "a", haextCF, "per-group", "per-node")
		hb(t, w, "a", "apply -y")
		web := w.Nodes["b"].Mirrors["r1"]
		web.StandAlone = true
		w.Settle()
		refused(t, w, "a", "move db -y --force", "r1")
		web.StandAlone = false
		w.Settle()
		if out := hb(t, w, "a", "move db -y"); !strings.Contains(out, "db and web") {
			t.Errorf("the plan does not name both groups:\n%s", out)
		}
		runs("web", "b")(t, w)
	})
}
