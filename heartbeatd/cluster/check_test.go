package cluster

import (
	"fmt"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster/internal/state/lifecycle"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

func init() { checking = true }

func TestBrokenInvariantsAreNoticed(t *testing.T) {
	for want, breakIt := range map[string]func(n *Node, p *roster.Peer){
		"but has the status active": func(_ *Node, p *roster.Peer) { setLost(p); p.Status = model.StatusActive },
		"must not fence":            func(n *Node, p *roster.Peer) { n.life.Withdrawn = "a clone"; p.RequestFence(t0).RetryAt = t0 },
		"no mirror waits": func(n *Node, p *roster.Peer) {
			n.life.Maintenance.Since, n.cfg.Fencing = t0, true
			n.do(Fence{Node: p.Name})
		},
		"agent that does not run": func(_ *Node, p *roster.Peer) { f := p.RequestFence(t0); f.Running, f.ID = true, 1 },
		"nor has a retry time":    func(_ *Node, p *roster.Peer) { p.RequestFence(t0) },
		"stopping without a job":  func(n *Node, _ *roster.Peer) { n.groups.Here[0].State = model.GroupStopping },
		"its start is deferred": func(n *Node, _ *roster.Peer) {
			n.groups.Here[0].RecallRunning(nil)
			n.groups.Here[0].Deferred = true
		},
		"a flag of another phase": func(n *Node, _ *roster.Peer) { n.life.Halting = true },
		"without a fence device":  func(n *Node, p *roster.Peer) { n.do(Fence{Node: p.Name}) },
		"not the running one":     func(n *Node, _ *roster.Peer) { n.do(Run{Job: 1}) },
		"that is stopping": func(n *Node, _ *roster.Peer) {
			n.life.Phase = lifecycle.Releasing
			n.groups.Enqueue(model.Acquire, []int{0}, false, func([]int) {}) // This bypasses the gate.
			n.startJob()
		},
	} {
		t.Run(want, func(t *testing.T) {
			n, p := gateNode(testConfig("node1", "node2"))
			n.checkInvariants()
			breakIt(n, p)
			defer func() {
				if got := fmt.Sprint(recover()); !strings.Contains(got, want) {
					t.Errorf("the panic is %q, want one with %q", got, want)
				}
			}()
			n.checkInvariants()
		})
	}
}
