package cluster

import (
	"testing"
	"time"
)

// shy is node1 with a stonith_delay of 5 s; node2 has one as well, and holds class.
func shy(t *testing.T, class string) *talk {
	k := newTalk(t, FailbackOff)
	k.n.cfg.Fencing, k.n.cfg.FenceDelay = true, 5*time.Second
	k.boot("")
	k.hear("resource", "rsc_hold", class, "rtype", "full", "isstable", "1", "hbd", "1", "hbd_same", "stonith_delay=5s")
	return k
}

// Who runs nothing waits, and does not reset who was heard in the meantime.
func TestIdleNodeWaits(t *testing.T) {
	k := shy(t, "all")
	k.pass(7*time.Second, "") // its dead time is 3 s
	k.refuse("FENCE")
	k.pass(2*time.Second, "")
	k.expect("FENCE node2")

	k = shy(t, "all")
	k.pass(6*time.Second, "")
	k.hear("status", "st", "active")
	k.pass(20*time.Second, "active")
	k.refuse("FENCE")
	k.logged("node node2 is alive again, so it is not fenced")
}

// A node of which only the statuses are lost is dead by the rules, and lives.
func TestHeardNodeIsNotReset(t *testing.T) {
	k := shy(t, "all")
	for range 15 {
		k.pass(time.Second, "")
		k.hear("hbapi-clstat", "client", "x", "status", "join")
	}
	k.logged("node node2: is dead")
	k.refuse("FENCE")
	k.pass(4*time.Second, "")
	k.expect("FENCE node2")
}

// Who serves resets a node that holds nothing, but not for ever, and not one that would not wait.
func TestServingNodeDefendsItself(t *testing.T) {
	k := shy(t, "none")
	k.hear("resource", "rsc_hold", "none", "rtype", "full", "isstable", "1", "hbd", "1", "hbd_same", "stonith_delay=5s")
	k.n.policy.(*classic).held = HoldAll
	k.finish()
	k.pass(4*time.Second, "")
	k.expect("stonith node=node2 result=unneeded", "FENCE node2")
	for id := range uint64(3) {
		k.take(k.n.Step(k.now, FenceDone{Node: "node2", ID: id + 1}))
		k.pass(6*time.Second, "")
	}
	k.logged("fencing is not retried, because the node holds no groups")
	k.sent = nil
	k.pass(time.Minute, "")
	k.refuse("FENCE")

	k = shy(t, "none")
	k.hear("resource", "rsc_hold", "none", "rtype", "full", "isstable", "1", "hbd", "1", "hbd_same", "deadtime=3s")
	k.n.policy.(*classic).held = HoldAll
	k.finish()
	k.pass(time.Minute, "")
	k.refuse("FENCE")
}

// It holds everything, and somebody has stopped the groups of one class by hand: node2 waits for two delays, and is reset before.
func TestNodeThatServesInPartDefendsItself(t *testing.T) {
	for stopped := range 2 {
		k := shy(t, "none")
		k.hear("resource", "rsc_hold", "none", "rtype", "full", "isstable", "1", "hbd", "1", "hbd_runs", "--", "hbd_same", "stonith_delay=5s")
		k.n.policy.(*classic).held = HoldAll
		k.finish()
		k.n.here[1-stopped].state, k.n.here[stopped].state = GroupRunning, GroupStopped
		k.n.self.index, k.n.byName["node2"].index = 1, 0 // the second one in ha.cf
		k.pass(12*time.Second, "")
		k.expect("FENCE node2")
	}
}

