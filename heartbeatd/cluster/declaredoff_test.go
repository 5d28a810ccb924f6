package cluster

import (
	"strings"
	"testing"
	"time"
)

// fencingDeadPeer returns node1, whose fence agent is running for the dead node2.
func fencingDeadPeer(t *testing.T) *talk {
	t.Helper()
	k := newTalk(t, FailbackOn)
	k.n.cfg.Fencing = true
	k.boot("local")
	k.finish()
	k.pass(4*time.Second, "")
	k.expect("FENCE node2")
	return k
}

func (k *talk) declareOff() { k.take(k.n.Step(k.now, IsOff{Node: "node2"})) }

func (k *talk) holds() string { return k.n.View().Nodes[0].Holds }

func TestOperatorConfirmsFencing(t *testing.T) {
	for name, before := range map[string]func(*talk){"while the agent runs": func(*talk) {}, "between two attempts": (*talk).fenceFails} {
		t.Run(name, func(t *testing.T) {
			k := fencingDeadPeer(t)
			before(k)
			if k.holds() != "local" {
				t.Fatalf("before the confirmation the node holds %s", k.holds())
			}
			k.declareOff()
			k.logged("counts as fenced")
			k.finish()
			k.sent = nil
			k.fenceFails() // The late result of an agent changes nothing.
			k.pass(20*time.Second, "")
			k.refuse("FENCE")
			if k.holds() != "all" {
				t.Errorf("after the confirmation the node holds %s, want all", k.holds())
			}
		})
	}
}

func TestEvidenceOutweighsTheOperator(t *testing.T) {
	connected := fencingDeadPeer(t)
	connected.n.mirrors = []MirrorView{{Connection: "Connected"}}
	for evidence, k := range map[string]*talk{"still sending heartbeats": fencingLivePeer(t), "DRBD is still connected": connected} {
		if err := k.n.CheckOff("node2"); err == nil || !strings.Contains(err.Error(), evidence) {
			t.Errorf("CheckOff returned %v, want %q", err, evidence)
		}
		k.declareOff()
		if !k.n.fencePending(k.n.byName["node2"]) || k.holds() != "local" {
			t.Errorf("%s: the confirmation was accepted", evidence)
		}
	}
}
