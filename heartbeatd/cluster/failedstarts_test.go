package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestFailedStartWarnsOnAllNodes(t *testing.T) {
	for _, nodes := range []int{2, 3} {
		for _, end := range []string{"cleanup on the standby", "cleanup on another node", "start"} {
			t.Run(fmt.Sprint(nodes, " nodes, ", end), func(t *testing.T) {
				w := newWatchedCluster(t, nodes, 0, false)
				reported := func(want bool) {
					t.Helper()
					for _, n := range w.nodes {
						got := troubleOf(n.View(), kindLastStartFailed)
						if (got != nil) != want || want && (got.Critical || got.Node != "node2" || !strings.Contains(got.Text, "bad directive")) {
							t.Fatalf("%s reports %+v", n.cfg.Node, got)
						}
					}
				}
				w.startFails = func(node int) bool { return node == 1 }
				w.step(0, Standby{Class: HoldAll})
				w.pass(time.Minute)
				reported(true)
				standby := w.nodes[1]
				if again := New(standby.cfg, 1, standby.saved()); troubleOf(again.View(), kindLastStartFailed) == nil {
					t.Error("a restart in place forgets the failed start")
				}
				w.startFails = nil
				switch end {
				case "cleanup on the standby":
					w.step(1, Cleanup{})
				case "cleanup on another node":
					w.step(0, Cleanup{Resource: "Rsc"})
				case "start":
					standby.queueJob(Acquire, []int{0}, false, func([]int) {})
					standby.queueJob(Release, []int{0}, false, func([]int) {})
				}
				w.pass(10 * time.Second)
				reported(false)
				if end != "start" {
					w.step(w.active, Standby{Class: HoldAll})
					w.pass(time.Minute)
					w.wantActive(1)
				}
			})
		}
	}
}

func TestStandbyWarnsOfObstacle(t *testing.T) {
	db := []ResourceAt{{1, 1}}
	k := probing(t)
	reported := func(want bool, when string) {
		t.Helper()
		if got := troubleOf(k.n.View(), "standby_cannot_start"); (got != nil) != want || want && (got.Critical || !strings.HasSuffix(got.Text, "db is masked")) {
			t.Errorf("%s: reported %+v", when, got)
		}
	}
	k.answerProbe([]ResourceAt{{1, 0}, {1, 1}, {1, 2}}, Probed{Obstacles: []Obstacle{{ResourceAt{1, 0}, "no script"}}})
	reported(false, "a resource that is not probed again")
	k.pass(11*time.Second, "active")
	k.answerProbe(db, Probed{Obstacles: []Obstacle{{db[0], "db is masked"}}})
	reported(true, "masked")
	k.pass(11*time.Second, "active")
	k.answerProbe(db, Probed{})
	reported(false, "unmasked")
}
