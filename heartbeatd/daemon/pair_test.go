package daemon

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/daemon/clientapi"
	"example.org/classicha.git/heartbeatd/network/media"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/internal/writer"
	"example.org/classicha.git/tests/kit/testkit"
)

// reset is what a power cut does to a machine: nothing runs there any more.
func (n *testNode) reset() {
	n.halt()
	if err := writer.Remove(state.JSONFile(n.paths.running())); err != nil { // A boot empties /run.
		n.t.Error(err)
	}
	ups, _ := filepath.Glob(filepath.Join(n.dir, "up-*"))
	for _, f := range ups {
		os.Remove(f)
	}
}

func (n *testNode) calls(call string) int {
	b, _ := os.ReadFile(filepath.Join(n.dir, "calls"))
	return strings.Count("\n"+strings.ReplaceAll(string(b), "\n", "\n\n"), "\n"+call+"\n")
}

func TestTakeoverAndFailback(t *testing.T) {
	t.Parallel()
	a, b, _ := bootPair(t)
	probes := b.calls("a2 status") // The standby has looked for strays.
	a.reset()
	b.runsOnly("a", "a2", "b")
	for _, text := range []string{"WARN: node node1: is dead", "Link node1:lo dead.", "Taking over resource group Rsc::a",
		"Acquiring resource group: node1 Rsc::a Rsc::a2", "/resource.d/Rsc a start", "mach_down takeover complete."} {
		b.logged(text)
	}
	b.until("the status of a2 before and after its start", func() bool { return b.calls("a2 status") >= probes+2 })
	if b.calls("a2 status") != probes+2 || b.calls("a2 start") != 1 {
		t.Error("a2 was not asked for its status twice and started once")
	}
	a.boot(options{})
	a.runsOnly("a", "a2")
	b.runsOnly("b")
	b.logged("Heartbeat restart on node node1")
	b.settled()
	v := b.view()
	if len(v.Warnings) != 0 || v.Version != version || v.Groups[0].Owner != "node1" {
		t.Errorf("the view after the failback: %+v", v)
	}
}

func TestGracefulStop(t *testing.T) {
	a, b, _ := bootPair(t)
	d := a.d
	d.signalled(syscall.SIGTERM)
	if e := a.end(); e.code != 0 || e.again != nil {
		t.Errorf("ended with %+v, want code 0", e)
	}
	b.runsOnly("a", "a2", "b")
	a.runsOnly()
	if a.calls("b stop") != 1 {
		t.Error("a graceful stop stops all groups of the file, the other node's too")
	}
	if strings.Contains(b.log(), "is dead") {
		t.Error("the peer waited for the dead time although it was told")
	}
	for _, path := range []string{a.paths.register(), a.paths.control()} {
		if _, err := os.Stat(path); err == nil {
			t.Errorf("%s is left behind", path)
		}
	}
}

