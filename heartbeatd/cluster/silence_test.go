package cluster

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/message"
)

func warned(v View, text string) bool { return strings.Contains(strings.Join(v.Warnings, "\n"), text) }

// A node that was never heard is told from one that is dead, with what to look at on each link.
func TestNeverHeard(t *testing.T) {
	c := testConfig("node1", "node2")
	c.Links = []string{"eth0", "/dev/ttyS0"}
	c.Ways = []Way{{"eth0", "bcast", 694}, {"/dev/ttyS0", "serial", 0}}
	k := &talk{t: t, n: New(c, 1, Saved{}), now: t0}
	k.pass(30*time.Second, "")
	const text = "no heartbeat has been received from node2 since this node started: if heartbeat is running there, on eth0 check the firewall (UDP port 694), the interface and its cable; " +
		"on /dev/ttyS0 check the cable and the baud rate"
	k.logged(text)
	if v := k.n.View(); !warned(v, text) || len(v.Troubles) != 1 || v.Troubles[0].Text != "nothing was ever heard from node2" {
		t.Errorf("shown: %q %+v", v.Warnings, v.Troubles)
	}
	k.hear("status", "st", "active")
	if v := k.n.View(); warned(v, "no heartbeat has been received from") || !warned(v, "/dev/ttyS0 check the cable") {
		t.Errorf("heard on one link: %q", v.Warnings)
	}
	k.pass(30*time.Second, "") // now it is dead, and no more than that
	if v := k.n.View(); warned(v, "heartbeat has been received") || warned(v, "never received") || len(v.Troubles) != 0 || !warned(v, "node node2 is dead") {
		t.Errorf("dead: %q %+v", v.Warnings, v.Troubles)
	}
}

// Another secret is named with the address that the packets come from.
func TestAnotherSecret(t *testing.T) {
	c := testConfig("node1", "node2")
	k := &talk{t: t, n: New(c, 1, Saved{}), now: t0}
	other := &message.Keys{Current: 1, ByNum: map[int]message.Key{1: {Method: message.SHA1, Secret: []byte("another")}}}
	from := func(ip, src string) {
		p := Packet{"eth0", peerFrame(other, "status", "st", "active", "seq", "1", "src", src)}
		k.take(k.n.Step(k.now, PacketFrom{p, netip.MustParseAddr(ip)}))
	}
	for range 30 {
		k.pass(time.Second, "")
		from("10.0.0.2", "node2")
	}
	const text = "packets from node2 arrive from 10.0.0.2 on eth0, but are signed with a different secret"
	k.logged(text)
	v := k.n.View()
	if !warned(v, text) || len(v.Troubles) != 1 || v.Troubles[0].Text != "node2 signs with another secret" || v.Counters["bad signature: node2 at 10.0.0.2"] != 30 {
		t.Errorf("shown: %q %+v %v", v.Warnings, v.Troubles, v.Counters)
	}
	// Another cluster on the same network is no trouble, and many senders take no room.
	for i := range 200 {
		from(fmt.Sprintf("10.0.1.%d", i), fmt.Sprintf("alien%d", i))
	}
	k.pass(time.Minute, "")
	v = k.n.View()
	if len(v.Counters) > 60 || v.Counters["bad signature: others"] < 100 || warned(v, "alien") || warned(v, "different secret") {
		t.Errorf("%d counters; %q", len(v.Counters), v.Warnings)
	}
}

// A mirror that is not whole is a trouble of who runs its group, and both nodes say so.
func TestBrokenMirror(t *testing.T) {
	w := newTwin(t, nil)
	w.pass(20 * time.Second)
	see := func(m MirrorView, troubles int, text string) {
		t.Helper()
		m.Group, m.Name = w.nodes[0].cfg.Groups[0].Key, "r0"
		w.step(0, Mirrors{List: []MirrorView{m}})
		w.step(1, Mirrors{List: []MirrorView{m}}) // it has the other half
		w.pass(3 * time.Second)
		for i, n := range w.nodes {
			v := n.View()
			if len(v.Troubles) != troubles || troubles > 0 && (v.Troubles[0].Critical || !strings.Contains(v.Troubles[0].Text, text)) || len(v.Mirrors) != 1 {
				t.Errorf("node%d, %+v: %+v", i+1, m, v.Troubles)
			}
		}
	}
	see(MirrorView{Connection: "Connected", Disk: "UpToDate", PeerDisk: "UpToDate"}, 0, "")
	see(MirrorView{Connection: "VerifyS", Disk: "UpToDate", PeerDisk: "UpToDate"}, 0, "")
	see(MirrorView{Connection: "WFConnection", Disk: "UpToDate", PeerDisk: "DUnknown"}, 1, "mirror r0 of group LabRsc::a: WFConnection, this disk UpToDate, the other DUnknown")
	see(MirrorView{Connection: "SyncSource", Disk: "UpToDate", PeerDisk: "Inconsistent", Percent: 34.5}, 1, "SyncSource 34.5 %")
	see(MirrorView{Connection: "Connected", Disk: "UpToDate", PeerDisk: "Diskless"}, 1, "the other Diskless")
	see(MirrorView{Problem: "drbdd does not answer"}, 1, "drbdd does not answer")
}

// While a machine that boots has no network, the silence of the others says nothing; of one that was
// heard for a moment before neither, when he is the first to be heard again.
func TestDeafness(t *testing.T) {
	for _, heard := range []bool{false, true} {
		c := testConfig("node1", "node2")
		k := &talk{t: t, n: New(c, 1, Saved{}), now: t0, mute: true}
		k.pass(time.Second, "")
		if heard {
			k.hear("status", "st", "active")
		}
		for end := k.now.Add(3 * c.Initdead); k.now.Before(end); {
			k.take(k.n.Step(k.now, NoNetwork{}))
			k.pass(500*time.Millisecond, "")
		}
		if heard {
			k.answer(k.n.byName["node2"], nil)
			k.take(k.n.Step(k.now, Tick{}))
		}
		if logs := strings.Join(k.logs, "\n"); strings.Contains(logs, "is dead") {
			t.Errorf("heard before: %v: taken for dead without a network:\n%s", heard, logs)
		}
		k.pass(c.Initdead+5*time.Second, "")
		k.logged("node node2: is dead")
	}
}
