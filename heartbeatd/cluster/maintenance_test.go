package cluster

import (
	"testing"
	"time"
)

// maintained is a node in maintenance that holds its own class, beside a real peer that holds the other.
func maintained(t *testing.T, f Failback) *talk {
	k := newTalk(t, f)
	if f == FailbackLegacy {
		k.take(k.n.Step(k.now, Tick{}))
		k.hear("status", "st", "active")
		k.hear("repnodes", "dest", "node1", "nodelist", "node1 node2 ", "delnodelist", " ")
	} else {
		k.boot("local")
	}
	for len(k.job) > 0 {
		k.finish()
	}
	k.pass(20*time.Second, "active")
	k.take(k.n.Step(k.now, Maintain{On: true, Reason: "new disks"}))
	if !k.n.handsOff() {
		t.Fatal("not in maintenance")
	}
	k.sent = nil
	return k
}

// A peer that knows nothing of maintenance asks, dies and leaves: nothing is done until maintenance is over.
func TestMaintenanceBesideRealPeer(t *testing.T) {
	t.Run("it asks", func(t *testing.T) {
		k := maintained(t, FailbackOff)
		k.hear("ask_resources", "rsc_hold", "all", "info", "me")
		k.hear("hb_takeover", "rsc_hold", "all")
		k.pass(30*time.Second, "active")
		k.refuse("ask_resources")
		k.refuse("RUN")
		k.logged("node1 is in maintenance (new disks): it neither releases nor takes over groups")
	})
	t.Run("it dies", func(t *testing.T) {
		k := maintained(t, FailbackOn)
		k.n.cfg.Fencing = true
		k.pass(2*time.Hour, "")
		k.refuse("FENCE")
		k.refuse("RUN")
		k.logged("no failover from node2: this node is in maintenance")
		k.logged("node1 is in maintenance (new disks), for 1h0m0s: run \"hb_maint off\" to end maintenance mode")
		k.take(k.n.Step(k.now, Maintain{}))
		k.expect("FENCE node2", "RUN acquire [0]")
	})
	t.Run("it leaves", func(t *testing.T) {
		k := maintained(t, FailbackOn)
		k.hear("resource", "rsc_hold", "none", "rtype", "full", "isstable", "0", "info", "shutdown")
		k.hear("shutdone", "st", "dead")
		k.pass(time.Minute, "")
		k.refuse("RUN")
		k.take(k.n.Step(k.now, Maintain{}))
		k.expect("RUN acquire [0]")
		k.finish()
		k.expect("RUN acquire [1]")
	})
	t.Run("we stop", func(t *testing.T) {
		k := maintained(t, FailbackOn)
		k.take(k.n.Step(k.now, Stop{}))
		k.expect("RUN release") // it would start them beside ours
		k.logged("node2 does not support maintenance mode and would take over")
	})
	t.Run("legacy", func(t *testing.T) {
		k := maintained(t, FailbackLegacy)
		k.n.here[1].state = GroupRunning
		k.hear("ip-request", "ipaddr", "LabRsc::b")
		k.pass(time.Minute, "")
		k.refuse("ip-request-resp")
		k.refuse("RUN")
	})
}

// The field of another node is foreign text.
func TestReadMaintenance(t *testing.T) {
	for _, s := range []string{"", "0", "1", "1:", "1::", "1:x:why", "1:-5:why", "1:0:why", "1:fffffffffffffffff:why"} {
		if m := readMaintenance(s); m.On() {
			t.Errorf("%q is taken for %+v", s, m)
		}
	}
	if m := readMaintenance("2:655a1a00:new|\x1b disks: a, b"); !m.On() || !m.Left || m.Reason != "new   disks: a, b" {
		t.Errorf("%+v", m)
	}
}

// A node that lost its power in maintenance holds its groups on paper only. When maintenance ends it hears the other node
// first, and leaves alone what runs there.
func TestEndOfMaintenanceHearsTheOther(t *testing.T) {
	for _, c := range []struct{ holds, then string }{{"all", ""}, {"local", "RUN acquire [0]"}} {
		k := newTalk(t, FailbackOff)
		k.n = New(k.n.cfg, 1, Saved{Held: HoldLocal, Maintenance: Maintenance{Since: t0}})
		k.take(k.n.Step(k.now, Tick{}))
		k.hear("status", "st", "active")
		k.hear("repnodes", "dest", "node1", "nodelist", "node1 node2 ", "delnodelist", " ")
		k.pass(time.Second, "active")
		k.take(k.n.Step(k.now, Maintain{}))
		k.pass(time.Second, "active")
		k.refuse("RUN")
		k.expect("starting")
		k.hear("resource", "rsc_hold", c.holds, "rtype", "full", "isstable", "1")
		k.pass(20*time.Second, "active")
		if c.then == "" {
			k.refuse("RUN")
		} else {
			k.expect(c.then)
		}
	}
}