func TestStandbyByFIFOAndControlSocket(t *testing.T) {
	testkit.NeedRoot(t)
	a, b, _ := bootPair(t)
	f, err := os.OpenFile(a.paths.fifo(), os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	m := message.New("t", "ask_resources", "rsc_hold", "all", "info", "me")
	if _, err := f.Write(m.AppendText(nil, nil, false)); err != nil {
		t.Fatal(err)
	}
	b.runsOnly("a", "a2", "b")
	a.logged("Local standby process completed [all].")
	b.logged("Running " + b.paths.Conf + "/resource.d/Rsc a start") // one slash: a takeover has two
	a.settled()
	b.settled()
	if err := a.ask("takeover", "local"); err != nil {
		t.Fatal(err)
	}
	a.runsOnly("a", "a2")
	b.runsOnly("b")
	a.settled()
	b.settled()
	if err := b.ask("standby", "local"); err != nil {
		t.Fatal(err)
	}
	a.runsOnly("a", "a2", "b")
	for _, bad := range [][]string{{"standby", "none"}, {"takeover", "everything"}, {"dance"}} {
		if err := a.ask(bad[0], bad[1:]...); err == nil {
			t.Errorf("%v was accepted", bad)
		}
	}
}

func TestClientAPI(t *testing.T) {
	testkit.NeedRoot(t)
	a, b, _ := bootPair(t, "apiauth default uid=root", "apiauth anon uid=root")
	c, err := clientapi.Dial(a.paths.register(), "", time.Now().Add(patience))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if st, err := c.NodeStatus("node2"); st != "active" || err != nil {
		t.Errorf("status of node2: %q %v", st, err)
	}
	if st, err := c.LinkStatus("node2", "lo"); st != "up" || err != nil {
		t.Errorf("link of node2: %q %v", st, err)
	}
	if r, err := c.Resources(); r != "local" || err != nil {
		t.Errorf("resources: %q %v", r, err)
	}
	if v, ok, _ := c.Param("deadtime"); v != "400ms" || !ok {
		t.Errorf("deadtime: %q %v", v, ok)
	}
	named := signOn(t, b.paths.register(), "probe")
	a.until("client probe of node2 seen on node1", func() bool {
		cs, err := c.ClientStatus("node2", "probe", time.Second)
		return err == nil && cs == "online"
	})
	if cs, err := c.ClientStatus("node1", "probe", time.Second); cs != "offline" || err != nil {
		t.Errorf("probe on node1: %q %v, want offline", cs, err)
	}
	// A message between twins.
	twin := signOn(t, a.paths.register(), "probe")
	for _, dest := range []string{"node1", "node2", ""} {
		m := message.New("t", "hello", "text", "one two")
		if dest != "" {
			m.Set("dest", dest) // sendnodemsg
		}
		if _, err := named.Write(clientapi.AppendFrame(nil, m)); err != nil {
			t.Fatal(err)
		}
	}
	for _, end := range []struct {
		net.Conn
		want string
	}{{twin, "node1 all"}, {named, "node2 all"}} {
		if got := hellos(t, end.Conn); got != end.want {
			t.Errorf("a client heard the messages for: %s, want %s", got, end.want)
		}
	}
}

// signOn is a client that talks with others: with a name, and by frames of its own.
func signOn(t *testing.T, path, name string) net.Conn {
	t.Helper()
	c, err := net.Dial("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	_ = c.SetDeadline(time.Now().Add(patience))
	ask := message.New("t", "hbapi-req", "reqtype", "signon", "pid", strconv.Itoa(os.Getpid()), "from_id", name,
		"uid", strconv.Itoa(os.Geteuid()), "gid", strconv.Itoa(os.Getegid()))
	if _, err := c.Write(clientapi.AppendFrame(nil, ask)); err != nil {
		t.Fatal(err)
	}
	if m, err := clientapi.ReadFrame(c); err != nil || m.Get("result") != "OK" {
		t.Fatalf("sign on as %s: %v %v", name, m, err)
	}
	return c
}

// hellos lists for whom the greetings were that a client hears, up to the one for all.
func hellos(t *testing.T, c net.Conn) (heard string) {
	t.Helper()
	for end := time.Now().Add(patience); ; {
		m, err := clientapi.ReadFrame(c)
		if err != nil || time.Now().After(end) {
			t.Fatalf("the client did not get the message: %v", err)
		}
		if m.Get("t") != "hello" {
			continue
		}
		if m.Get("src") != "node2" || m.Get("from_id") != "probe" || m.Get("text") != "one two" {
			t.Errorf("the client got %s", m)
		}
		if m.Get("dest") == "" {
			return heard + "all"
		}
		heard += m.Get("dest") + " "
	}
}

func TestPingNodesAndIpfail(t *testing.T) {
	a, b, hub := bootPair(t, "ping 192.0.2.1", "deadping 400ms", "respawn root /usr/lib/heartbeat/ipfail")
	a.logged("ipfail is built in")
	a.until("ping node alive", func() bool { return pingAlive(a) && pingAlive(b) })
	hub.PingHost("192.0.2.1", false)
	a.until("ping node dead", func() bool { return !pingAlive(a) && !pingAlive(b) })
	a.logged("node 192.0.2.1: is dead")
	if !a.runs("a") || !b.runs("b") {
		t.Error("something moved although both lost the ping node")
	}
}

func pingAlive(n *testNode) bool {
	for _, nv := range n.view().Nodes {
		if nv.Type == "ping" {
			return nv.Status == "ping"
		}
	}
	return false
}

// A loop that was held up judges by what has arrived meanwhile: nobody died.
func TestHeldUpLoop(t *testing.T) {
	t.Parallel()
	a, b, _ := bootPair(t)
	// The dead time is raised to 2.4 s after a start; on a busy machine node2 may stand still too and wait longer.
	a.d.loop.Call(func() { time.Sleep(6 * time.Second) })
	b.logged("node node1: is dead")
	a.logged("this node was suspended")
	if strings.Contains(a.log(), "node node2: is dead") {
		t.Errorf("the node that was held up declared the other dead:\n%s", a.log())
	}
	a.until("one owner each", func() bool { return a.runs("a") != b.runs("a") && a.runs("b") != b.runs("b") })
}

func TestTestingFile(t *testing.T) {
	t.Parallel()
	b := newLossy(t)
	b.until("active alone", func() bool { return b.view().Status == "active" })
	if got := b.view().Nodes[0].Status; got != "dead" {
		t.Errorf("node1 is %s for a node that loses every packet, want dead", got)
	}
	b.logged("WARNING: Enabling Test Code")
}

// TestHeartbeatComm writes the file and reloads, and removes it again.
func TestTestingFileIsReadAtEachReload(t *testing.T) {
	t.Parallel()
	a, b, _ := bootPair(t, "ping 192.0.2.1")
	a.write("OnlyForTesting", "xmitloss=1\nrcvloss=1\nallownodes=node2;\n", 0o644)
	a.hangup()
	a.logged("Allow nodes = node2;")
	a.until("ping node lost, which is not allowed", func() bool { return !pingAlive(a) })
	if v := a.view(); v.Nodes[1].Status != "active" {
		t.Errorf("node2, which is allowed, is %s", v.Nodes[1].Status)
	}
	a.write("OnlyForTesting", "xmitloss=1\nrcvloss=1\nallownodes=;\n", 0o644)
	a.hangup()
	a.logged("node node2: is dead")
	b.logged("node node1: is dead")
	a.write("OnlyForTesting", "rcvloss=few\n", 0o644)
	a.hangup()
	a.logged("is not a probability")
	if err := os.Remove(a.paths.testing()); err != nil {
		t.Fatal(err)
	}
	a.hangup()
	a.logged("Test Code Now disabled.")
	a.until("node2 back", func() bool { return a.view().Nodes[1].Status == "active" && b.view().Nodes[0].Status == "active" })
	a.runsOnly("a", "a2")
	b.runsOnly("b")
}

func newLossy(t *testing.T) *testNode {
	_, b, _ := bootPair(t)
	b.reset()
	b.write("OnlyForTesting", "rcvloss=1\n", 0o644)
	b.boot(options{})
	return b
}

func TestWatchedLinkKinds(t *testing.T) {
	t.Parallel()
	// A second link of another kind: its packets are text.
	a, b, hub := bootPair(t, "serial /dev/null")
	for _, n := range []*testNode{a, b} {
		n.until("both links up", func() bool {
			for _, nv := range n.view().Nodes {
				if nv.Name == n.name {
					continue
				}
				for _, l := range nv.Links {
					if l.Status != "up" {
						return false
					}
				}
			}
			return true
		})
	}
	hub.Cut("lo", "node1", "node2")
	a.logged("Link node2:lo dead.")
	if v := a.view(); v.Nodes[1].Status != model.StatusActive.String() || len(v.Warnings) == 0 {
		t.Errorf("one of two links cut: node2 is %s, warnings %v", v.Nodes[1].Status, v.Warnings)
	}
	var ms []MediumStatus
	if err := ctl.Do(context.Background(), a.paths.control(), &ms, "media"); err != nil || len(ms) != 2 || ms[1].Kind != media.KindSerial || ms[1].Sent == 0 {
		t.Errorf("media: %+v %v", ms, err)
	}
}
