package proof_test

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/heartbeatd/status/proof"
)

func TestTheStandbyLearnsTheLastingPortsOfTheActiveNode(t *testing.T) {
	p := newPair(proof.Plan{Enabled: true, Exclude: []string{"9"}}, 1)
	with := func(more ...proof.Listener) proof.Listeners {
		l := listening("127.0.0.1:5432", "[::]:5432", "192.0.2.10:80", "127.0.0.1:9", "0.0.0.0:40000")
		l.List = append(l.List, more...)
		return l
	}
	want := func(sockets string) {
		t.Helper()
		if got := fmt.Sprint(p.nodes[1].view.Groups[0].Proofs[3].Sockets); got != sockets {
			t.Errorf("the standby knows %s, want %s", got, sockets)
		}
	}
	p.listeners = with()
	p.run(5)
	want("[{80 tcp specific} {5432 tcp any}]")
	p.listeners = with(proof.Listener{At: netip.MustParseAddrPort("127.0.0.1:53"), UDP: true})
	p.run(10)
	want("[{80 tcp specific} {5432 tcp any}]")
	p.run(15)
	want("[{53 udp loopback} {80 tcp specific} {5432 tcp any}]")
}

func TestAStandbyMustListenAtLeastAsWidely(t *testing.T) {
	active := proof.SocketsOf(listening("0.0.0.0:1883", "127.0.0.1:8080").List)
	for addresses, want := range map[string]string{
		"[::]:1883 0.0.0.0:8080 0.0.0.0:22": "",
		"127.0.0.1:1883 127.0.0.1:8080":     "TCP port 1883 is open only on a loopback address, unlike on the active node",
		"0.0.0.0:1883":                      "nothing listens on TCP port 8080, unlike on the active node",
	} {
		if got := proof.Lacks(proof.SocketsOf(listening(strings.Fields(addresses)...).List), active); got != want {
			t.Errorf("%s: got %q, want %q", addresses, got, want)
		}
	}
}

func TestAMissingOwnerOfTheDataDisprovesTheFailover(t *testing.T) {
	p := newPair(proof.Plan{Enabled: true}, 1)
	p.owners, p.accounts = proof.Owners{Summary: "5000/5000/0badcafe"}, proof.Accounts{Difference: "has no user with the ID 5000"}
	p.run(20)
	p.want(t, health.Warning, "would lose its owner in a failover: b has no user with the ID 5000")
	if v := &p.nodes[0].view; v.Groups[0].Proofs[3].State != proof.Failed || proof.ObjectionTo(v, v.Groups[0], "b").Reason == "" {
		t.Errorf("a switchover is accepted, or the proof holds: %+v", v.Groups[0].Proofs[3])
	}
	p.accounts = proof.Accounts{OnlyHere: "vmail with the ID 5000"}
	p.run(40)
	p.want(t, health.Warning, "has no owner on a: the user vmail with the ID 5000 exists only on b")
	if v := &p.nodes[0].view; proof.ObjectionTo(v, v.Groups[0], "b").Reason != "" {
		t.Error("a switchover to the node that has the user is refused")
	}
	p.accounts = proof.Accounts{}
	p.run(20)
	p.want(t, health.OK, "")
}

func TestAFileThatWasOpenForAMomentWarns(t *testing.T) {
	p := newPair(proof.Plan{Enabled: true}, 1)
	p.data = proof.Data{Services: []proof.ServiceData{{Name: "postfix", Running: true, OnMirror: true, Closed: []proof.LocalFile{{Path: "/var/mail/alice", Dir: "/var/mail"}}}}}
	p.run(45)
	p.want(t, health.Warning, "postfix has written a file outside its mirror, which a failover would leave on a: /var/mail (/var/mail/alice)")
	p.data.Services[0].Closed = nil
	p.run(20)
	p.want(t, health.OK, "")
}
