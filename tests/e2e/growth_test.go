package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/lab"
)

// recordingAgent is a fence agent that only records its requests.
const recordingAgent = `#!/bin/sh
[ $# = 0 ] || exit 1
grep '^action=' >>/var/log/fence
`

// TestGrowth begins with one node, adds a peer and a witness by reloads, and keeps a group stopped through a failover.
func TestGrowth(t *testing.T) {
	t.Parallel()
	t.Run("unfenced", func(t *testing.T) { testGrowth(t, "") })
	t.Run("fenced", func(t *testing.T) {
		testGrowth(t, "stonith_host node1 fence_record pcmk_host_list=node2\nstonith_host node2 fence_record pcmk_host_list=node1")
	})
}

func testGrowth(t *testing.T, devices string) {
	agent := filepath.Join(t.TempDir(), "fence_record")
	if err := os.WriteFile(agent, []byte(recordingAgent), 0o755); err != nil {
		t.Fatal(err)
	}
	q := newQuorumLab(t, "node1", "node1 LabRsc::a\nnode1 LabRsc::b\n", "failover per-group\nencrypt yes\n", "ab", agent)
	one, two, witness := q.Node("node1"), q.Node("node2"), q.Node("node3")
	const reload = lab.HeartbeatProgram + " -r"
	shows := func(text string, nodes ...*lab.Node) {
		t.Helper()
		for _, n := range nodes {
			if err := n.WaitStatus(time.Minute, text); err != nil {
				t.Fatal(err)
			}
		}
	}
	addSettings := func(lines string) {
		t.Helper()
		for _, n := range []*lab.Node{two, one} {
			must(t, n, "echo '"+lines+"' >>/etc/ha.d/haext.cf && "+reload)
		}
	}
	must(t, one, "sed -i 's/^initdead .*/initdead 600/' /etc/ha.d/ha.cf")
	q.start("node1")
	shows("OK: 1 of 1 node active, 2 of 2 groups running", one)

	for _, n := range []*lab.Node{one, two} {
		must(t, n, ": >/var/log/fence")
		must(t, n, "sed -i 's/^initdead .*/initdead 6/; s/^deadtime .*/deadtime 3/' /etc/ha.d/ha.cf; echo 'node node2\n"+devices+"' >>/etc/ha.d/ha.cf")
	}
	must(t, one, reload)
	shows("1 of 2 nodes active", one)
	must(t, one, "echo '# A second reload changes nothing.' >>/etc/ha.d/ha.cf && "+reload)
	time.Sleep(7 * time.Second) // The new node is late: initdead expires.
	q.start("node2")
	shows("OK: 2 of 2 nodes active", one, two)

	const keys = "/etc/ha.d/witness/linux-ha/authkeys"
	must(t, witness, "sed -i s/three/wrong/ "+keys+"; "+lab.HeartbeatProgram+" --witness >/var/log/witness 2>&1 </dev/null &")
	addSettings("no_quorum freeze\nwitness 10.77.0.3") // A reload refuses "stop" without a watchdog, which this lab lacks.
	shows("WARNING: the witness does not answer", one, two)
	must(t, witness, "sed -i s/wrong/three/ "+keys)
	q.agreed("up")
	shows("OK: 2 of 2 nodes active", one, two)
	for _, n := range []*lab.Node{one, two} {
		if calls := must(t, n, "cat /var/log/fence"); strings.Contains(calls, "off") || strings.Contains(calls, "reboot") {
			t.Errorf("%s has fenced its peer:\n%s", n.Name(), calls)
		}
	}
	if calls := must(t, one, "cat /var/log/labrsc"); strings.Contains(calls, "stop") {
		t.Errorf("a reload has stopped a resource:\n%s", calls)
	}

	if devices == "" {
		return // With "freeze", a failover needs fencing.
	}
	addSettings("stopped LabRsc::b")
	shows("OK: 2 of 2 nodes active, 1 of 2 groups running (group LabRsc::b is stopped on purpose)", one, two)
	q.agreed("up")
	if _, err := one.PowerCut(); err != nil {
		t.Fatal(err)
	}
	shows("(node1 is dead), 1 of 2 groups running (group LabRsc::b is stopped on purpose)", two)
	q.want("the failover", "a2", time.Minute)
	if !strings.Contains(must(t, two, "cat /var/log/fence"), "reboot") {
		t.Error("node1 was not fenced")
	}
	must(t, two, "sed -i /^stopped/d /etc/ha.d/haext.cf && "+reload)
	q.want("without the stopped line", "a2b2", time.Minute)
}
