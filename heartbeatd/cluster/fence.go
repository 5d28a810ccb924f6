package cluster

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/wire/message"
)

func (o outlet) Fence(node string, id uint64)      { o.n.do(Fence{Node: node, ID: id}) }
func (o outlet) ProbeFence(node string, id uint64) { o.n.do(ProbeFence{Node: node, ID: id}) }
func (o outlet) PowerOn(node string, id uint64)    { o.n.do(PowerOn{Node: node, ID: id}) }
func (o outlet) AbortFence(node string)            { o.n.do(AbortFence{Node: node}) }

// FenceTimedOut is the Result of a FenceDone whose command may still take effect.
const FenceTimedOut = "timeout"

// word returns the result for the stonith message.
func (ev FenceDone) word() string {
	switch {
	case ev.OK:
		return "OK"
	case ev.Result == "", ev.Result == "OK", ev.Result == FenceTimedOut:
		return "bad"
	}
	return ev.Result
}

// returnedAfterPartition: heartbeat-wire 14. A real 3.0.6 node gives everything up and
// restarts itself; two of ours settle it group by group and the services go on.
func (n *Node) returnedAfterPartition(p *roster.Peer, m *message.Message) {
	n.log.Critf("Cluster node %s returning after partition.", p.Name)
	n.log.Infof("For information on cluster partitions, See URL: http://linux-ha.org/wiki/Split_Brain")
	n.log.Warnf("Deadtime value may be too small.")
	n.log.Infof("See FAQ for information on tuning deadtime.")
	n.log.Infof("URL: http://linux-ha.org/wiki/FAQ#Heavy_Load")
	n.alerts.Returned(n.alertSnapshot(), p.Index, model.SeqOf(m))
	if !n.life.Stopping() {
		n.policy.PeerReturned(p)
	}
}

// PowerOn switches on a node that ProbeFence has found off. FenceDone ends it.
type PowerOn Fence

func (PowerOn) action() {}

// requestStop begins a graceful stop, or postpones it until the fencing of a live peer has ended.
func (n *Node) requestStop() {
	p := n.failover.SuccessorBeingFenced()
	if p == nil || n.life.Stopping() {
		n.shutdown.postponed = false
		n.beginShutdown()
		return
	}
	if !n.shutdown.postponed {
		n.log.Warnf("shutdown delayed: %s is being fenced and must not take over; the groups keep running until the fencing has ended", p.Name)
	}
	n.life.CancelReload()
	n.shutdown.postponed, n.shutdown.at = true, time.Time{}
}

// resumeStop begins a postponed stop as soon as that is possible.
func (n *Node) resumeStop() {
	if n.shutdown.postponed && n.life.Withdrawn == "" {
		n.requestStop()
	}
}

// viewFencing marks the nodes that are being fenced. The fencing node itself has the warning fence_pending.
func (n *Node) viewFencing(v *View) {
	for i, p := range n.roster.Nodes {
		by := n.failover.FencerOf(p)
		if by == nil {
			continue
		}
		v.Nodes[i].FencedBy = by.Name
		if p.Alive() && !p.FencePending() {
			v.addTrouble(problem.Trouble{Node: p.Name, Kind: "node_being_fenced", Subject: p.Name,
				Text: p.Name + " is being fenced by " + by.Name + ": no group is switched over to it until the fencing has ended"})
		}
	}
}

// addTrouble shows a problem on this node only.
func (v *View) addTrouble(t problem.Trouble) {
	v.Troubles, v.Warnings = append(v.Troubles, t), append(v.Warnings, t.Text)
}

// FenceTime reports how long this node's fence devices need to cut the power of a node.
type FenceTime struct {
	Node string
	Took time.Duration
}

func (FenceTime) event() {}

// ResetLied tells that a node lives although its last Fence ended with OK.
type ResetLied struct{ Node string }

func (ResetLied) action() {}

// CheckOff returns the evidence against an operator's claim that a node is powered off, or nil if there is none.
func (n *Node) CheckOff(node string) error { return n.failover.CheckOff(node) }

// declareOff applies the operator's confirmation that a node is powered off. It replaces the witness's vote,
// and completes a fencing that the fence device cannot.
func (n *Node) declareOff(node string) {
	if err := n.failover.CheckOff(node); err != nil {
		n.log.Warnf("%v", err)
		return
	}
	p := n.roster.ByName[node]
	if loss := WorstLoss(n.View().Groups); loss.Text != "" {
		n.log.Warnf("the operator has accepted a loss of data: %s", loss.Text)
	}
	n.failover.ConfirmOff(p)
}

func (n *Node) viewPeerWait(v *View) {
	for _, p := range n.roster.Others {
		if p.Status != model.StatusDead || !n.failover.Awaits(p) {
			continue
		}
		idle := len(n.groups.InState(model.GroupStopped)) > 0
		v.addTrouble(problem.Trouble{Node: p.Name, Kind: "waiting_for_peer", Subject: p.Name, Text: n.failover.WaitText(p, "on "+n.cfg.Node), Critical: idle && len(n.roster.Nodes) == 2}.Advise(problem.AfterSemicolon, v.advice(p)))
	}
}
