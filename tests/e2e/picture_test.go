package e2e

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab"
	"example.org/classicha.git/tests/lab/pair"
)

// TestTruePicture: no node says OK for what is not, and a restart of the network costs no service
// address: ifdown and ifup take it away, and it comes back by the script that started it.
func TestTruePicture(t *testing.T) {
	t.Parallel()
	oursOnly(t, "it has no hb_mon, and never looks at an address again")
	p := pair.New(t, pair.Config{Roles: roles(t), Media: "all",
		Resources: "node1 IPaddr2::192.168.77.100/24/eth0:0 IPv6addr::fd00:7::3/64/eth0\nnode2 LabRsc::b\n",
		Allow:     []string{"LabRsc", "bcast_write: Unable to send"}})
	for i, n := range p.Nodes {
		p.Must(n.Conf("fail-start-b", ""))
		must(t, n, "ip -6 addr add fd00:7::"+[]string{"a", "b"}[i]+"/64 dev eth0 nodad")
	}
	p.Start(p.A, p.B)
	says := func(n *lab.Node, text string) {
		t.Helper()
		var out string
		if err := testkit.Wait(bootLimit, n.Name()+" says "+text, func() bool {
			out = n.Run("hb_mon", "-1", "-v").Out
			return strings.Contains(strings.Join(strings.Fields(out), " "), text)
		}); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	p.Step("no node can start a group")
	for _, n := range p.Nodes {
		says(n, "LabRsc::b runs nowhere: it could not be started on")
		says(n, "CRITICAL: group LabRsc::b failed on node2 and node1")
	}
	p.Step("what was wrong with it is mended")
	for _, n := range p.Nodes {
		must(t, n, "rm /etc/ha.d/fail-start-b")
	}
	p.Must(p.B.Takeover("local"))
	for _, n := range p.Nodes {
		says(n, "WARNING: a failover of group LabRsc::b to node1 would not work now: start of LabRsc::b: exit code 1")
	}
	if r := p.B.Run("hb_cleanup"); r.Code != 0 || r.Out != "LabRsc::b: 1 failure on node1 cleared\n" {
		t.Errorf("hb_cleanup: %d, %s", r.Code, r.Out)
	}
	for _, n := range p.Nodes {
		says(n, "OK: 2 of 2 nodes active, 2 of 2 groups running")
	}
	p.Step("eth0 goes down and stays so")
	since := time.Now()
	must(t, p.A, "ip addr flush dev eth0; ip link set eth0 down")
	for _, n := range p.Nodes {
		says(n, "192.168.77.100 and fd00:7::3 of group IPaddr2::192.168.77.100/24/eth0:0 is gone from node1: the interface is down")
	}
	p.Step("eth0 comes up")
	must(t, p.A, "ip link set eth0 up; ip addr add 192.168.77.1/24 brd + dev eth0; ip -6 addr add fd00:7::a/64 dev eth0 nodad")
	for _, n := range p.Nodes {
		says(n, "OK: 2 of 2 nodes active, 2 of 2 groups running")
	}
	out := must(t, p.A, "ip -o addr show dev eth0")
	if !strings.Contains(out, "192.168.77.100/24 ") || !strings.Contains(out, "eth0:0") || !strings.Contains(out, "fd00:7::3/64") {
		t.Errorf("not as it was started:\n%s", out)
	}
	if _, ok := p.A.FindLog(since, "has been restored"); !ok {
		t.Error("the log does not tell that the addresses were put back")
	}
	maintenance(t, p, says)
}

func must(t testing.TB, n *lab.Node, script string) string {
	t.Helper()
	r := n.Run("sh", "-c", script)
	if r.Code != 0 {
		t.Fatalf("%s: %s: %d\n%s", n.Name(), script, r.Code, r.Out)
	}
	return r.Out
}
