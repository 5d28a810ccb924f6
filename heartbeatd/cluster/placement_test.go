package cluster

import (
	"strings"
	"testing"
	"time"
)

// With failback_delay a home waits for its groups until the time is over and its disks are whole.
func TestFailbackDelay(t *testing.T) {
	k := newTalk(t, FailbackOn)
	k.n.cfg.FailbackDelay = time.Minute
	k.take(k.n.Step(k.now, Tick{}))
	k.pass(20*time.Second, "") // node2 is dead
	for len(k.job) > 0 {
		k.finish()
	}
	k.n.Step(k.now, Mirrors{List: []MirrorView{{Group: "LabRsc::b", Name: "r0", Connection: "SyncSource", Disk: "UpToDate", PeerDisk: "Inconsistent"}}})
	k.hear("status", "st", "active")
	k.hear("starting")
	k.hear("resource", "rsc_hold", "none", "rtype", "full", "isstable", "1")
	k.sent = nil
	k.pass(50*time.Second, "active")
	k.refuse("ask_resources")
	if f := k.n.View().Groups[1].Failback; f == nil || f.To != "node2" || f.Mirrors || f.At.Sub(k.now) < 5*time.Second || f.At.Sub(k.now) > 15*time.Second {
		t.Errorf("the view of the failback after 50 s: %+v", f)
	}
	k.pass(40*time.Second, "active")
	k.refuse("ask_resources")
	if f := k.n.View().Groups[1].Failback; f == nil || !f.Mirrors {
		t.Errorf("the view of the failback, when only the disks are missing: %+v", f)
	}
	k.n.Step(k.now, Mirrors{List: []MirrorView{{Group: "LabRsc::b", Name: "r0", Connection: "Connected", Disk: "UpToDate", PeerDisk: "UpToDate"}}})
	k.pass(3*time.Second, "active")
	k.expect("ask_resources rsc_hold=foreign info=me")
	k.logged("fails back to node2, which has been active for")
}

// After a start nothing is taken from who was never heard, before wait_for_peer is over or hb_takeover ends it.
func TestWaitForPeer(t *testing.T) {
	for _, c := range []struct {
		name    string
		wait    time.Duration
		typed   bool
		fencing bool
	}{{"the time is over", time.Minute, false, false}, {"hb_takeover", WaitForever, true, false}, {"with STONITH", time.Minute, false, true}} {
		t.Run(c.name, func(t *testing.T) {
			k := newTalk(t, FailbackOff)
			k.n.cfg.WaitForPeer, k.n.cfg.Fencing = c.wait, c.fencing
			k.take(k.n.Step(k.now, Tick{}))
			k.pass(50*time.Second, "")
			k.refuse("RUN")
			k.refuse("FENCE")
			k.logged("node2 was not heard since this start: what it may run is not started here, ")
			if v := k.n.View(); len(v.Troubles) == 0 || !v.Troubles[len(v.Troubles)-1].Critical {
				t.Errorf("hb_mon does not say it: %+v", v.Troubles)
			}
			if c.typed {
				k.take(k.n.Step(k.now, FromScript{Frame: []byte(">>>\nt=hb_takeover\nrsc_hold=all\n<<<\n")}))
			} else {
				k.pass(15*time.Second, "")
			}
			if c.fencing {
				k.expect("FENCE node2")
			} else {
				k.expect("RUN acquire [0 1]")
			}
		})
	}
}

// The order of a group's candidates, and what becomes of it while not all nodes have the same lines.
func TestPreferredOrder(t *testing.T) {
	cfg := testConfig("node1", "node2", "node3", "node4")
	cfg.Groups[0].Prefer = []string{"node4", "node2"}
	cfg.Groups[1].Only, cfg.Groups[1].Prefer = true, []string{"node1"}
	n := New(cfg, 1, Saved{})
	k := n.policy.(*many)
	order := func(i int) string {
		names := make([]string, 8)
		for _, p := range n.peers {
			if k.n.allowed(p, i) {
				names[k.rank(p, i)] = p.name[4:]
			}
		}
		return strings.Join(names, "")
	}
	if got := order(0) + " " + order(1); got != "1423 41" {
		t.Errorf("the groups go to %s, want 1423 41", got)
	}
	other := n.byName["node3"]
	setHeard(other, StatusActive)
	theirs := cfg
	theirs.Settings = []string{"prefer LabRsc::a node2"}
	for _, c := range []struct{ told, want string }{{(&Node{cfg: cfg}).same(), "1423"}, {(&Node{cfg: theirs}).same(), "1234"}, {(&Node{cfg: cfg}).same(), "1423"}, {"nodes=x", "1234"}} {
		n.compare(other, c.told)
		if got := order(0); got != c.want {
			t.Errorf("after %q of node3 group 0 goes to %s, want %s", c.told, got, c.want)
		}
	}
}

// The last run heard that heartbeat was stopped on node2 in maintenance. It may have been started again there since, and
// have taken everything over.
func TestWaitForPeerLeftInMaintenance(t *testing.T) {
	k := newTalk(t, FailbackOff)
	cfg := k.n.cfg
	cfg.WaitForPeer = time.Minute
	cfg.Left = []LeftRunning{{Node: "node2", Maint: Maintenance{Since: t0, Left: true}, Holds: "none"}}
	k.n = New(cfg, 1, Saved{})
	k.take(k.n.Step(k.now, Tick{}))
	k.pass(50*time.Second, "")
	k.refuse("RUN")
	k.pass(15*time.Second, "")
	k.expect("RUN acquire [0]")
}

// A service failed at the home of its group, and heartbeat was started anew in its place there: the mark is still there,
// and the group does not go back by itself.
func TestNoFailbackToWhereItFailed(t *testing.T) {
	for health, want := range map[string]bool{"--": true, "-m": false, "m-": true} {
		cfg := testConfig("node1", "node2", "node3")
		n := New(cfg, 1, Saved{})
		n.now = t0
		k, home := n.policy.(*many), n.byName[cfg.Groups[1].Home]
		k.groups[1].held = true
		setCandidate(home, len(cfg.Groups))
		home.picture.health = health
		k.considerFailback(1)
		if got := k.groups[1].busy; got != want {
			t.Errorf("with the marks %s of %s the group goes back: %v", health, home.name, got)
		}
	}
}

// Nodes where a service of a group failed have been started anew in place since. They come after one that never had it.
func TestFirstWhereItNeverFailed(t *testing.T) {
	for health, want := range map[string]string{"": "node2", "m": "node3", "mm": "node2"} {
		cfg := testConfig("node1", "node2", "node3")
		cfg.Groups[0].Home = "node2"
		n := New(cfg, 1, Saved{})
		k := n.policy.(*many)
		k.groups[0].away = true
		for i, p := range n.peers[1:] {
			setCandidate(p, len(cfg.Groups))
			p.picture.health = "-"
			if i < len(health) {
				p.picture.health = "m"
			}
		}
		if got := k.first(0); got == nil || got.name != want {
			t.Errorf("with %d marks the group goes to %v, want %s", len(health), got, want)
		}
	}
}