// A device says OK, and the node goes on: what was not taken over yet is left to it.
func TestDeviceLies(t *testing.T) {
	k := newTalk(t, FailbackOff)
	k.n.cfg.Fencing = true
	k.boot("local")
	k.pass(4*time.Second, "")
	k.expect("RUN acquire [0]", "FENCE node2") // that job takes its time
	k.take(k.n.Step(k.now, FenceDone{Node: "node2", ID: 1, OK: true}))
	k.hear("status", "st", "active")
	if k.n.byName["node2"].status != StatusDead {
		t.Error("a status that was on its way during the reset makes the node alive")
	}
	k.pass(2*time.Second, "active")
	k.logged("the fence device reported that node node2 was fenced, but the node is still running")
	k.logged("Cluster node node2 returning after partition.")
	k.finish()
	k.pass(time.Second, "active")
	k.refuse("RUN acquire [1]")
	if held := k.n.policy.(*classic).held; held != HoldLocal {
		t.Errorf("node1 holds %s", held)
	}
}

// Who has just stopped to serve waits longer than the other side, which may not know it and waits for one delay.
func TestStoppedAtTheCut(t *testing.T) {
	for _, late := range []bool{false, true} {
		k := newTalk(t, FailbackLegacy)
		k.n.cfg.Fencing, k.n.cfg.FenceDelay = true, 5*time.Second
		k.take(k.n.Step(k.now, Tick{}))
		k.hear("status", "st", "active")
		k.take(k.n.Step(k.now, Tick{}))
		k.hear("repnodes", "dest", "node1", "nodelist", "node1 node2 ", "delnodelist", " ")
		k.hear("ip-request-resp", "dest", "node1", "ipaddr", "LabRsc::a", "weown", "no", "ok", "OK")
		k.finish()
		k.hear("status", "st", "active", "hbd_runs", "-r", "hbd_same", "stonith_delay=5s")
		k.pass(6*time.Second, "active")
		if late {
			k.pass(time.Second, "")
		}
		k.n.here[0].state = GroupStopped
		if !late {
			k.pass(10*time.Second, "active")
			k.pass(time.Second, "")
		}
		k.pass(8*time.Second, "")
		if late {
			k.refuse("FENCE")
			k.pass(5*time.Second, "")
		}
		k.expect("FENCE node2")
	}
}

// A class is held, and somebody has stopped its groups by hand: that is no reason to reset a node that serves.
func TestStoppedByHandServesNothing(t *testing.T) {
	for _, c := range []struct {
		state   GroupState
		seconds int // 3 of them until node2 is dead
	}{{GroupRunning, 3}, {GroupStopped, 13}, {GroupStuck, 3}} {
		k := shy(t, "local")
		k.hear("resource", "rsc_hold", "local", "rtype", "full", "isstable", "1", "hbd", "1", "hbd_runs", "-r", "hbd_same", "stonith_delay=5s")
		k.finish()
		k.n.here[0].state = c.state
		k.pass(time.Duration(c.seconds)*time.Second-500*time.Millisecond, "")
		k.refuse("FENCE")
		k.pass(2*time.Second, "")
		k.expect("FENCE node2")
	}
}

// Our side of a partition served nothing, and has taken over a group since. The other side serves, knows nothing of ours, and
// resets at once: we wait.
func TestTakenSinceTheCut(t *testing.T) {
	for _, c := range []struct {
		began time.Duration // after the cut
		moved bool          // it ran on another node of our side
		want  int
	}{{-time.Minute, false, 0}, {5 * time.Second, false, 2}, {5 * time.Second, true, 2}} {
		n := New(testConfig("node1", "node2", "node3", "node4"), 1, Saved{})
		cut := t0.Add(time.Hour)
		n.now = cut.Add(6 * time.Second)
		for i, p := range n.peers {
			p.lastStatus, p.picture.runs = n.now, "--"
			if i%2 == 1 {
				p.lastStatus = cut
			}
		}
		n.peers[2].picture.runs, n.peers[2].serves, n.peers[2].beganAt = "r-", true, cut.Add(c.began)
		n.peers[3].picture.runs = "-r"
		if c.moved {
			n.self.stoppedAt = cut.Add(4 * time.Second)
		}
		if got := n.patienceOfSides(n.peers[3]); got != c.want {
			t.Errorf("begun %s after the cut: it waits for %d delays, want %d", c.began, got, c.want)
		}
	}
}
