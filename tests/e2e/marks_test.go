package e2e

import (
	"os"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab"
	"example.org/classicha.git/tests/lab/pair"
)

// markExt has a service that is well on a node unless /etc/ha.d/broken is there.
const markExt = "monitor LabRsc::a2 interval=1s fall=2 grace=1s restarts=0 /usr/bin/test ! -e /etc/ha.d/broken\n"

func newMarks(t *testing.T) *pair.Pair {
	t.Helper()
	oursOnly(t, "it asks no service for its state")
	p := pair.New(t, pair.Config{Roles: roles(t), Failback: "off", Files: map[string]string{"haext.cf": markExt}, Allow: []string{"has failed"}})
	p.Start(p.A, p.B)
	p.Expect(pair.Home, bootLimit)
	return p
}

// fails waits until a node says that the service has failed there for good.
func fails(p *pair.Pair, n *lab.Node, since time.Time) {
	p.T.Helper()
	if _, err := n.WaitLog(since, "LabRsc::a2 of group LabRsc::a has failed for good", 20*time.Second); err != nil {
		p.T.Fatal(err)
	}
}

// TestServiceLeavesBrokenNodeAgain: the group had to leave node1, and comes back only since node2 dies. When
// node2 is there again, so is the service.
func TestServiceLeavesBrokenNodeAgain(t *testing.T) {
	t.Parallel()
	p := newMarks(t)
	p.Must(p.A.Conf("broken", ""))
	p.Expect(pair.AllB, 20*time.Second)
	at := p.Cut(p.B)
	fails(p, p.A, at)
	p.Start(p.B)
	p.Must(testkit.Wait(40*time.Second, "the service runs on node2, where it is well", func() bool { return p.B.Runs("a") && p.B.Runs("a2") && !p.A.Runs("a") }))
}

// TestReloadMovesNoFailedService: what is broken on both nodes stays where it is when the configuration is read again.
func TestReloadMovesNoFailedService(t *testing.T) {
	t.Parallel()
	p := newMarks(t)
	since := time.Now()
	for _, n := range p.Nodes {
		p.Must(n.Conf("broken", ""))
	}
	p.Expect(pair.AllB, 20*time.Second)
	fails(p, p.B, since)
	p.Step("both read their configuration again")
	since = time.Now()
	for _, n := range p.Nodes {
		text, err := os.ReadFile(n.Path("/etc/ha.d/ha.cf"))
		p.Must(err)
		p.Must(n.Conf("ha.cf", string(text)+"warntime 700ms\n"))
		must(t, n, lab.HeartbeatProgram+" -r")
	}
	fails(p, p.B, since)
	p.Stays(pair.AllB, 3*time.Second)
}
