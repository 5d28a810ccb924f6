package cluster_test

import (
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// The other tests of monitors are in testdata/cases/monitors.txt.

const monitoredPair = "cluster node1 node2; groups a=node1; monitor a grace=3s %s; boot 1m; runs a=node1; forget"

func TestServiceThatFailsEverywhereComesToRest(t *testing.T) {
	for name, c := range map[string]struct {
		rule     string
		lasts    time.Duration // from each start of the service
		standby  string        // the answer of the check on the standby
		maxMoves int
	}{
		"never works":           {"own_check=true", 0, "bad", 1},
		"crashes after 10 s":    {"", 10 * time.Second, "bad", 2},
		"crashes after 45 s":    {"", 45 * time.Second, "bad", 3},
		"passes only when idle": {"own_check=true", 0, "good", 3},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHarness(t).run(monitoredPair, c.rule)
			for _, m := range h.machines {
				m.checkFunc = func(m *machine) string {
					switch {
					case !m.running["a"]:
						return c.standby
					case h.now.Sub(m.startedAt) < c.lasts:
						return "good"
					}
					return "bad"
				}
			}
			h.run("wait 30m; count 1..%d job acquire a", c.maxMoves)
		})
	}
}

// The status is critical from the first failure on, through the restarts, the failover and the retries on the last node.
func TestStatusStaysCriticalWhileACheckFails(t *testing.T) {
	h := newHarness(t).run(monitoredPair, "restarts=1").run("checks a=bad; wait 3s")
	for range 4 * 300 {
		h.wait(250 * time.Millisecond)
		for _, m := range h.machines {
			v := m.daemon().View()
			if v.Groups[0].State == "running" && !slices.ContainsFunc(v.Troubles, func(t problem.Trouble) bool { return t.Critical }) {
				h.failf("%s has no critical trouble: %+v", v.Node, v.Troubles)
			}
		}
	}
	h.run("runs a=node2")
}
