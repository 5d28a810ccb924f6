package cluster

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/fencing"
	"example.org/classicha.git/heartbeatd/cluster/internal/member"
	"example.org/classicha.git/heartbeatd/internal/arbiter"
	"example.org/classicha.git/heartbeatd/message"
)

// fenceControl connects the node with package fencing (heartbeat-wire 13.5, heartbeat-behaviour 9).
type fenceControl struct {
	n           *Node
	loggedDelay time.Duration
}

// fenceTarget is what this node knows about the fencing of one node, and by it.
type fenceTarget struct {
	fencing.Target
	fencedAt  time.Time // when this node fenced it in its current death; zero: it did not
	heardAt   time.Time // If it is after fencedAt, the first status since then arrived at this time.
	fencedGen uint64    // the incarnation that was fenced; 0: it was never heard
	targets   []string  // the nodes that it is fencing, according to its last status

	cutOff      bool // This node lost its clients together with that node.
	declaredOff bool // The operator has confirmed its current death.
}

func (o outlet) Fence(node string, id uint64)      { o.n.do(Fence{Node: node, ID: id}) }
func (o outlet) ProbeFence(node string, id uint64) { o.n.do(ProbeFence{Node: node, ID: id}) }
func (o outlet) PowerOn(node string, id uint64)    { o.n.do(PowerOn{Node: node, ID: id}) }
func (o outlet) AbortFence(node string)            { o.n.do(AbortFence{Node: node}) }

func (n *Node) initFencing() {
	for _, p := range n.others {
		p.fencing.Target = fencing.NewTarget(p.name, outlet{n})
	}
}

func (f *fenceControl) next() time.Time {
	var t earliest
	for _, p := range f.n.others {
		if op := p.Fence(); op.Waits() {
			t.add(op.RetryAt)
		}
		t.add(p.fencing.Next())
	}
	return t.at
}

// start requests a fence operation against p, or takes the next step of the pending one.
func (f *fenceControl) start(p *peer) {
	n := f.n
	op := p.RequestFence(n.now)
	if op.Running && op.Generation == p.Generation() {
		return
	}
	d := f.decide(p)
	p.fencing.Advance(n.now, op, d, p.Generation())
	if d.Verdict == arbiter.CancelFence {
		p.Apply(member.FenceEnded)
	}
}

func (n *Node) fenceDone(ev FenceDone) {
	p := n.otherNode(ev.Node)
	if p == nil {
		return
	}
	p.fencing.CallEnded(n.now, ev.ID, fencing.Result{OK: ev.OK, Off: ev.Off, TimedOut: ev.Result == FenceTimedOut})
	n.fence.resumeStop() // This comes first, so that no failover begins on a node that is about to stop.
	op := p.Fence()
	if !op.AgentRuns() || (op.ID != ev.ID && !n.mutated(believeAnyFence)) {
		return
	}
	outcome := op.AgentEnded(n.now, ev.OK)
	if outcome != fencing.Undecided {
		n.send(message.New("t", "stonith", "node", p.name, "result", ev.word(), extension+"_gen", hex(op.Generation)))
	}
	switch outcome {
	case fencing.Undecided, fencing.DefenceFailed:
	case fencing.GivenUp:
		n.log(Warn, "STONITH of %s failed: fencing is not retried, because the node holds no groups", p.name)
		p.Apply(member.FenceEnded)
	case fencing.FailedFirst, fencing.FailedAgain:
		n.tellReset(p, outcome == fencing.FailedAgain, ev.word())
		n.log(Error, "STONITH of %s failed.  Retrying...", p.name)
	case fencing.Confirmed:
		n.tellReset(p, op.Failed, ev.word())
		n.fence.fenced(p, op.Generation)
	}
}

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