// Both nodes claim a group at the end of maintenance, and it runs on the other one only. That one gives it up for its
// home, which has to start it.
func TestEndOfMaintenanceStartsWhatTheOtherGivesUp(t *testing.T) {
	k := newTalk(t, FailbackOff)
	k.n = New(k.n.cfg, 1, Saved{Held: HoldLocal, Maintenance: Maintenance{Since: t0}})
	k.take(k.n.Step(k.now, Tick{}))
	k.hear("status", "st", "active", "hbd", "1")
	k.hear("repnodes", "dest", "node1", "nodelist", "node1 node2 ", "delnodelist", " ")
	k.pass(time.Second, "active")
	reports := func(holds, took string) {
		k.hear("resource", "rsc_hold", holds, "rtype", "full", "isstable", "1", "hbd", "1", "hbd_took", took)
	}
	reports("all", "foreign")
	k.sent = nil
	k.take(k.n.Step(k.now, Maintain{}))
	k.pass(time.Second, "active")
	k.refuse("RUN acquire")
	reports("local", "none")
	k.pass(5*time.Second, "active")
	k.expect("RUN acquire [0]")
}

// Only this node has missed the other one, which so asks for nothing, and hears it again in maintenance. What both run is
// given up when that ends.
func TestEndOfMaintenanceSettlesAPartition(t *testing.T) {
	k := maintained(t, FailbackLegacy)
	k.take(k.n.Step(k.now, Maintain{}))
	for range 60 {
		k.now = k.now.Add(time.Second)
		k.take(k.n.Step(k.now, Tick{}))
		for len(k.job) > 0 {
			k.finish()
		}
	}
	if got := k.n.runningGroups(); len(got) != 2 {
		t.Fatalf("after the other's death groups %v run", got)
	}
	k.take(k.n.Step(k.now, Maintain{On: true}))
	k.sent = nil
	k.pass(time.Second, "active")
	k.refuse("RUN")
	k.take(k.n.Step(k.now, Maintain{}))
	k.expect("RUN release [1]")
	for len(k.job) > 0 {
		k.finish()
	}
	if got := k.n.runningGroups(); len(got) != 1 || got[0] != 0 {
		t.Errorf("groups %v run, want only the own one", got)
	}
}

// The last run heard that heartbeat was stopped on node2 in maintenance. It may have come back since, have reset this node, and
// run its group behind a cut.
func TestLeftInMaintenanceIsOldNews(t *testing.T) {
	begin := func(t *testing.T) *talk {
		t.Helper()
		k := newTalk(t, FailbackOff)
		cfg := k.n.cfg
		cfg.Fencing = true
		cfg.Left = []LeftRunning{{Node: "node2", Maint: Maintenance{Since: t0, Left: true}, Holds: "none"}}
		k.n = New(cfg, 1, Saved{})
		k.take(k.n.Step(k.now, Tick{}))
		k.pass(10*time.Minute, "")
		k.refuse("RUN")
		k.refuse("FENCE")
		k.logged("node2 may have taken over more groups while heartbeat was down here")
		return k
	}
	t.Run("hb_takeover", func(t *testing.T) {
		k := begin(t)
		k.take(k.n.Step(k.now, FromScript{Frame: []byte(">>>\nt=hb_takeover\nrsc_hold=all\n<<<\n")}))
		k.expect("FENCE node2")
		k.refuse("RUN")
		k.take(k.n.Step(k.now, FenceDone{Node: "node2", ID: k.n.fence.lastID, OK: true}))
		k.pass(time.Second, "")
		k.expect("RUN acquire [0 1]")
	})
	t.Run("it is heard", func(t *testing.T) {
		k := begin(t)
		k.hear("status", "st", "active")
		k.hear("resource", "rsc_hold", "local", "rtype", "full", "isstable", "1")
		k.pass(time.Minute, "active")
		k.refuse("FENCE")
		k.expect("RUN acquire [0]")
	})
}
