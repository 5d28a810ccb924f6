package e2e

import (
	"testing"
	"time"

	"example.org/classicha.git/tests/lab"
)

// TestCommandsRightAfterAReload: "heartbeat -r" returns only when the next command of a script can rely on the cluster.
func TestCommandsRightAfterAReload(t *testing.T) {
	q := newQuorumLab(t, "node1 node2", "node1 LabRsc::a\n", "no_quorum stop 10s\nwitness 10.77.0.3\n", "a")
	must(t, q.Node("node3"), lab.HeartbeatProgram+" --witness >/var/log/witness 2>&1 </dev/null &")
	q.start("node1", "node2")
	q.want("node1 serves", "a1", 30*time.Second)
	q.agreed("up")

	const reload = "echo '# changed' >>/etc/ha.d/haext.cf && " + lab.HeartbeatProgram + " -r"
	must(t, q.Node("node2"), reload)
	must(t, q.Node("node1"), reload+" && /usr/share/heartbeat/hb_standby")
	q.want("the switchover right after the reloads", "a2", 30*time.Second)
}
