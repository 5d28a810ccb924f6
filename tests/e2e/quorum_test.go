package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab"
)

// quorumLab is a lab of three nodes with no_quorum stop, watched all the time: no group may ever run twice.
type quorumLab struct {
	t *testing.T
	*lab.Lab
	groups string // their letters
	twice  chan string
}

func newQuorumLab(t *testing.T, nodes, resources, ext, groups string, agents ...string) *quorumLab {
	t.Helper()
	t.Parallel()
	oursOnly(t, "it knows no quorum")
	q := &quorumLab{t: t, groups: groups, twice: make(chan string, 1)}
	q.Lab = threeNodes(t, map[string]string{
		"ha.cf":       "logfacility local0\nkeepalive 200ms\ndeadtime 1500ms\ninitdead 4\nbcast eth0\nauto_failback on\nnode " + nodes + "\n",
		"haresources": resources, "haext.cf": ext,
		"witness/linux-ha/authkeys": "auth 1\n1 sha1 three\n",
	}, agents...)
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for ctx.Err() == nil {
			for _, g := range groups {
				if on := q.on(g); len(on) > 1 {
					select {
					case q.twice <- fmt.Sprintf("group %c runs on %v", g, on):
					default:
					}
				}
			}
			time.Sleep(20 * time.Millisecond)
		}
	}()
	t.Cleanup(func() {
		stop()
		<-ended
		select {
		case s := <-q.twice:
			t.Error(s)
		default:
		}
		if t.Failed() {
			for _, n := range q.Nodes {
				for _, line := range n.Log() {
					t.Logf("%s %s %s", line.Time.Format("05.000"), n.Name(), line.Text)
				}
			}
		}
		q.Close()
	})
	return q
}

// on is the nodes that run a group. A group that moves is seen twice only if it is there twice at one moment.
func (q *quorumLab) on(g rune) (on []string) {
	for _, n := range q.Nodes {
		if n.Up() && n.Runs(string(g)) {
			on = append(on, n.Name()[4:])
		}
	}
	if len(on) > 1 && !q.Node("node"+on[0]).Runs(string(g)) {
		on = on[1:]
	}
	return on
}

// want waits until each group is where places has it, as a1b2; a group that is not in it runs nowhere.
func (q *quorumLab) want(what, places string, limit time.Duration) {
	q.t.Helper()
	is := ""
	err := testkit.Wait(limit, what+": "+places, func() bool {
		is = ""
		for _, g := range q.groups {
			for _, n := range q.on(g) {
				is += string(g) + n
			}
		}
		return is == places
	})
	if err != nil {
		q.t.Fatalf("%v; is %s", err, is)
	}
	q.t.Logf("%s: %s", what, places)
}

func (q *quorumLab) start(nodes ...string) {
	q.t.Helper()
	for _, n := range nodes {
		if err := q.Node(n).Start(); err != nil {
			q.t.Fatal(err)
		}
	}
}

func (q *quorumLab) view(node string) (v cluster.View) {
	_ = json.Unmarshal([]byte(q.Node(node).Run("hb_mon", "-j").Out), &v)
	return v
}

// agreed waits until the two nodes rely on the witness, or, without one, go on by themselves.
func (q *quorumLab) agreed(witness string) {
	q.t.Helper()
	err := testkit.Wait(20*time.Second, "both nodes agree, the witness is "+witness, func() bool {
		for _, n := range []string{"node1", "node2"} {
			v := q.view(n).Quorum
			if v == nil || !v.Have || v.Word != "both" || v.Witness.Status != witness {
				return false
			}
		}
		return true
	})
	if err != nil {
		q.t.Fatal(err)
	}
	time.Sleep(500 * time.Millisecond) // the level follows in three messages
}

// TestWitness: node3 is the witness of node1 and node2.
func TestWitness(t *testing.T) {
	q := newQuorumLab(t, "node1 node2", "node1 LabRsc::a\nnode2 LabRsc::b\n", "no_quorum stop 5s\nwitness 10.77.0.3\n", "ab")
	gw := q.Node("node3")
	must(t, gw, lab.HeartbeatProgram+" --witness >/var/log/witness 2>&1 </dev/null &")
	off := func() {
		for _, p := range gw.Processes() {
			if p.IsHeartbeat() {
				_ = syscall.Kill(p.Pid, syscall.SIGTERM)
			}
		}
	}
	q.start("node1", "node2")
	q.want("both serve", "a1b2", 30*time.Second)
	q.agreed("up")

	cut := func(pairs ...[2]string) {
		for _, p := range pairs {
			if err := q.CutOneWay(p[0], p[1]); err != nil {
				t.Fatal(err)
			}
		}
	}
	heal := func() {
		if err := q.Heal(); err != nil {
			t.Fatal(err)
		}
	}
	cut([2]string{"node1", "node2"}, [2]string{"node2", "node1"}, [2]string{"node2", "node3"})
	q.want("node2 hears nobody", "a1b1", 30*time.Second)
	heal()
	q.want("it is back", "a1b2", 30*time.Second)
	q.agreed("up")

	off()
	q.agreed("dead")
	if out := q.Node("node1").Run("hb_mon", "-1").Out; !strings.Contains(out, "the witness does not answer") || !strings.Contains(out, "3 expected votes") || !strings.Contains(out, "partition with quorum") {
		t.Errorf("hb_mon -1 without the witness:\n%s", out)
	}
	if out := q.Node("node1").Run("hb_mon", "--metrics").Out; !strings.Contains(out, "\nheartbeat_witness_up 0\n") || !strings.Contains(out, "\nha_cluster_corosync_quorate 1\n") {
		t.Errorf("hb_mon --metrics without the witness:\n%s", out)
	}
	if _, err := q.Node("node2").PowerCut(); err != nil {
		t.Fatal(err)
	}
	if err := testkit.Wait(15*time.Second, "hb_mon says what to type", func() bool {
		return strings.Contains(q.Node("node1").Run("hb_mon", "-s").Out, `run "hb takeover --off node2"`)
	}); err != nil {
		t.Fatal(err)
	}
	q.want("nobody takes over", "a1", time.Second)
	if r := q.Node("node1").Run("hb_takeover", "--off", "node2"); r.Code != 0 {
		t.Errorf("hb_takeover --off: %s", r.Out)
	}
	q.want("the operator has declared that node2 is powered off", "a1b1", 15*time.Second)
}

