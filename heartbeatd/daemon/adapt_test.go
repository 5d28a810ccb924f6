package daemon

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/node/state"
)

// reloadWith changes haresources and reloads, as a process that executes itself again does.
func (n *testNode) reloadWith(lines string) {
	n.t.Helper()
	n.reloadSaving(lines, func(*model.Saved) {})
}

// reloadSaving is reloadWith of a run that has more to tell the next one.
func (n *testNode) reloadSaving(lines string, more func(*model.Saved)) {
	n.t.Helper()
	n.rewrite("haresources", func(string) string { return lines })
	_ = os.Remove(filepath.Join(n.dir, "calls"))
	d := n.d
	n.hangup()
	e := n.end()
	if e.again == nil {
		n.t.Fatalf("ended with %+v, want another execution", e)
	}
	more(e.again)
	if err := state.SaveHeld(n.paths.held(), d.resources.Held(*e.again)); err != nil {
		n.t.Fatal(err)
	}
	n.boot(options{restart: true, held: e.again.Held.String()})
	n.until("stable again", func() bool { v, err := n.tryView(); return err == nil && v.Stable && v.CommUp })
}

// called lists the starts and stops since the last reload.
func (n *testNode) called() string {
	b, _ := os.ReadFile(filepath.Join(n.dir, "calls"))
	var out []string
	for line := range strings.Lines(string(b)) {
		if line = strings.TrimSpace(line); !strings.HasSuffix(line, "status") {
			out = append(out, line)
		}
	}
	return strings.Join(out, ", ")
}

func (n *testNode) expectCalls(want string) {
	n.t.Helper()
	n.until("calls "+want, func() bool { return n.called() == want })
}

func TestReloadAppliesChangedResources(t *testing.T) {
	t.Parallel()
	a, b, _ := bootPair(t)
	both := func(lines, ofA, ofB string) {
		t.Helper()
		for _, n := range []*testNode{a, b} { // for a while the files differ
			n.reloadWith(lines)
			a.runsAtLeast("a")
			b.runsAtLeast("b")
		}
		a.expectCalls(ofA)
		b.expectCalls(ofB)
		a.settled()
		b.settled()
	}
	both("node1 Rsc::a Rsc::a2 Rsc::a3 Rsc::a4\nnode2 Rsc::b\n", "a3 start, a4 start", "")
	both("node1 Rsc::a Rsc::a4::x\nnode2 Rsc::b\n", "a4 stop, a3 stop, a2 stop, a4 x start", "")
	both("node1 Rsc::a\nnode1 Rsc::n Rsc::n2\nnode2 Rsc::b\nnode2 Rsc::m\n", "a4 x stop, n start, n2 start", "m start")
	both("node1 Rsc::a\nnode2 Rsc::b\n", "n2 stop, n stop", "m stop")
	// One that fails takes nothing else down.
	a.touch("fail-start-bad")
	both("node1 Rsc::a Rsc::bad\nnode2 Rsc::b\n", "bad start, bad stop", "")
	a.logged("group Rsc::a keeps running without some of its new resources: start of Rsc::bad: exit code 1")
	if strings.Contains(a.log()+b.log(), "Both machines own") || strings.Contains(b.log(), "is dead") {
		t.Error("a node was taken for dead, or both held something")
	}
}

func (n *testNode) runsAtLeast(name string) {
	n.t.Helper()
	if !n.runs(name) {
		n.t.Fatalf("%s: %s was stopped by a reload that does not concern it", n.name, name)
	}
}

// What the old file gave to the other node is not started by the first that reads the new one.
func TestReloadOfAGroupThatMoves(t *testing.T) {
	t.Parallel()
	a, b, _ := bootPair(t)
	lines := "node1 Rsc::a Rsc::a2\nnode1 Rsc::b\n"
	a.reloadWith(lines)
	a.logged("group Rsc::b is not running after the restart")
	if a.runs("b") || !b.runs("b") {
		t.Error("node1 started what node2 runs by its old file")
	}
	b.reloadWith(lines)
	b.runsOnly() // it is not its own any more, and says so
	a.runsOnly("a", "a2", "b")
	a.settled()
	if v := a.view(); v.Holds != model.HoldLocal.String() {
		t.Errorf("node1 holds %s", v.Holds)
	}
}

// Half of a group was stopped before its stop failed. The next run does not take it for running, also if its first word has
// changed: as the other node has nothing of it, it starts what is missing.
func TestReloadRemembersAFailedStop(t *testing.T) {
	a, _, _ := bootPair(t)
	if err := os.Remove(filepath.Join(a.dir, "up-a2")); err != nil {
		t.Fatal(err)
	}
	a.reloadSaving("node1 Rsc::first Rsc::a Rsc::a2\nnode2 Rsc::b\n", func(s *model.Saved) {
		s.Stuck = []model.SavedStuck{{Group: "Rsc::a", Reason: "stop of Rsc::a: exit code 1"}}
	})
	a.expectCalls("a2 start, first start") // The peer is asked about the new resource meanwhile.
}
