package e2e

import (
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab"
)

// TestWitnessCloneAndRestore: node3 hosts the witness and a clone of node2, which uses another port and so reaches no node.
// When the clone is gone, node2 starts with an old generation and must still be able to take over.
func TestWitnessCloneAndRestore(t *testing.T) {
	q := newQuorumLab(t, "node1 node2", "node1 LabRsc::a\n", "no_quorum stop 5s\nwitness 10.77.0.3\n", "a")
	node2, clone := q.Node("node2"), q.Node("node3")
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	shown := func(want bool) func() bool {
		duplicate := func(t problem.Trouble) bool { return t.Kind == "duplicate_node" }
		return func() bool {
			return slices.ContainsFunc(q.view("node1").Troubles, duplicate) == want && slices.ContainsFunc(q.view("node2").Troubles, duplicate) == want
		}
	}
	must(t, clone, lab.HeartbeatProgram+" --witness >/var/log/witness 2>&1 </dev/null &")
	q.start("node1", "node2")
	q.want("node1 serves", "a1", 30*time.Second)
	q.agreed("up")

	must(t, clone, "hostname node2 && sed -i '1i udpport 699' /etc/ha.d/ha.cf && echo 'both 0 2' >/var/lib/heartbeat/hb_quorum")
	q.start("node3")
	_, err := clone.WaitLog(time.Time{}, "another machine is running as node2", 30*time.Second)
	check(err)
	check(testkit.Wait(30*time.Second, "both nodes show the clone", shown(true)))
	check(clone.Stop(30 * time.Second))
	check(testkit.Wait(30*time.Second, "no node shows the clone", shown(false)))

	check(node2.Stop(30 * time.Second))
	must(t, node2, "echo 3 >/var/lib/heartbeat/hb_generation && echo 3 >/var/lib/heartbeat/hb_generation_limit")
	q.start("node2")
	q.agreed("up")
	_, err = q.Node("node1").PowerCut()
	check(err)
	q.want("node2 takes over", "a2", 60*time.Second)
}
