package daemon

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/network/media/mediatest"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/tests/kit/testkit"
)

func (n *testNode) maintain(on bool, reason string) cluster.MaintainDone {
	n.t.Helper()
	var done cluster.MaintainDone
	n.until("hb_maint", func() bool {
		var err error
		if done, err = ctl.Maintain(n.t.Context(), n.paths.control(), on, reason); err != nil {
			n.t.Fatal(err)
		}
		return !done.Busy
	})
	return done
}

// leave ends the daemon by a graceful stop in maintenance.
func (n *testNode) leave() {
	n.t.Helper()
	n.d.loop.Post(cluster.Stop{})
	if e := n.end(); e.code != 0 || e.left == nil {
		n.t.Fatalf("%s ended with %+v, want 0 and what it left running; its log:\n%s", n.name, e, n.log())
	}
}

// What somebody works on stays as it is: while the other node asks for it or dies, and over a stop of heartbeat.
func TestMaintenance(t *testing.T) {
	t.Parallel()
	testkit.NeedRoot(t)
	a, b, _ := bootPair(t)
	if done := a.maintain(true, "new disks"); !done.Changed || done.Now.Reason != "new disks" || len(done.Unaware) > 0 {
		t.Errorf("hb_maint on: %+v", done)
	}
	b.until("hearing of it", func() bool {
		m := b.view().Nodes[0].Maintenance
		return m != nil && m.Reason == "new disks"
	})
	if err := os.Remove(filepath.Join(a.dir, "up-a2")); err != nil { // somebody stops it
		t.Fatal(err)
	}
	calls := a.calls("")
	for _, n := range []*testNode{a, b} {
		for _, verb := range []string{"standby", "takeover"} {
			if err := n.ask(verb, "all"); err != nil {
				t.Error(err)
			}
		}
		n.logged("in maintenance (new disks): it ")
	}
	b.halt()
	a.logged("no failover from node2")

	a.leave()
	a.boot(options{})
	a.until("the end of the start", func() bool { v := a.view(); return v.Maintenance && v.CommUp })
	b.boot(options{})
	b.runsOnly("b")
	a.settled()
	a.leave()
	b.logged("there is no failover of its services")
	if g := b.view().Groups[0]; g.Owner != "node1" || !g.Assumed {
		t.Errorf("node2 shows what node1 left running as %+v", g)
	}
	b.halt() // and it knows that after a start, too
	b.boot(options{})
	b.until("the end of the start", func() bool { v, err := b.tryView(); return err == nil && v.CommUp && v.Stable })
	b.runsOnly("b")
	a.boot(options{})
	a.settled()
	if a.calls("") != calls || b.runs("a") {
		t.Errorf("scripts were called in maintenance:\n%s", readFile(t, a.dir+"/calls"))
	}
	if done := a.maintain(false, ""); !done.Changed || done.Now.On() {
		t.Errorf("hb_maint off: %+v", done)
	}
	a.runsOnly("a", "a2")
	if a.calls("a start") != 1 || a.calls("a2 start") != 2 {
		t.Errorf("calls after maintenance:\n%s", readFile(t, a.dir+"/calls"))
	}
	if err := a.ask("maintain", "maybe"); err == nil || !strings.HasPrefix(err.Error(), "usage: maintain") {
		t.Errorf("maintain maybe: %v", err)
	}
}

// hb_takeover is the way to what a node has left that will not come back.
func TestTakeoverOfWhatWasLeft(t *testing.T) {
	t.Parallel()
	testkit.NeedRoot(t)
	a, b, _ := bootPair(t)
	a.maintain(true, "")
	b.until("hearing of it", func() bool { return b.view().Nodes[0].Maintenance != nil })
	a.leave()
	b.logged("there is no failover of its services")
	time.Sleep(200 * time.Millisecond)
	b.runsOnly("b")
	if err := b.ask("takeover", "all"); err != nil {
		t.Fatal(err)
	}
	b.runsOnly("a", "a2", "b")
}

func TestMaintenanceWithoutOthers(t *testing.T) {
	t.Parallel()
	testkit.NeedRoot(t)
	n := newTestNode(t, mediatest.NewHub(1), "node1")
	n.boot(options{})
	n.maintain(true, "first start") // before communication is up
	n.until("the end of the start", func() bool { return n.view().CommUp })
	n.halt()
	n.write("../lib/hb_maintenance", "{", 0o600)
	n.boot(options{})
	n.logged("hb_maintenance is damaged: this node stays in maintenance")
	n.until("the end of the start", func() bool { return n.view().CommUp })
	time.Sleep(200 * time.Millisecond)
	n.runsOnly()
	n.maintain(false, "")
	n.runsOnly("a", "a2", "b")
}

// A daemon that is killed in maintenance goes on holding what somebody works on, also after a boot, and reads its files
// again without touching anything.
func TestMaintenanceOutlivesTheDaemon(t *testing.T) {
	t.Parallel()
	testkit.NeedRoot(t)
	a, b, _ := bootPair(t)
	a.maintain(true, "")
	if err := os.Remove(filepath.Join(a.dir, "up-a")); err != nil {
		t.Fatal(err)
	}
	untouched := func(when string) {
		t.Helper()
		a.until("the end of the start", func() bool { v, err := a.tryView(); return err == nil && v.CommUp && v.Stable })
		time.Sleep(300 * time.Millisecond)
		if v := a.view(); v.Holds != "local" || !v.Maintenance {
			t.Errorf("%s: node1 holds %s, in maintenance: %v", when, v.Holds, v.Maintenance)
		}
		a.runsOnly("a2")
		b.runsOnly("b")
	}
	a.halt()
	a.boot(options{})
	untouched("after a crash")
	a.write("haresources", "node1 Rsc::a Rsc::a2\nnode2 Rsc::b\n# changed\n", 0o644)
	d := a.d
	if err := a.ask("reload"); err != nil {
		t.Fatal(err)
	}
	e := a.end()
	if e.again == nil {
		t.Fatalf("the reload ended with %+v", e)
	}
	if err := state.SaveHeld(a.paths.held(), d.resources.Held(*e.again)); err != nil {
		t.Fatal(err)
	}
	a.boot(options{restart: true, held: "local"})
	untouched("after a reload")
	a.maintain(false, "")
	a.runsOnly("a", "a2")
}
