package cluster

import (
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/quorum"
)

func TestPromiseOutlivesARestart(t *testing.T) {
	for said, want := range map[string]time.Duration{
		"stop 100000 0 both 0 1": 110 * time.Second,
		"freeze 8000 0 both 0 1": 0,
		"stop 8000 2 both 0 1":   0, // in maintenance
	} {
		c := testConfig("node1", "node2", "node3")
		c.Quorum = Quorum{Policy: quorum.Stop, Time: 5 * time.Second}
		n := New(c, 1, Saved{})
		n.others[0].Prove()
		n.readVote(n.others[0], said)
		for _, a := range n.Step(t0, Tick{}) {
			if r, ok := a.(RememberPromises); ok {
				c.Promises = r.Of
			}
		}
		n = New(c, 1, Saved{})
		n.Step(t0, Tick{})
		if at := n.stoppedBy(n.others[0]); want == 0 && !at.IsZero() || want != 0 && at.Sub(t0) != want {
			t.Errorf("%q: counts as stopped %s after the restart, want %s (0: never)", said, at.Sub(t0), want)
		}
	}
}
