package cluster

import (
	"os"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/message"
)

// TestEarlierRelease plays what a node of an earlier release said to a node of today: each group runs
// where it should, and neither its silence about its files nor anything else is taken for a fault.
func TestEarlierRelease(t *testing.T) {
	text, err := os.ReadFile("testdata/earlier-release.txt")
	if err != nil {
		t.Fatal(err)
	}
	c := testConfig("node1", "node2")
	c.Node, c.UUID[0] = "node2", 2
	n := New(c, 2, Saved{})
	now := t0
	type late struct {
		at time.Time
		ev Event
	}
	var queue []late
	var warnings []string
	var runs [2]bool
	step := func(ev Event) {
		for _, a := range n.Step(now, ev) {
			switch a := a.(type) {
			case Run:
				for _, g := range a.Groups {
					runs[g] = a.Kind == Acquire
				}
				queue = append(queue, late{now.Add(100 * time.Millisecond), JobDone{Job: a.Job}})
			case Log:
				if a.Level >= Warn {
					warnings = append(warnings, a.Text)
				}
			}
		}
	}
	until := func(end time.Duration) {
		for ; now.Sub(t0) < end; now = now.Add(10 * time.Millisecond) {
			due := queue
			queue = nil
			for _, l := range due {
				if l.at.After(now) {
					queue = append(queue, l)
				} else {
					step(l.ev)
				}
			}
			step(Tick{})
		}
	}
	for line := range strings.Lines(string(text)) {
		at, fields, ok := strings.Cut(strings.TrimSpace(line), "|")
		if !ok {
			continue
		}
		sent, err := time.ParseDuration(at)
		if err != nil {
			t.Fatal(err)
		}
		m, _, err := message.Parse([]byte(">>>\n"+strings.ReplaceAll(fields, "|", "\n")+"\n<<<\n"), nil)
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		if m.Get("t") == "respond-cstatus" {
			m.Set("to_id", n.transport.Nonce()) // it answers what it was asked
		}
		queue = append(queue, late{t0.Add(sent + 10*time.Millisecond), Packet{Link: "eth0", Frame: m.AppendText(nil, c.Keys, true)}})
	}
	for _, x := range []struct {
		until  time.Duration
		what   string
		runs   [2]bool
		warned string
	}{
		{24 * time.Second, "both are there", [2]bool{false, true}, ""},
		{34 * time.Second, "node1 gave all up", [2]bool{true, true}, ""},
		{44 * time.Second, "node1 took its own back", [2]bool{false, true}, ""},
		{48 * time.Second, "node1 was stopped", [2]bool{true, true}, ""},
		{69 * time.Second, "node1 has started again", [2]bool{false, true}, "node node1: is dead"},
		{80 * time.Second, "node1 is dead", [2]bool{true, true}, "node node1: is dead|No STONITH device configured.|Shared disks are not protected."},
	} {
		until(x.until)
		if runs != x.runs {
			t.Errorf("%s: node2 runs %v, want %v", x.what, runs, x.runs)
		}
		if w := strings.Join(warnings, "|"); w != x.warned {
			t.Errorf("%s: node2 warned %q, want %q", x.what, w, x.warned)
		}
		v := n.View()
		if other := v.Nodes[0].Status == "active"; len(v.Troubles) > 0 || other && len(v.Warnings) > 0 {
			t.Errorf("%s: troubles %v, warnings %q", x.what, v.Troubles, v.Warnings)
		}
		for _, g := range v.Groups {
			if g.State != "running" {
				t.Errorf("%s: group %s is shown as %s", x.what, g.Key, g.State)
			}
		}
		warnings = nil
	}
}
