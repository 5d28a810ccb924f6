package e2e

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/lab"
)

// The orders in which two nodes and their witness, or three nodes, lose each other.

// patient is longer than a node waits for one that has to stop: initdead, deadtime and the time of no_quorum.
const patient = 12 * time.Second

// witnessed is node1, which serves, and node2, with node3 as their witness.
func witnessed(t *testing.T) *quorumLab {
	t.Helper()
	q := newQuorumLab(t, "node1 node2", "node1 LabRsc::a\n", "no_quorum stop 5s\nwitness 10.77.0.3\n", "a")
	must(t, q.Node("node3"), lab.HeartbeatProgram+" --witness >/var/log/witness 2>&1 </dev/null &")
	q.start("node1", "node2")
	q.want("node1 serves", "a1", 30*time.Second)
	q.agreed("up")
	return q
}

func (q *quorumLab) must(err error) {
	q.t.Helper()
	if err != nil {
		q.t.Fatal(err)
	}
}

// cut parts nodes in both directions: "12 13" is node1 from the two others.
func (q *quorumLab) cut(links string) {
	q.t.Helper()
	for l := range strings.FieldsSeq(links) {
		a, b := "node"+l[:1], "node"+l[1:]
		q.must(q.CutOneWay(a, b))
		q.must(q.CutOneWay(b, a))
	}
}

func (q *quorumLab) off(nodes ...string) {
	q.t.Helper()
	for _, n := range nodes {
		_, err := q.Node(n).PowerCut()
		q.must(err)
	}
}

func (q *quorumLab) boot(node string) {
	q.t.Helper()
	q.must(q.Node(node).Boot())
	q.start(node)
}

// stays wants the groups in their places when everybody has had the time to act.
func (q *quorumLab) stays(what, places string) {
	q.t.Helper()
	time.Sleep(patient)
	q.want(what, places, time.Second)
}

func TestCutsWithAWitness(t *testing.T) {
	t.Parallel()
	for links, places := range map[string]string{"13": "a1", "23": "a1", "12 13": "a2", "12 13 23": ""} {
		t.Run(links, func(t *testing.T) {
			q := witnessed(t)
			q.cut(links)
			if places == "a1" {
				q.stays("nothing happens", places)
			}
			q.want("cut", places, 30*time.Second)
			q.must(q.Heal())
			q.want("healed", "a1", 60*time.Second)
		})
	}
}

func TestWitnessOffThenTheIdleNode(t *testing.T) {
	q := witnessed(t)
	q.off("node3")
	q.agreed("dead")
	time.Sleep(2 * time.Second) // both have written who goes on without the witness
	q.off("node2")
	q.stays("the service goes on", "a1")
}

func TestBothOffAndOneBoots(t *testing.T) {
	q := witnessed(t)
	q.off("node2", "node1")
	q.boot("node1")
	q.want("both took part: it asks, and serves", "a1", 40*time.Second)
	q.off("node1")
	q.boot("node2")
	q.stays("it waits for the one with the newer data", "")
	if out := q.Node("node2").Run("hb_mon", "-s").Out; !strings.Contains(out, "node1") {
		t.Errorf("hb_mon does not say for whom: %s", out)
	}
	q.off("node2", "node3")
	q.boot("node1")
	q.want("it was alone: it serves without asking", "a1", 40*time.Second)
}

func TestCutsOfThreeNodes(t *testing.T) {
	t.Parallel()
	for links, places := range map[string]string{"12": "a1b2c3", "12 13": "a2b2c3", "12 13 23": ""} {
		t.Run(links, func(t *testing.T) {
			q := newQuorumLab(t, "node1 node2 node3", "node1 LabRsc::a\nnode2 LabRsc::b\nnode3 LabRsc::c\n", "no_quorum stop 5s\n", "abc")
			q.start("node1", "node2", "node3")
			q.want("all serve", "a1b2c3", 30*time.Second)
			q.cut(links)
			if links == "12" {
				q.stays("each has a majority", places)
			}
			q.want("cut", places, 30*time.Second)
			q.must(q.Heal())
			q.want("healed", "a1b2c3", 60*time.Second)
		})
	}
}