// fenced starts the failover after the given incarnation of p is known to have ended.
func (f *fenceControl) fenced(p *peer, generation uint64) {
	n := f.n
	p.Apply(member.FenceEnded)
	if n.shutdown.phase != running {
		n.log(Info, "Resource takeover cancelled - shutdown in progress.")
		return
	}
	if !p.declaredDead() {
		if p.Generation() != generation {
			// It is back in a new run: its own start settles who runs what.
			n.policy.wasReset(p, generation)
			return
		}
		// Its last packets were sent before the reset.
		n.members.becomeDead(p)
	}
	if p.Generation() != generation {
		f.start(p) // another node told us of a later run
		return
	}
	again := p.fencedHere() && p.runsNothing()
	p.fencing.fencedGen, p.fencing.fencedAt = p.Generation(), n.now
	for _, m := range n.tracked() {
		m.Fenced(n.now)
	}
	n.do(WasReset{Node: p.name})
	if again {
		return // a start that failed wanted it: trying that anew would reset the node for ever, while it boots
	}
	if n.handsOff() && (!n.votes() || !n.quorum.needsVoteAgainst(p)) {
		return // The end of maintenance mode decides about the failover.
	}
	n.inherit(p)
}

// wantReset fences a dead node for the sake of a mirror, whether or not it holds groups.
func (n *Node) wantReset(p *peer) {
	if p == nil || !p.failed() || p.isLeft() || n.fencePending(p) || !n.fence.evidence(p).ProtectsMirror() {
		return
	}
	if n.fence.resetInThisDeath(p) {
		n.do(WasReset{Node: p.name})
		return
	}
	n.log(Info, "fencing node %s although it holds no groups: its copy of a mirrored disk must not be used", p.name)
	n.fence.start(p)
}

// enabled reports whether this node has a fence device and is managing resources at the moment.
func (f *fenceControl) enabled() bool {
	n := f.n
	active := n.commUp && n.shutdown.phase == running && !n.handsOff()
	return active && n.cfg.Fencing && !n.cfg.NoResources
}

// resetCounts is how long a reset tells that a node does nothing. It may boot behind the same
// broken links, where we do not hear it, and have its drbd connected and lost again; hardly a machine
// does that sooner. A promotion that is tried again and again should not reset it each time.
const resetCounts = 10 * time.Second

// fencedHere reports whether this node has fenced the current incarnation of p since it last declared it dead.
func (p *peer) fencedHere() bool {
	return !p.fencing.fencedAt.IsZero() && p.fencing.fencedGen == p.Generation()
}

// resetInThisDeath: p is dead, was reset since, and cannot have booted since.
func (f *fenceControl) resetInThisDeath(p *peer) bool {
	return p.declaredDead() && p.fencedHere() && f.n.now.Sub(p.fencing.fencedAt) < resetCounts
}

func (n *Node) fenceTimers() {
	for _, p := range n.others {
		if p.fencing.Abortable() && n.fence.evidence(p).Aborts() {
			p.fencing.Abort(p.Fence())
		}
		if n.handsOff() && !p.fencedHere() { // The start of maintenance mode may have cancelled what dopd has requested.
			n.wantReset(p)
		}
		if op := p.Fence(); op.Waits() && n.due(op.RetryAt) {
			n.fence.start(p)
		}
		n.fence.watchPower(p)
	}
}

// fencePending: a reset of p runs or waits.
func (n *Node) fencePending(p *peer) bool { return p.Fence() != nil }

// returnedAfterPartition: heartbeat-wire 14. A real 3.0.6 node gives everything up and
// restarts itself; two of ours settle it group by group and the services go on.
func (n *Node) returnedAfterPartition(p *peer, m *message.Message) {
	n.log(Crit, "Cluster node %s returning after partition.", p.name)
	n.log(Info, "For information on cluster partitions, See URL: http://linux-ha.org/wiki/Split_Brain")
	n.log(Warn, "Deadtime value may be too small.")
	n.log(Info, "See FAQ for information on tuning deadtime.")
	n.log(Info, "URL: http://linux-ha.org/wiki/FAQ#Heavy_Load")
	n.alerts.Returned(n.alertSnapshot(), p.index, seqOf(m))
	if n.shutdown.phase == running {
		n.policy.returned(p)
	}
}

// cancelAllFences abandons every pending fence operation.
func (n *Node) cancelAllFences() {
	for _, p := range n.others {
		p.Apply(member.FenceEnded)
	}
}
