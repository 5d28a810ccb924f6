package e2e

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab"
)

// TestEdits mistypes a resource, changes the secret and merges two lines in a pair with a witness.
func TestEdits(t *testing.T) {
	const ext = "no_quorum stop 10s\nwitness 10.77.0.3\nfailover per-group\nencrypt yes\nmonitor all interval=1s\n"
	q := newQuorumLab(t, "node1 node2", "node1 LabRsc::a\nnode2 LabRsc::b\n", ext, "ab")
	one, two, witness := q.Node("node1"), q.Node("node2"), q.Node("node3")
	must(t, witness, lab.HeartbeatProgram+" --witness >/var/log/witness 2>&1 </dev/null &")
	q.start("node1", "node2")
	q.want("the start", "a1b2", time.Minute)
	const reload = lab.HeartbeatProgram + " -r"
	refused := func(command, text string) {
		t.Helper()
		if r := one.Run("sh", "-c", command); r.Code == 0 || !strings.Contains(r.Out, text) {
			t.Fatalf("%s: exit code %d, want a refusal with %q\n%s", command, r.Code, text, r.Out)
		}
	}
	must(t, one, "sed -i s/LabRsc::a/LabRcs::a/ /etc/ha.d/haresources")
	refused(reload, `no resource script "LabRcs"`)
	refused("ha_propagate -y", "would refuse to reload")

	const merge = "echo node1 LabRsc::a LabRsc::b >/etc/ha.d/haresources && " + reload
	must(t, one, merge)
	if err := testkit.Wait(time.Minute, "the peer shows the withheld start", func() bool {
		return strings.Contains(two.Run("hb_mon", "-s").Out, "LabRsc::b is not started on node1")
	}); err != nil {
		t.Fatal(err)
	}
	must(t, two, merge)
	q.want("the merged line", "a1b1", time.Minute)

	const addKey = "echo 7 sha1 5f0c1e9a7b3d48c6a2e1 >>"
	must(t, two, addKey+"/etc/ha.d/authkeys && "+reload)
	must(t, one, addKey+"/etc/ha.d/authkeys && sed -i 's/^auth .*/auth 7/' /etc/ha.d/authkeys")
	refused(reload, "the witness 10.77.0.3 does not answer")
	must(t, witness, addKey+"$(ls /etc/ha.d/witness/*/authkeys)")
	must(t, one, reload)
	if calls := must(t, one, "cat /var/log/labrsc"); strings.Contains(calls, "stop") {
		t.Errorf("an edit has stopped a resource on node1:\n%s", calls)
	}

	// A node that has missed a change of the secret leaves the groups to its peer.
	must(t, two, lab.HeartbeatProgram+" -k && printf 'auth 9\\n9 sha1 0b7e5d3a1c9f48e6\\n' >/etc/ha.d/authkeys")
	q.start("node2")
	if err := testkit.Wait(time.Minute, "node2 waits", func() bool {
		return strings.Contains(two.Run("hb_mon", "-1", "-v").Out, "seems to run with another secret")
	}); err != nil {
		t.Fatalf("%v\n%s", err, two.Run("hb_mon", "-1").Out)
	}
}
