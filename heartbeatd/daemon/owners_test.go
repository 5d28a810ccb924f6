package daemon

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/network/media/mediatest"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/tests/kit/testkit"
)

// set creates or removes a state file of the script Rsc.
func (n *testNode) set(file string, exists bool) {
	n.t.Helper()
	path := filepath.Join(n.dir, file)
	err := os.RemoveAll(path)
	if err == nil && exists {
		err = os.WriteFile(path, nil, 0o644)
	}
	if err != nil {
		n.t.Fatal(err)
	}
}

// critical reports whether the node shows a critical problem whose text contains the given one.
func (n *testNode) critical(text string) bool {
	v, _ := n.tryView()
	return slices.ContainsFunc(v.Troubles, func(t problem.Trouble) bool { return t.Critical && strings.Contains(t.Text, text) })
}

// bootNodes starts nodes whose deadtime is long enough for a restart of the daemon. Only node1 has a group.
func bootNodes(t *testing.T, prepare func(*testNode), names ...string) (nodes []*testNode) {
	t.Helper()
	hub := mediatest.NewHub(1)
	for _, name := range names {
		n := newTestNode(t, hub, name)
		n.write("ha.cf", "logfile "+n.dir+"/log\nkeepalive 100ms\ndeadtime 15\ninitdead 30\nucast lo 127.0.0.1\nauto_failback off\n"+
			"env STOPRETRYMAX=1\nnode "+strings.Join(names, " ")+"\n", 0o644)
		n.write("haresources", "node1 Rsc::a Rsc::a2\n", 0o644)
		if prepare != nil {
			prepare(n)
		}
		nodes = append(nodes, n)
	}
	for _, n := range nodes {
		n.boot(options{})
	}
	for _, n := range nodes {
		n.settled()
	}
	return nodes
}

func TestMaintenanceDoesNotEndWithSecondCopy(t *testing.T) {
	testkit.NeedRoot(t)
	t.Parallel()
	for _, names := range [][]string{{"node1", "node2"}, {"node1", "node2", "node3"}} {
		t.Run(names[len(names)-1], func(t *testing.T) {
			t.Parallel()
			nodes := bootNodes(t, nil, names...)
			a, b := nodes[0], nodes[len(nodes)-1]
			a.maintain(true, "")
			b.maintain(true, "")
			a.set("up-a2", false)
			b.set("up-a2", true)
			if done := a.maintain(false, ""); !strings.Contains(done.Refused, "Rsc::a2, which is running on "+b.name) || !done.Now.On() {
				t.Fatalf("hb_maint off: %+v", done)
			}
			if done := b.maintain(false, ""); !done.Changed {
				t.Errorf("hb_maint off on the standby: %+v", done)
			}
			a.until("the report", func() bool { return a.critical("Rsc::a2 runs on " + b.name) })
			if a.runs("a2") {
				t.Fatal("a second copy was started")
			}
			b.set("up-a2", false)
			if done := a.maintain(false, ""); !done.Changed || len(done.Unchecked) > 0 {
				t.Errorf("hb_maint off after the stray was stopped: %+v", done)
			}
			a.runsOnly("a", "a2")
			a.until("the end of the report", func() bool { return !a.critical("") })
		})
	}
}

func TestPartOfResourceOnStandbyIsReported(t *testing.T) {
	t.Parallel()
	nodes := bootNodes(t, func(n *testNode) {
		n.write("haresources", "node1 Rsc::a Part\n", 0o644)
		n.write("resource.d/Part", "#!/bin/sh\n[ $1 != status ] || { echo '"+resource.PartlyActive+"'; exit 4; }\n", 0o755)
	}, "node1", "node2")
	nodes[0].until("the report", func() bool { return nodes[0].critical("Part runs on node2") })
}

func TestServiceStartedAtBootOnStandbyIsReported(t *testing.T) {
	t.Parallel()
	nodes := bootNodes(t, func(n *testNode) {
		n.write("haext.cf", "runs_everywhere Rsc::a\n", 0o644)
		n.set("up-a", true)
		n.set("up-a2", true)
	}, "node1", "node2")
	for _, n := range nodes {
		n.until("the report", func() bool { return n.critical("Rsc::a2 runs on node2") })
	}
	if log := nodes[1].log(); strings.Contains(log, "Rsc::a runs on") {
		t.Errorf("a resource of runs_everywhere is reported:\n%s", log)
	}
}

func TestGroupIsStoppedAfterBootInMaintenance(t *testing.T) {
	testkit.NeedRoot(t)
	t.Parallel()
	nodes := bootNodes(t, nil, "node1", "node2")
	a := nodes[0]
	a.maintain(true, "")
	nodes[1].until("the news", func() bool { return nodes[1].view().Nodes[0].Maintenance != nil })
	a.leave()
	a.reset()
	a.set("run", false)
	a.boot(options{})
	for _, n := range nodes {
		n.until("a stopped group", func() bool { v, err := n.tryView(); return err == nil && v.CommUp && v.Groups[0].State == "stopped" })
	}
	a.maintain(false, "")
	a.runsOnly("a", "a2")
}

func TestFailedStopSurvivesKilledDaemon(t *testing.T) {
	testkit.NeedRoot(t)
	t.Parallel()
	nodes := bootNodes(t, nil, "node1", "node2", "node3")
	a := nodes[0]
	stuck := func() bool { v, err := a.tryView(); return err == nil && v.Stable && v.Groups[0].State == "stuck" }
	a.set("fail-stop-a", true)
	if err := a.ask("standby"); err != nil {
		t.Fatal(err)
	}
	a.until("the failed stop", func() bool { return stuck() && a.view().Groups[0].Reason != "" })
	for range 2 {
		a.halt()
		a.boot(options{})
		a.until("the failed stop after a restart", stuck)
	}
	if why := a.view().Groups[0].Reason; !strings.Contains(why, "stop of Rsc::a") {
		t.Errorf("the reason is now %q", why)
	}
	a.set("fail-stop-a", false)
	if err := a.ask("standby"); err != nil {
		t.Fatal(err)
	}
	// Just after a restart, the group goes to the peer that is first known to be fit.
	a.until("the group runs on one peer", func() bool { return nodes[1].runs("a2") != nodes[2].runs("a2") })
	a.runsOnly()
}

func TestGroupLeftInPartIsCompleted(t *testing.T) {
	t.Parallel()
	a := bootNodes(t, nil, "node1", "node2", "node3")[0]
	a.halt()
	a.set("up-a2", false)
	a.boot(options{})
	a.runsOnly("a", "a2")
	a.settled()
}

func TestCloneOfDaemonWithdraws(t *testing.T) {
	t.Parallel()
	nodes := bootNodes(t, nil, "node1", "node2")
	clone := newTestNode(t, nodes[0].hub, "node1")
	for _, name := range []string{"ha.cf", "haresources", "../lib/hb_uuid", "../lib/hb_generation"} {
		text := readFile(t, filepath.Join(nodes[0].paths.Conf, name))
		clone.write(name, strings.ReplaceAll(text, nodes[0].dir, clone.dir), 0o644)
	}
	clone.name = "clone" // its place on the hub
	clone.boot(options{})
	clone.until("the withdrawal", func() bool { return clone.critical("another machine is running as node1") })
	for _, n := range nodes {
		n.logged("a second machine uses the node name node1")
	}
	clone.d.loop.Post(cluster.Stop{})
	if e := clone.end(); e.code != 0 || clone.runs("a") || !nodes[0].runs("a") {
		t.Errorf("the clone ended with %+v; its log:\n%s", e, clone.log())
	}
}
