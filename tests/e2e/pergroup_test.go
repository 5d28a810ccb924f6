package e2e

import (
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab"
)

// TestPerGroup switches "failover per-group" on in a running pair with a witness, uses it, and switches it off again.
func TestPerGroup(t *testing.T) {
	const ext = "no_quorum stop 10s\nwitness 10.77.0.3\ngroup web LabRsc::a\nmonitor all interval=1s fall=1 grace=1s restarts=0\n"
	q := newQuorumLab(t, "node1 node2", "node1 LabRsc::a\nnode1 LabRsc::b\nnode1 LabRsc::c\n", ext, "abc")
	one, two := q.Node("node1"), q.Node("node2")
	must(t, q.Node("node3"), lab.HeartbeatProgram+" --witness >/var/log/witness 2>&1 </dev/null &")
	const limit = time.Minute
	shows := func(n *lab.Node, text string) {
		t.Helper()
		out := ""
		if err := testkit.Wait(limit, n.Name()+" shows "+text, func() bool {
			out = n.Run("hb_mon", "-1").Out
			return strings.Contains(out, text)
		}); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	refused := func(n *lab.Node, text string, command ...string) {
		t.Helper()
		if r := n.Run(command...); r.Code != 1 || !strings.Contains(r.Out, text) {
			t.Errorf("%s: %q: exit code %d, want 1 and %q\n%s", n.Name(), command, r.Code, text, r.Out)
		}
	}
	settled := func(what, places string) {
		t.Helper()
		q.want(what, places, limit)
		for _, node := range []string{"node1", "node2"} {
			var v cluster.View
			if err := testkit.Wait(limit, node+" has settled", func() bool {
				v = q.view(node)
				return v.Stable && v.Health != nil && !slices.ContainsFunc(v.Health.Problems, func(p cluster.Problem) bool {
					return !strings.Contains(p.Text, "no watchdog is open") // The lab has none.
				})
			}); err != nil {
				t.Fatalf("%v: %+v", err, v.Health)
			}
		}
	}
	const reload = " /etc/ha.d/haext.cf && " + lab.HeartbeatProgram + " -r"
	q.start("node1", "node2")
	settled("the start", "a1b1c1")
	refused(one, "group web cannot move alone", "hb_standby", "web")

	must(t, one, "echo failover per-group >>"+reload)
	shows(one, "failover per-group is not enforced: node2 does not have the setting")
	must(t, two, "echo failover per-group >>"+reload)
	settled("the setting moves nothing", "a1b1c1")
	if calls := must(t, one, "cat /var/log/labrsc"); strings.Contains(calls, "stop") {
		t.Errorf("a group was stopped when the setting was added:\n%s", calls)
	}
	refused(one, `unknown group "mail"; the groups are web, LabRsc::b, LabRsc::c`, "hb_standby", "mail")
	refused(two, "group web is on node1, not on this node", "hb_standby", "web")
	refused(one, "group web is already on this node", "hb_takeover", "web")

	must(t, one, "hb_standby web")
	settled("hb_standby of one group", "a2b1c1")
	must(t, two, "hb_takeover LabRsc::b")
	settled("hb_takeover of one group", "a2b2c1")
	must(t, one, "echo '# changed' >>"+reload)
	must(t, two, "echo '# changed' >>"+reload)
	settled("the reloads cause no failback", "a2b2c1")
	must(t, one, "hb_drill -y LabRsc::b")
	settled("hb_drill moves one group", "a2b1c1")

	must(t, one, "rm /run/labrsc/b")
	q.want("a failed group moves alone", "a2b2c1", limit)
	must(t, one, "hb_cleanup")
	settled("hb_cleanup moves nothing", "a2b2c1")

	q.agreed("up")
	if _, err := one.PowerCut(); err != nil {
		t.Fatal(err)
	}
	q.want("the failover", "a2b2c2", limit)
	if err := one.Boot(); err != nil {
		t.Fatal(err)
	}
	q.start("node1")
	settled("only the group that failed over fails back", "a2b2c1")

	must(t, one, "sed -i /per-group/d"+reload)
	must(t, two, "sed -i /per-group/d"+reload)
	shows(one, "failover per-group is still in effect")
	if err := testkit.Wait(limit, "the files are compared after the reload", func() bool {
		nodes := slices.Concat(q.view("node1").Nodes, q.view("node2").Nodes)
		return len(nodes) == 4 && !slices.ContainsFunc(nodes, func(n cluster.NodeView) bool { return n.FilesPending })
	}); err != nil {
		t.Fatal(err)
	}
	must(t, one, "hb_takeover")
	settled("the groups are together again", "a1b1c1")
	refused(one, "group web cannot move alone", "hb_standby", "web")
	must(t, one, "hb_standby")
	settled("a switchover of all groups", "a2b2c2")
}
