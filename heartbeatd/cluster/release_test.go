package cluster_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// TestEarlierRelease plays what a node of an earlier release sent to a node of today. Each group runs where it should,
// and neither the peer's silence about its files nor anything else is taken for a fault.
func TestEarlierRelease(t *testing.T) {
	text, err := os.ReadFile("testdata/earlier-release.txt")
	if err != nil {
		t.Fatal(err)
	}
	h := newHarness(t).run("cluster node1:heartbeatd node2 auto_failback=on; groups LabRsc::a=node1 LabRsc::b=node2; boot")
	node1, node2 := h.machine("node1"), h.machine("node2")
	for line := range strings.Lines(string(text)) {
		at, fields, ok := strings.Cut(strings.TrimSpace(line), "|")
		if !ok {
			continue
		}
		sent, err := time.ParseDuration(at)
		h.must(err)
		m, _, err := message.Parse([]byte(">>>\n"+strings.ReplaceAll(fields, "|", "\n")+"\n<<<\n"), nil)
		h.must(err)
		h.after(sent+10*time.Millisecond, func() {
			if m.Get("t") == "respond-cstatus" {
				m.Set("to_id", node1.peer.challenge.Get("from_id"))
			}
			node2.step(cluster.Packet{Link: "eth0", Frame: m.AppendText(nil, node2.cfg.Keys, true)})
		})
	}
	for _, x := range []struct {
		until    time.Duration
		what     string
		owner    string // of node1's group, if that is the real node
		warnings []string
	}{
		{24 * time.Second, "both are there", "nowhere", nil},
		{34 * time.Second, "node1 gave all up", "node2", nil},
		{44 * time.Second, "node1 took its own back", "nowhere", nil},
		{48 * time.Second, "node1 was stopped", "node2", nil},
		{69 * time.Second, "node1 has started again", "nowhere", []string{"node node1: is dead"}},
		{80 * time.Second, "node1 is dead", "node2", []string{"node node1: is dead", "No STONITH device configured.", "Shared disks are not protected."}},
	} {
		h.position = x.what
		h.wait(epoch.Add(x.until).Sub(h.now))
		h.run("runs LabRsc::a=%s LabRsc::b=node2; shows 2 group state=running; shows no trouble", x.owner)
		h.run("never log ERROR; never log CRIT; count %d log WARN", len(x.warnings))
		for _, warning := range x.warnings {
			h.run("expect log WARN %q", warning)
		}
		if node2.daemon().View().Nodes[0].Status == "active" {
			h.run("shows no warning")
		}
		h.run("forget")
	}
}
