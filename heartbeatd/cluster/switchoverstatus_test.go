package cluster_test

import (
	"testing"

	"example.org/classicha.git/heartbeatd/status/health"
)

// A bad verdict for a single step is enough to turn the rest of the switchover into a warning.
func TestASwitchoverIsOnlyBusy(t *testing.T) {
	for _, nodes := range []string{"node1 node2", "node1 node2 per_group", "node1 node2 per_group witness=gw no_quorum=stop stop_time=10s", "node1 node2 node3"} {
		h := newHarness(t).run("cluster %s auto_failback=off; groups a=node1; boot 30s", nodes)
		for _, m := range h.daemons() {
			var history health.History
			m.afterStep = func() {
				v := m.daemon().View()
				history = history.Observe(h.now, v)
				verdict := health.Judge(v, history)
				if history = history.After(verdict); health.Rank(verdict.Severity) > health.Rank(health.Busy) {
					t.Errorf("%s: %s shows %s: %s", nodes, m.name, verdict.Severity, verdict.Summary)
					m.afterStep = nil
				}
			}
		}
		h.run("node1 gives a; wait 20s; runs a=node2; node2 gives a; wait 20s")
	}
}
