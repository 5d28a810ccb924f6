package cluster_test

import (
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
)

// A start that waits for quorum must not run when the peer is heard but has not confirmed this node for long, because this
// node would have to reset itself at once. Nor must it run afterwards if the peer has the group by then. The simulation
// needs tens of thousands of seeds to come to either state.
func TestAStartThatWaitedForQuorum(t *testing.T) {
	cluster.CheckStartThatWaited(t, witnessStandby(t), false)
}

// TestMutationsOfAStartThatWaited checks that TestAStartThatWaitedForQuorum can fail.
func TestMutationsOfAStartThatWaited(t *testing.T) {
	cluster.CheckStartThatWaited(t, witnessStandby(t), true)
}

func witnessStandby(t *testing.T) func() *cluster.Node {
	t.Helper()
	return func() *cluster.Node { return newHarness(t).run("witness-pair").machine("node2").node }
}
