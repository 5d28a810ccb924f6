package cluster

import (
	"fmt"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/tests/kit/seeds"
)

// Nodes that start together begin with every group at its home, whichever of them is the slowest by some
// milliseconds. With auto_failback off a group that began elsewhere would stay there.
func TestCommonBoot(t *testing.T) {
	for seed := range seeds.Size("HB", 20, 100) {
		for _, wrong := range bootTogether(seed, mutation.None) {
			t.Errorf("seed %d: %s", seed, wrong)
		}
	}
}

// TestMutationsAtCommonBoot checks that TestCommonBoot can fail.
func TestMutationsAtCommonBoot(t *testing.T) {
	needMutations(t)
	for seed := range uint64(100) {
		if len(bootTogether(seed, mutation.StartBeforeHome)) > 0 {
			return
		}
	}
	t.Error("no seed notices a node that starts a group which its preferred node is about to start")
}

// bootTogether starts the cluster of a seed without any fault and tells what is not where it belongs.
func bootTogether(seed uint64, m mutation.Rule) (wrong []string) {
	w := calmWorld(seed, m, 80*time.Millisecond)
	w.base.AutoFailback, w.base.Initdead = model.FailbackOff, 15*time.Second
	for _, n := range w.nodes {
		w.After(w.Between(0, 3*time.Second), n.powerOn)
	}
	w.RunUntil(25 * time.Second)
	for i, g := range w.base.Groups {
		for _, n := range w.nodes {
			if n.active[i] != (n.name == g.Home) {
				wrong = append(wrong, fmt.Sprintf("group %d of %s runs on %s: %v", i, g.Home, n.name, n.active[i]))
			}
		}
	}
	return append(wrong, w.errs...)
}
