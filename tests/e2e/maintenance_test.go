package e2e

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/lab"
	"example.org/classicha.git/tests/lab/pair"
)

// maintenance goes on with a pair that serves, node1 with an address: heartbeat keeps its hands off there, also while
// it is stopped and started again, and starts at the end what somebody has stopped.
func maintenance(t *testing.T, p *pair.Pair, says func(n *lab.Node, text string)) {
	p.Step("maintenance of node1")
	if out := must(t, p.A, "hb_maint on new disks"); !strings.HasPrefix(out, "this node is in maintenance") || strings.Contains(out, "does not support") {
		t.Errorf("hb_maint on: %s", out)
	}
	for _, n := range p.Nodes {
		says(n, "WARNING: node1 is in maintenance for")
		says(n, " s (new disks); ")
		for _, c := range []string{"hb_standby", "hb_takeover"} {
			if r := n.Run(c); r.Code != 1 || !strings.Contains(r.Out, "node1 is in maintenance: it neither releases") {
				t.Errorf("%s on %s: exit %d, %s", c, n.Name(), r.Code, r.Out)
			}
		}
	}
	served := func() bool { return strings.Contains(must(t, p.A, "ip -o addr show dev eth0"), "192.168.77.100/24 ") }
	p.Step("the virtual IP is added by hand on node2")
	must(t, p.B, "ip addr add 192.168.77.100/24 dev eth0")
	for _, n := range p.Nodes {
		says(n, "CRITICAL: group IPaddr2::192.168.77.100/24/eth0:0 runs on node1 and on node2")
	}
	must(t, p.B, "ip addr del 192.168.77.100/24 dev eth0")
	says(p.A, "WARNING: node1 is in maintenance for")
	since := time.Now()
	p.Stop(p.A)
	says(p.B, "node1 is stopped in maintenance")
	if _, ok := p.B.FindLog(since, "there is no failover of its services"); !ok || !served() {
		t.Errorf("the address is on node1: %v; node2 leaves it alone: %v", served(), ok)
	}
	must(t, p.A, "ip addr del 192.168.77.100/24 dev eth0")
	p.Start(p.A)
	says(p.B, "2 of 2 nodes active")
	if r := p.A.Run("hb_maint"); r.Code != 1 || !strings.HasPrefix(r.Out, "node1: in maintenance since") || served() {
		t.Errorf("after a start: exit %d, %s; the address is there: %v", r.Code, r.Out, served())
	}
	if _, ok := p.B.FindLog(since, "resource.d/IPaddr2"); ok {
		t.Error("node2 has touched the address")
	}
	must(t, p.A, "hb_maint off")
	for _, n := range p.Nodes {
		says(n, "OK: 2 of 2 nodes active, 2 of 2 groups running")
	}
	if !served() {
		t.Error("the address was not started at the end")
	}
}
