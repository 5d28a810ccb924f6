package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab"
	"example.org/classicha.git/tests/lab/pair"
)

// TestManyDaemonsOnAFewProcessors: sixteen daemons with real-time priority share this machine. They
// find each other, start each group once, and call no living node dead.
func TestManyDaemonsOnAFewProcessors(t *testing.T) {
	t.Parallel()
	oursOnly(t, "made for two nodes")
	img, err := pair.Image("ours")
	if err != nil {
		t.Fatal(err)
	}
	const count = 16
	var nodes, groups strings.Builder
	var specs []lab.NodeSpec
	for i := 1; i <= count; i++ {
		name := fmt.Sprint("node", i)
		fmt.Fprintf(&nodes, "node %s\n", name)
		fmt.Fprintf(&groups, "%s LabRsc::g%d\n", name, i)
		specs = append(specs, lab.NodeSpec{Name: name, Host: i, Image: img})
	}
	// The nodes start one after the other, so initdead must cover all the starts.
	l, err := lab.New(lab.Options{Nodes: specs, Logf: t.Logf, Lines: [][2]string{}, Files: map[string]string{
		"ha.cf":       "logfacility local0\nkeepalive 1\ndeadtime 10\ninitdead 120\nbcast eth0\nauto_failback off\n" + nodes.String(),
		"haresources": groups.String(),
		"authkeys":    "auth 1\n1 sha1 many\n",
	}})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	began := time.Now()
	for _, n := range l.Nodes {
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
	}
	places := func(g int) (n int) {
		for _, node := range l.Nodes {
			if node.Runs(fmt.Sprint("g", g)) {
				n++
			}
		}
		return n
	}
	err = testkit.Wait(90*time.Second, "each group runs on one node", func() bool {
		for g := 1; g <= count; g++ {
			if places(g) != 1 {
				return false
			}
		}
		return true
	})
	if err != nil {
		t.Error(err)
	}
	var used time.Duration
	for _, n := range l.Nodes {
		used += processorTime(n)
	}
	t.Logf("settled after %v; each daemon took %v of processor time", time.Since(began).Round(100*time.Millisecond), (used / count).Round(time.Millisecond))
	for _, n := range l.Nodes {
		for _, line := range n.Log() {
			if strings.HasSuffix(line.Text, ": is dead") {
				t.Errorf("%s: %s", n.Name(), line.Text)
				break
			}
		}
	}
}

// processorTime is what the processes of the daemon have used on a node.
func processorTime(n *lab.Node) (used time.Duration) {
	for _, p := range n.Processes() {
		if p.Exe != "heartbeatd" {
			continue
		}
		stats, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", p.Pid))
		for _, file := range stats {
			var ns int64
			if b, err := os.ReadFile(file); err == nil { // else the thread has ended
				_, _ = fmt.Sscan(string(b), &ns)
				used += time.Duration(ns)
			}
		}
	}
	return used
}
