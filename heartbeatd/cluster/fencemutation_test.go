package cluster_test

import (
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
)

// TestMutationsOfAnOlderAgent checks that the case result-of-an-older-agent can fail. Few seeds reach that state.
func TestMutationsOfAnOlderAgent(t *testing.T) {
	h := newHarness(t).run("cluster node1 node2:heartbeat auto_failback=on fencing; settled; node2 silent 4s; expect fence node2")
	cluster.BelieveAnyFence(t, h.machine("node1").node)
	h.run("node2 restarts; node2-starts; node2 reports local; node2 silent 4s; expect fence node2; never job acquire b")
	h.run("node1 ends-fence node2 lies first; expect job acquire b")
}
