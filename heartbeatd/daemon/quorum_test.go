package daemon

import (
	"net"
	"os"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/network/media/mediatest"
	"example.org/classicha.git/heartbeatd/node/state"
)

// silentWitness is the address of one that never answers.
func silentWitness(t *testing.T) string {
	t.Helper()
	c, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c.LocalAddr().String()
}

// Without a watchdog a node that hangs goes on serving while the other takes over: hb_mon and the log say so.
func TestNoQuorumStopWithoutAWatchdog(t *testing.T) {
	a := newTestNode(t, mediatest.NewHub(1), "node1")
	a.write("haext.cf", "no_quorum stop\nwitness "+silentWitness(t)+"\n", 0o644)
	a.boot(options{})
	a.logged("no watchdog is open on node1")
	a.until("warning in the view", func() bool {
		return strings.Contains(strings.Join(a.view().Warnings, ""), "no watchdog is open on node1")
	})
}

// again is a reload, with what execAgain does before the exec.
func (n *testNode) again() {
	n.t.Helper()
	n.hangup()
	e := n.end()
	if e.again == nil {
		n.t.Fatalf("ended with %+v, want another execution", e)
	}
	if err := state.SaveHeld(n.paths.held(), state.Held{Class: e.again.Held.String(), Took: e.again.Took.String(), Groups: e.again.Groups}); err != nil {
		n.t.Fatal(err)
	}
	n.boot(options{restart: true, held: e.again.Held.String()})
}

// Changed lines no_quorum wait until all nodes hear each other, also if the daemon is killed meanwhile; a stop ends that.
func TestChangedQuorumWaits(t *testing.T) {
	t.Parallel()
	hub := mediatest.NewHub(1)
	a, b := newTestNode(t, hub, "node1"), newTestNode(t, hub, "node2")
	a.peer, b.peer = b, a
	policy := func(n *testNode, want string) {
		t.Helper()
		n.until("no_quorum "+want, func() bool {
			v, err := n.tryView()
			is := "ignore"
			if v.Quorum != nil {
				is = v.Quorum.Policy
			}
			return err == nil && is == want
		})
	}
	waits := func(n *testNode) bool {
		v, _ := n.tryView()
		return strings.Contains(strings.Join(v.Warnings, "\n"), "take effect when all nodes are in contact")
	}
	lines := "no_quorum freeze\nwitness " + silentWitness(t) + "\n"
	a.write("haext.cf", "", 0o644)
	a.boot(options{})
	b.boot(options{})
	a.runsOnly("a", "a2")
	b.runsOnly("b")
	a.settled()
	b.halt()
	a.runsOnly("a", "a2", "b")
	a.settled()

	a.rewrite("haext.cf", func(string) string { return lines })
	a.again()
	a.logged("WARN: the changed no_quorum and witness settings of haext.cf take effect when all nodes are in contact")
	policy(a, "ignore")
	if !waits(a) {
		t.Errorf("hb_mon does not say that the lines wait: %q", a.view().Warnings)
	}
	b.boot(options{})
	policy(a, "freeze")
	if waits(a) {
		t.Error("hb_mon says that they wait, and they hold")
	}

	b.halt()
	a.rewrite("haext.cf", func(string) string { return "" })
	a.until("node2 is dead", func() bool { return a.view().Nodes[1].Status == "dead" })
	a.again()
	policy(a, "freeze")
	a.halt() // killed
	a.boot(options{})
	policy(a, "freeze")
	if !waits(a) {
		t.Error("after a kill the lines do not wait")
	}
	b.boot(options{})
	policy(a, "ignore")
	for _, f := range []string{a.paths.lines(), a.paths.mind(), a.paths.confirmed()} {
		a.until(f+" is removed", func() bool { // The writer process does that, a little later.
			_, err := os.Stat(f)
			return err != nil
		})
	}
}

func TestQuorumAfterAStop(t *testing.T) {
	n := newTestNode(t, mediatest.NewHub(1), "node1")
	n.write("haext.cf", "no_quorum freeze\nwitness "+silentWitness(t)+"\n", 0o644)
	n.boot(options{})
	n.until("no_quorum freeze", func() bool { v := n.view().Quorum; return v != nil && v.Policy == quorum.Freeze.String() })
	n.rewrite("haext.cf", func(string) string { return "" })
	n.d.loop.Post(cluster.Stop{})
	n.end()
	n.boot(options{})
	if v := n.view().Quorum; v != nil {
		t.Errorf("after a stop the old lines hold: %+v", v)
	}
}

// A regular file plays a driver that refuses its timeout.
func TestNoQuorumStopWithAWatchdogThatRefusesItsTimeout(t *testing.T) {
	a := newTestNode(t, mediatest.NewHub(1), "node1")
	a.write("watchdog", "", 0o600)
	a.rewrite("ha.cf", func(s string) string { return s + "watchdog " + a.paths.Conf + "/watchdog\n" })
	a.write("haext.cf", "no_quorum stop\nwitness "+silentWitness(t)+"\n", 0o644)
	a.boot(options{})
	a.until("a trouble in the view", func() bool {
		return slices.ContainsFunc(a.view().Troubles, func(t problem.Trouble) bool {
			return t.Kind == "watchdog_unguarded" && strings.Contains(t.Text, "refused its timeout")
		})
	})
}

func TestReloadLeavesTheWatchdogToTheNextIncarnation(t *testing.T) {
	installed := executable
	t.Cleanup(func() { executable = installed })
	for _, c := range []struct{ upgraded, otherDevice bool }{{false, false}, {true, false}, {false, true}, {true, true}} {
		hub, ext := mediatest.NewHub(1), "no_quorum stop\nwitness "+silentWitness(t)+"\n"
		a, b := newTestNode(t, hub, "node1"), newTestNode(t, hub, "node2")
		a.peer, b.peer = b, a
		line := "watchdog " + a.paths.Conf + "/watchdog\n"
		a.write("watchdog", "", 0o600)
		a.write("upgraded", "#!/bin/sh\n", 0o700)
		a.rewrite("ha.cf", func(s string) string { return s + line })
		a.write("haext.cf", ext, 0o644)
		b.write("haext.cf", ext, 0o644)
		if executable = installed; c.upgraded {
			executable = func() string { return a.paths.Conf + "/upgraded" }
		}
		a.boot(options{})
		b.boot(options{})
		a.until("a stable cluster", func() bool { return a.view().Stable })
		a.rewrite("ha.cf", func(s string) string {
			if c.otherDevice {
				return strings.Replace(s, line, "watchdog /dev/null\n", 1)
			}
			return s + "hopfudge 2\n"
		})
		old := a.d
		if err := old.reloadNow(); (err != nil) != (c.upgraded && c.otherDevice) {
			t.Fatalf("%+v: the reload returns %v", c, err)
		} else if err != nil {
			continue
		}
		a.end()
		disarmed := func() bool { return strings.Contains(a.log(), "Successful watchdog 'V' write") }
		if disarmed() {
			t.Errorf("%+v: the watchdog was disarmed before the next incarnation ran", c)
		}
		if c.otherDevice {
			a.boot(options{handover: old.handover(state.Held{}, true)})
			a.until("the old device is disarmed", disarmed)
		}
	}
}
