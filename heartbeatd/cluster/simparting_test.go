package cluster

import (
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/internal/sim"
	"example.org/classicha.git/tests/kit/seeds"
)

// TestPartings cuts clusters of three nodes and more in two while groups move. The long simulation has few of these
// moments: here each seed is one. HB_SEED and HB_SEEDS choose them.
func TestPartings(t *testing.T) {
	first, count, show := seeds.Chosen("HB", seeds.Quick)
	if show {
		count = 1
	}
	var mu sync.Mutex
	excepted := sim.Tally{}
	for _, f := range seeds.Run(first, count, 10, func(seed uint64) error {
		w := calmWorld(seed, mutation.None, time.Millisecond)
		if len(w.nodes) < 3 {
			return nil
		}
		w.tracing = show
		w.withBoards(duelDelay * time.Duration(seed%2))
		w.parting()
		mu.Lock()
		excepted.Add(w.excepted)
		mu.Unlock()
		if show {
			t.Log("\n" + strings.Join(w.trace, "\n"))
		}
		if len(w.errs) > 0 {
			return errors.New(w.errs[0])
		}
		return nil
	}) {
		t.Errorf("seed %d: %v", f.Seed, f.Err)
	}
	reportExceptions(t, excepted)
}

// calmWorld is the cluster of a seed without faults; a packet takes as long as that, at most.
func calmWorld(seed uint64, m mutation.Rule, packet time.Duration) *simWorld {
	w := newSimWorld(seed, m, false)
	w.draw()
	w.heldBack, w.slow, w.hangs = true, 0, false
	for _, medium := range w.media {
		for a := range w.nodes {
			for b := range w.nodes {
				w.net.Path(medium, a, b).Max = packet
			}
		}
	}
	return w
}

// withBoards starts the nodes, which can reset each other.
func (w *simWorld) withBoards(delay time.Duration) {
	w.base.Fencing, w.base.FenceDelay, w.liars = true, delay, false
	w.base.Initdead = max(w.base.Initdead, 5*time.Second)
	for _, n := range w.nodes {
		w.After(w.Between(0, time.Second), n.powerOn)
	}
	w.RunUntil(10*time.Second + 2*w.base.Initdead + w.base.WaitForPeer)
}

// TestCompany: node5 was reset after a cut. Node1, which fell silent with it and is not reset yet, may have got the group
// from it behind the cut; one that was lost long before did not.
func TestCompany(t *testing.T) {
	for before, want := range map[time.Duration]bool{0: true, time.Second: true, time.Minute: false} {
		if got := waitsForCompany(before, mutation.None); got != want {
			t.Errorf("lost %v before the owner: the group waits: %v", before, got)
		}
	}
}

// TestMutationsOfCompany checks that TestCompany can fail.
func TestMutationsOfCompany(t *testing.T) {
	needMutations(t)
	if waitsForCompany(0, mutation.ForgetCompany) {
		t.Error("the group waits although the rule is disabled")
	}
}

// waitsForCompany reports whether the group of the fenced node5 waits for node1, which was lost that long before node5.
func waitsForCompany(before time.Duration, broken mutation.Rule) bool {
	cfg := testConfig("node2", "node1", "node3", "node4", "node5")
	cfg.Fencing = true
	n := New(cfg, 1, model.Saved{})
	n.cfg.Broken, n.clock.Now = broken, t0
	for _, p := range n.roster.Nodes {
		setHeard(p, model.StatusActive)
		p.Heartbeatd, p.LastStatus, p.Claims.Known = true, t0, true
		p.Prove()
	}
	owner, mate := n.roster.ByName["node5"], n.roster.ByName["node1"]
	n.policy.Resource(owner, message.New("hbd_groups", cfg.Groups[0].Home+"/"+cfg.Groups[0].Key))
	mate.LastStatus = t0.Add(-before)
	for _, p := range []*roster.Peer{owner, mate} {
		setLost(p)
	}
	owner.Apply(member.AssumedDown)
	n.policy.TakeOver(owner)
	return n.policy.MayRun(mate, 0)
}