// TestSmallerPart: of three nodes the one that is alone stops by itself, and then the others take over.
func TestSmallerPart(t *testing.T) {
	q := newQuorumLab(t, "node1 node2 node3", "node1 LabRsc::a\nnode2 LabRsc::b\nnode3 LabRsc::c\n", "no_quorum stop 5s\n", "abc")
	q.start("node1", "node2", "node3")
	q.want("all serve", "a1b2c3", 30*time.Second)
	for _, n := range []string{"node1", "node2"} { // it hears the others, and they do not hear it
		if err := q.CutOneWay("node3", n); err != nil {
			t.Fatal(err)
		}
	}
	since := time.Now()
	q.want("nobody hears node3", "a1b2c1", 30*time.Second)
	if _, ok := q.Node("node3").FindLog(since, "stopping all resources (no_quorum stop)"); !ok {
		t.Error("node3 does not say why it stops")
	}
	if err := q.Heal(); err != nil {
		t.Fatal(err)
	}
	q.want("it is back", "a1b2c3", 30*time.Second)
}

// TestWitnessIdle: who went on alone goes on when the other one, which ran nothing, is heard again.
func TestWitnessIdle(t *testing.T) {
	q := newQuorumLab(t, "node1 node2", "node1 LabRsc::a\n", "no_quorum stop 5s\nwitness 10.77.0.3\n", "a")
	must(t, q.Node("node3"), lab.HeartbeatProgram+" --witness >/var/log/witness 2>&1 </dev/null &")
	q.start("node1", "node2")
	q.want("it serves", "a1", 30*time.Second)
	q.agreed("up")
	for _, p := range [][2]string{{"node1", "node2"}, {"node2", "node1"}} {
		if err := q.CutOneWay(p[0], p[1]); err != nil {
			t.Fatal(err)
		}
	}
	time.Sleep(12 * time.Second) // longer than node1 may go on unheard
	if err := q.Heal(); err != nil {
		t.Fatal(err)
	}
	q.agreed("up")
	for _, line := range q.Node("node1").Log() { // with HA_EMERGENCY=log it goes on here, and nowhere else
		if strings.Contains(line.Text, "could not stop all resources in time") {
			t.Errorf("node1 resets itself when the other one is back: %s", line.Text)
		}
	}
}

// A reset can take seconds, and in this lab it never comes.
func TestPausedNodeDropsItsVirtualIP(t *testing.T) {
	q := newQuorumLab(t, "node1 node2", "node1 IPaddr2::10.77.0.100/24/eth0\n", "no_quorum stop 5s\nwitness 10.77.0.3\n", "")
	must(t, q.Node("node3"), lab.HeartbeatProgram+" --witness >/var/log/witness 2>&1 </dev/null &")
	holds := func(node string) bool { return strings.Contains(q.Node(node).Run("ip", "addr").Out, "10.77.0.100/") }
	await := func(node string) {
		if err := testkit.Wait(time.Minute, node+" has the virtual IP", func() bool { return holds(node) }); err != nil {
			t.Fatal(err)
		}
	}
	q.start("node1", "node2")
	await("node1")
	q.agreed("up")
	paused := q.Node("node1")
	must(t, paused, "kill -STOP $(cat /run/heartbeat.pid)")
	await("node2")
	if err := paused.Cable(0, false); err != nil {
		t.Fatal(err)
	}
	since := time.Now()
	must(t, paused, "kill -CONT $(cat /run/heartbeat.pid)")
	if _, err := paused.WaitLog(since, "could not stop all resources in time", time.Minute); err != nil {
		t.Fatal(err)
	}
	if err := testkit.Wait(10*time.Second, "node1 drops the virtual IP", func() bool { return !holds("node1") }); err != nil {
		t.Error(err)
	}
}
