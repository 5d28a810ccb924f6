package cluster_test

import (
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// FuzzStep feeds three kinds of node (two nodes, legacy, three nodes) with a raw frame,
// with its fields signed as a broken peer would, and through the FIFO. Nothing may panic,
// grow without bound or answer without end.
func FuzzStep(f *testing.F) {
	for _, s := range []string{
		"t=status\nst=active\ndt=bb8\nprotocol=1\nsrc=node2\nseq=1\nhg=64\nts=1",
		"t=resource\nrsc_hold=all\nrtype=full\nisstable=1\nsrc=node2\nseq=2\nhg=64\nts=1\ninfo=partition",
		"t=ask_resources\nrsc_hold=all\ninfo=me\nsrc=node2\nseq=3\nhg=64\nts=1",
		"t=NS_rexmit\ndest=node1\nfirstseq=1\nlastseq=18446744073709551615\nsrc=node2\nts=1",
		"t=hbd_claim\nclaim=1\nhbd_groups=node1/LabRsc::a\nsrc=node2\nseq=4\nhg=64\nts=1",
		"t=ip-request\nipaddr=LabRsc::a\nsrc=node2\nseq=4\nhg=64\nts=1",
		"t=status\nst=active\nhbd_runs=r-\nhbd_health=mw\nhbd_fails=0.0:failed:3:0:2:6553f100:it is stopped|9.9:x:-1:::z:|0.0:::::\nsrc=node2\nseq=5\nhg=64\nts=1",
		"t=hbd_cleanup\nresource=LabRsc\nsrc=node2\nseq=6\nhg=64\nts=1",
		"t=status\nst=dead\ndt=ffffffffffffffff\nsrc=node2\nseq=ffffffffffffffff\nhg=ffffffffffffffff\nts=1",
	} {
		f.Add([]byte(s), uint16(1000))
	}
	f.Fuzz(func(t *testing.T, body []byte, ms uint16) {
		frame := append(append([]byte(">>>\n"), body...), "\n<<<\n"...)
		for _, nodes := range []string{"auto_failback=on", "auto_failback=legacy", "node3:heartbeatd auto_failback=on"} {
			h := newHarness(t).run(`cluster node1 node2:heartbeat %s
				groups LabRsc::a=node1 LabRsc::b=node2; monitor LabRsc::a default; monitor LabRsc::b default
				node1 holds-jobs; boot; node2 sends status; wait 1s`, nodes)
			// The node is stepped directly, because the harness refuses much of what such input may lead to.
			n, keys, now := h.machine("node1").daemon(), h.machine("node1").cfg.Keys, h.now
			step := func(ev cluster.Event) {
				if acts := n.Step(now, ev); len(acts) > 2000 {
					t.Fatalf("%d actions for one event", len(acts))
				}
			}
			for range 3 {
				step(cluster.Packet{Link: "eth0", Frame: frame})
				if m, _, err := message.Parse(frame, nil); err == nil {
					step(cluster.Packet{Link: "eth0", Frame: m.AppendText(nil, keys, true)})
				}
				step(cluster.FromScript{Frame: frame})
				now = now.Add(time.Duration(ms) * time.Millisecond)
				step(cluster.Tick{})
			}
			for i := 0; i < 50; i++ {
				next := n.Next()
				if next.IsZero() {
					break
				}
				if next.After(now) {
					now = next
				}
				step(cluster.Tick{})
			}
			n.View()
		}
	})
}
