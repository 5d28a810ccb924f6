package e2e

import (
	"encoding/json"
	"net"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab"
	"example.org/classicha.git/tests/lab/pair"
)

const (
	encryptLimit = 40 * time.Second
	rejoined     = "Comm_now_up"
)

func encryptingPair(t *testing.T, cfg pair.Config) *pair.Pair {
	t.Helper()
	t.Parallel()
	oursOnly(t, "it cannot encrypt")
	cfg.Roles, cfg.Deadtime, cfg.Initdead = [2]string{"ours", "ours"}, "3", "6"
	return pair.New(t, cfg)
}

func startCapture(t *testing.T, l *lab.Lab) *lab.Capture {
	t.Helper()
	c, err := l.Capture()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// expectOnlySealed checks that the capture has the marks of sealed frames, and nothing of a message or a ping.
func expectOnlySealed(t *testing.T, c *lab.Capture, marks ...string) {
	t.Helper()
	for _, mark := range marks {
		if !c.Contains(mark) {
			t.Errorf("the capture lacks %q", mark)
		}
	}
	for _, text := range []string{"node1", "node2", "LabRsc", "t=NS_st", "hbw_say"} {
		if c.Contains(text) {
			t.Errorf("%q has crossed a link in clear text", text)
		}
	}
}

func expectEncrypted(p *pair.Pair) {
	p.T.Helper()
	p.Expect(pair.Home, encryptLimit)
	for _, n := range p.Nodes {
		p.Must(n.WaitStatus(encryptLimit, "OK:", "(encrypted)"))
	}
}

func counterOf(n *lab.Node, name string) int64 {
	var v cluster.View
	_ = json.Unmarshal([]byte(n.Run("hb_mon", "-j").Out), &v)
	return v.Counters[name]
}

func TestEncryptOnAllMedia(t *testing.T) {
	p := encryptingPair(t, pair.Config{Media: "all", Extra: []string{"ping 192.168.77.254"},
		Allow: []string{"encrypt require:", "its current configuration", "Configuration error"}})
	before := startCapture(t, p.Lab)
	p.Start(p.A, p.B)
	p.Expect(pair.Home, encryptLimit)
	if before.Close(); !before.Contains("node1") || before.Contains("hbd_enc") {
		t.Error("without the setting, the capture must have the node's name and no announcement")
	}
	since := time.Now()

	p.Step("one node at a time")
	p.Must(p.A.Reload("haext.cf", "encrypt require\n", "has not been announced by node2", encryptLimit))
	p.Must(p.A.Reload("haext.cf", "encrypt yes\n", rejoined, encryptLimit))
	p.Must(p.A.WaitStatus(encryptLimit, "WARNING:", "node2 sends them in clear text", "(not encrypted)"))
	p.Must(p.A.Reload("haext.cf", "encrypt require\n", rejoined, encryptLimit))
	p.Expect(pair.Home, encryptLimit)
	p.Must(p.B.Reload("haext.cf", "encrypt yes\n", rejoined, encryptLimit))
	expectEncrypted(p)
	if out := p.B.Run("hb_mon", "--metrics").Out; !strings.Contains(out, "\nheartbeat_encrypted 1\n") {
		t.Errorf("metrics:\n%s", out)
	}
	c := startCapture(t, p.Lab)

	p.Step("crc is refused, and the key is changed")
	p.Must(p.A.Reload("authkeys", "auth 1\n1 crc\n", "uses crc, which has no secret", encryptLimit))
	for _, keys := range []string{"auth 1\n1 sha1 labsecret\n2 md5 new\n", "auth 2\n1 sha1 labsecret\n2 md5 new\n", "auth 2\n2 md5 new\n"} {
		for _, n := range p.Nodes {
			p.Must(n.Reload("authkeys", keys, "Rereading authentication file", encryptLimit))
			p.Stays(pair.Home, 300*time.Millisecond)
		}
	}

	p.Step("kill -9, and a restart in place")
	for _, n := range p.Nodes {
		must(t, n, "kill -9 $(cat /var/run/heartbeat.pid); sleep 0.3; "+lab.HeartbeatProgram)
		expectEncrypted(p)
	}
	p.Must(p.B.Reload("haext.cf", "encrypt yes # again\n", rejoined, encryptLimit))
	expectEncrypted(p)

	p.Step("only the serial line is left")
	p.Must(p.CutOneWay("node1", "node2"))
	p.Must(p.B.WaitStatus(encryptLimit, "eth0 dead", "/dev/ttyS0 up", "192.168.77.254 up"))
	p.Quiet(p.A, since, "node2: is dead")
	p.Quiet(p.B, since, "node1: is dead")
	expectOnlySealed(t, c, "HBE1", "hbd_sealed=")
}

func TestEncryptRefusesChangedAndReplayedFrames(t *testing.T) {
	p := encryptingPair(t, pair.Config{Media: "ucast", Files: map[string]string{"haext.cf": "encrypt require\n"}})
	c := startCapture(t, p.Lab)
	p.Step("the peer is dead at the start")
	p.Start(p.A)
	p.Expect(pair.AllA, encryptLimit)
	p.Start(p.B)
	expectEncrypted(p)
	recorded := c.Heartbeats()

	p.Step("lost frames are retransmitted")
	p.Must(p.SetLoss(20))
	_, err := p.A.WaitLog(time.Now(), "No pkts missing from node2", encryptLimit)
	p.Must(err)
	p.Must(p.SetLoss(0))
	expectOnlySealed(t, c, "HBE1")

	p.Cut(p.B)
	p.Expect(pair.AllA, encryptLimit)
	var conn net.Conn
	p.Must(p.InHub(func() (err error) { conn, err = net.Dial("udp", "192.168.77.1:694"); return err }))
	t.Cleanup(func() { _ = conn.Close() })
	refused := func(counter string) {
		before := counterOf(p.A, counter)
		p.Must(testkit.Wait(encryptLimit, counter, func() bool {
			for _, frame := range recorded {
				_, err := conn.Write(frame)
				p.Must(err)
			}
			return counterOf(p.A, counter) > before
		}))
		if status := p.A.Sees("node2"); status != "dead" {
			t.Errorf("%s: node2 is %s", counter, status)
		}
	}
	refused("dropped: old sequence number")
	for _, frame := range recorded {
		frame[len(frame)/2] ^= 1
	}
	refused("dropped: cannot be decrypted")

	p.Step("the peer returns with the wrong secret")
	p.Tolerate(true) // As without encryption, the nodes cannot hear each other.
	p.Must(p.B.Conf("authkeys", "auth 1\n1 sha1 wrong\n"))
	p.Start(p.B)
	p.Must(p.A.WaitStatus(encryptLimit, "packets from 192.168.77.2 on eth0 are encrypted with a different secret"))
}

func TestEncryptWithWitness(t *testing.T) {
	const ext = "no_quorum stop 5s\nwitness 10.77.0.3\n"
	q := newQuorumLab(t, "node1 node2", "node1 LabRsc::a\nnode2 LabRsc::b\n", ext+"encrypt yes\n", "ab")
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	q.start("node1", "node2")
	q.want("both serve", "a1b2", encryptLimit)
	must(t, q.Nodes[2], lab.HeartbeatProgram+" --witness >/var/log/witness 2>&1 </dev/null &")
	q.agreed("up")
	for _, n := range q.Nodes[:2] {
		check(n.Reload("haext.cf", ext+"encrypt require\n", rejoined, encryptLimit))
		q.agreed("up")
	}
	c := startCapture(t, q.Lab)
	if out := q.Nodes[0].Run("hb_check").Out; strings.Contains(out, "does not answer") {
		t.Errorf("hb_check:\n%s", out)
	}
	_, err := q.Nodes[1].PowerCut()
	check(err)
	q.want("node1 has the vote", "a1b1", encryptLimit)
	expectOnlySealed(t, c, "HBE1\x08linux-ha")
	if out := q.Nodes[2].Run("cat", "/var/log/witness").Out; strings.Contains(out, "not answered") {
		t.Errorf("the witness complains about the broadcast heartbeats:\n%s", out)
	}
}
