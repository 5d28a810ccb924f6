package e2e

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab"
	"example.org/classicha.git/tests/lab/pair"
)

const (
	clientVIP   = "192.168.77.100"
	clientVIP6  = "fd77::100"
	changeLimit = time.Minute
)

// interfacePair has two heartbeat links, and one group on node1 with these resources.
func interfacePair(t *testing.T, resources string, files map[string]string) *pair.Pair {
	t.Helper()
	oursOnly(t, "does not watch interfaces")
	return pair.New(t, pair.Config{Roles: roles(t), Failback: "off", Deadtime: "4", Initdead: "8", Extra: []string{"bcast eth1"},
		Resources: "node1 " + resources + " LabRsc::a\n", Files: files, Allow: []string{"Unable to send HBcomm packet"}})
}

// prints waits until the output of a command has, or no longer has, a text.
func prints(t *testing.T, n *lab.Node, command, text string, want bool) {
	t.Helper()
	var out string
	if err := testkit.Wait(changeLimit, "", func() bool { out = n.Run("sh", "-c", command).Out; return strings.Contains(out, text) == want }); err != nil {
		t.Fatalf("%s: %s: contains %q: want %v:\n%s", n.Name(), command, text, want, out)
	}
}

func TestClientCableIsPulled(t *testing.T) {
	t.Parallel()
	p := interfacePair(t, clientVIP, map[string]string{"haext.cf": "monitor all\n"})
	p.Start(p.A, p.B)
	p.ExpectPlaces(pair.AllA, changeLimit)
	p.Must(p.A.Cable(0, false))
	p.ExpectPlaces(pair.AllB, changeLimit)
	prints(t, p.B, "hb_mon -1 -v", "interface eth0 of node1 is down or has no carrier", true)
	prints(t, p.A, "cl_status hblinkstatus node1 eth0", "dead", true)
	p.Must(p.A.Cable(0, true))
	prints(t, p.B, "hb_mon -s | cut -c1-3", "OK", true)
}

func TestInterfaceIsRenamed(t *testing.T) {
	t.Parallel()
	p := interfacePair(t, "IPaddr2::"+clientVIP+"/24/eth0:1 IPv6addr::"+clientVIP6+"/64/eth0", nil)
	p.Start(p.A, p.B)
	p.ExpectPlaces(pair.AllA, changeLimit)
	for _, n := range p.Nodes {
		must(t, n, "ip link set eth0 down; ip link set eth0 name lan0; ip link set lan0 up")
	}
	prints(t, p.A, "ip -o addr show dev lan0", clientVIP6, true) // The kernel dropped it with the link.

	begin := time.Now()
	must(t, p.B, "touch /etc/ha.d/ha.cf; "+lab.HeartbeatProgram+" -r")
	if _, err := p.B.WaitLog(begin, "restarted in place", changeLimit); err != nil {
		t.Fatal(err)
	}
	for _, n := range p.Nodes {
		prints(t, n, "hb_mon -s | cut -c1-3", "OK", true)
	}
	p.Must(p.A.Standby("all"))
	p.ExpectPlaces(pair.AllB, changeLimit)
	for _, address := range []string{clientVIP, clientVIP6} {
		prints(t, p.A, "ip -o addr", address, false)
		prints(t, p.B, "ip -o addr show dev lan0", address, true)
	}
}

func TestAlternativeNameOfAnInterface(t *testing.T) {
	t.Parallel()
	p := interfacePair(t, "IPaddr2::"+clientVIP+"/24/enp5s0", nil)
	must(t, p.A, "ip link property add dev eth0 altname enp5s0")
	if out := p.A.Run("hb_check").Out; strings.Contains(out, "no interface") || !strings.Contains(out, "haresources") {
		t.Errorf("hb_check does not accept the name:\n%s", out)
	}
	must(t, p.A, "/usr/libexec/heartbeat/send_arp enp5s0 192.168.77.1 auto x x")
}

func TestRoutesReturnWithTheirVirtualIP(t *testing.T) {
	t.Parallel()
	p := interfacePair(t, "IPaddr2::"+clientVIP+"/24/eth0 IPsrcaddr::"+clientVIP+
		" OCF::heartbeat:Route::r::destination=10.9.0.0/16::gateway=192.168.77.254::family=ip4", nil)
	const setDefault = "ip route replace default via 192.168.77.254"
	must(t, p.A, setDefault)
	p.Start(p.A, p.B)
	p.ExpectPlaces(pair.AllA, changeLimit)
	for _, damage := range []string{"ip addr del " + clientVIP + "/24 dev eth0", setDefault, "ip route del 10.9.0.0/16"} {
		prints(t, p.A, "hb_mon -s | cut -c1-3", "OK", true)
		must(t, p.A, damage)
		prints(t, p.A, "ip route show default", "src "+clientVIP, true)
		prints(t, p.A, "ip route", "10.9.0.0/16", true)
	}
	must(t, p.A, "ip route del default") // Only the operator knows whether that was meant.
	prints(t, p.B, "hb_mon -1 -v", "the route of IPsrcaddr::"+clientVIP, true)
}
