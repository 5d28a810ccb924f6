package cluster_test

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// The other tests of clones are in testdata/cases/clones.txt.

const pairWithHosts = `cluster node1 node2 fencing %s
	node1 set host=a; node2 set host=b
	fence-device fails
	boot 10s
	runs a=node1 b=node2
	forget`

// Everything that was sent while a clone existed is replayed, before and after a reboot of the real node.
func TestRecordingOfCloneStopsNoNode(t *testing.T) {
	h := newHarness(t).run(pairWithHosts, "").run("add-clone node1; clone set host=c generation=50; clone boots; wait 10s; clone crashes")
	node1, node2, clone := h.machine("node1"), h.machine("node2"), h.machine("clone")
	replay := func(recording [][]byte) {
		for _, frame := range recording {
			h.broadcast(clone, frame, nil)
			h.wait(20 * time.Millisecond)
		}
		h.run("wait 10s; never fence; never job release; runs a=node1 b=node2; shows self status=active")
	}
	replay(slices.Concat(clone.sent, node1.sent, node2.sent))
	h.run("node1 crashes; node1 set host=rebooted; node1 boots")
	replay(slices.Concat(node1.sent, node2.sent))
}

// A node is restored from a backup with an old generation. It is no clone, and rejoins with a higher generation.
// What it sent before the restore is replayed afterwards.
func TestRestoredNodeRejoins(t *testing.T) {
	for _, restored := range []string{"host=rebooted generation=3", "host=rebooted generation=7", "host=b generation=3"} {
		for _, network := range []string{"", "unicast"} {
			h := newHarness(t).run(pairWithHosts, network)
			node1, node2 := h.machine("node1"), h.machine("node2")
			recording := node2.sent
			h.run("node2 crashes; node2 set %s; node2 boots", restored)
			h.run("repeat 300: wait 100ms; shows no node1 trouble duplicate_node")
			for _, frame := range recording {
				h.transmit(node2, node1, "eth0", frame)
			}
			h.run(`wait 10s
				shows node2 self generation>7
				expect node1 remember node=node2 generation=%d
				never node1 remember
				shows node1 peer node2 status=active
				shows no node1 trouble generation_behind`, node2.cfg.Generation)
		}
	}
}

// FuzzCloneMessages sends signed challenges, answers and comparisons with arbitrary fields to a member.
func FuzzCloneMessages(f *testing.F) {
	f.Add("node1", "c", "8", "hbd7.1.node1.1", "c.8", "member")
	f.Add("node2", "", "ffffffffffffffff", "", "a.7", "withdrawn")
	f.Fuzz(func(t *testing.T, src, host, gen, ask, clone, role string) {
		h := newHarness(t).run("cluster node1 node2:heartbeat host=a find_strays; allow two-owners; settled")
		for _, typ := range []string{"status", "NS_hbd_here", "hbd_compare", "hbd_compared", "NS_hbd_who", "NS_hbd_here"} {
			h.inject(h.machine("node2").compose(typ, "src", src, "dest", "node1", "hg", gen, "hbd_host", host, "hbd_ask", ask, "hbd_clone", clone,
				"hbd_role", role, "hbd_age", gen, "hbd_strays", clone, "hbd_fencing", clone))
			h.machine("node1").daemon().View()
		}
		if !strings.Contains(clone, "a.7") {
			h.run("never job release; runs a=node1") // A node that withdraws stops its groups.
		}
	})
}
