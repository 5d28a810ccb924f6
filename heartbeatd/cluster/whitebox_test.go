package cluster

import (
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// These are the only hand-written tests that use the inside of the core. All others use the harness.

// CheckStartThatWaited queues a start on the standby of a pair with a witness, and checks when the start runs.
// With mutated, it disables each of the two rules that hold the start back.
func CheckStartThatWaited(t *testing.T, standby func() *Node, mutated bool) {
	t.Helper()
	wants := map[mutation.Rule]string{mutation.None: "never"}
	if mutated {
		needMutations(t)
		wants = map[mutation.Rule]string{mutation.StartUnheard: "unconfirmed", mutation.StartWhatWaited: "confirmed"}
	}
	for broken, want := range wants {
		n := standby()
		n.cfg.Broken = broken
		n.groups.Enqueue(model.Acquire, []int{0}, false, func([]int) {})
		got := "never"
		for _, step := range []struct {
			name string
			age  time.Duration
		}{{"unconfirmed", n.votes.StopTime()}, {"confirmed", 0}} {
			n.votes.Of(n.roster.Partner()).Confirmed = n.clock.Now.Add(-step.age)
			if n.startJob(); len(n.groups.Jobs.Running) > 0 && got == "never" {
				got = step.name
			}
		}
		if got != want {
			t.Errorf("mutation %d: the start ran %s, want %s", broken, got, want)
		}
	}
}

// BelieveAnyFence lets the node take the result of any fence agent for that of its pending operation.
func BelieveAnyFence(t *testing.T, n *Node) {
	t.Helper()
	needMutations(t)
	n.cfg.Broken = mutation.BelieveAnyFence
}
