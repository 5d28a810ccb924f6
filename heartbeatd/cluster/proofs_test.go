package cluster_test

import (
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/arbiter"
)

// Each prediction is followed by the crash that it is about.
func TestReadinessPredictsTheFailover(t *testing.T) {
	const witness = "witness=gw no_quorum=stop stop_time=10s"
	for _, c := range []struct {
		options, fault string
		fenceAge       time.Duration
		want           arbiter.Gap
	}{
		{"", "wait 1s", 0, arbiter.NoGap},
		{"fencing", "fence-device works", time.Minute, arbiter.NoGap},
		{"fencing", "fence-device fails", time.Hour, arbiter.NoFence},
		{witness, "wait 1s", time.Hour, arbiter.NoGap},
		{witness, "node2 witness unreachable", 0, arbiter.NoVote},
		{witness + " fencing", "fence-device works; node1 witness unreachable; node2 witness unreachable", 0, arbiter.NoGap},
		{witness + " fencing", "fence-device works; node2 witness unreachable", 0, arbiter.NoGap},
		{witness + " fencing", "fence-device fails; node1 witness unreachable; node2 witness unreachable", time.Hour, arbiter.NoFence},
		{"witness=gw no_quorum=freeze", "wait 1s", time.Hour, arbiter.NoFence},
	} {
		h := newHarness(t).run("cluster node1 node2 %s; groups a=node1; boot 1m; runs a=node1; %s; wait 1m", c.options, c.fault)
		standby := h.machine("node2").daemon()
		v := standby.View()
		v.ShowFencing([]cluster.FenceDevice{{For: "node1", State: cluster.FenceProven, Proven: v.Now.Add(-c.fenceAge)}})
		got, _ := standby.Readiness(&v, 0).Decide()
		if moved := h.run("node1 crashes; wait 2m").machine("node2").running["a"]; got != c.want || moved != (got == arbiter.NoGap) {
			t.Errorf("%+v: got gap %d, and a failover is %v", c, got, moved)
		}
	}
}

func TestABlockedServiceFailsOnlyWhenItsStorageWorksAgain(t *testing.T) {
	newHarness(t).run(monitoredPair, "").run(`node1 checks a=blocked; wait 30m; count 0 job; runs a=node1
		node1 checks a=bad; wait 10s; runs a=node2`)
}
