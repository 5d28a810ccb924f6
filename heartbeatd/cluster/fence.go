package cluster

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/member"
	"example.org/classicha.git/heartbeatd/internal/arbiter"
	"example.org/classicha.git/heartbeatd/message"
)

// fencing follows the resets of dead nodes (heartbeat-wire 13.5, heartbeat-behaviour 9).
type fencing struct {
	n      *Node
	lastID uint64
}

const fenceRetry = 5 * time.Second

func (f *fencing) next() time.Time {
	var t earliest
	for _, p := range f.n.others {
		if s := p.Fence(); s.Waits() {
			t.add(s.RetryAt)
		}
		t.add(f.probeAt(p))
	}
	return t.at
}

// start resets p, or waits until it may be.
func (f *fencing) start(p *peer) {
	n := f.n
	if n.handsOff() || n.peerWait.awaits(p) || n.withdrawn != "" {
		return
	}
	s := p.RequestFence(n.now)
	if s.Running && s.Generation == p.Generation() {
		return
	}
	d := f.decide(p, s)
	if !d.Until.IsZero() {
		s.Running, s.RetryAt = false, d.Until
		return
	}
	s.Running, s.Probing = true, d.Verdict == arbiter.ProbeDevice
	if s.Probing {
		s.ID = f.probe(p)
	} else {
		f.lastID++
		s.ID, p.fencing.agentAt = f.lastID, n.now
		n.do(Fence{Node: p.name, ID: s.ID})
	}
	s.Generation, p.fencing.agent = p.Generation(), s.ID
}

// abortIfAlive ends the fence agent of a node that is heard again. Both nodes' agents may have waited for the network.
func (f *fencing) abortIfAlive(p *peer) {
	t := &p.fencing
	if t.agent != 0 && t.aborted != t.agent && p.doubt.classes == HoldNone && f.evidence(p).Aborts() {
		t.aborted = t.agent
		f.n.do(AbortFence{Node: p.name})
	}
}

func (n *Node) fenceDone(ev FenceDone) {
	n.fence.agentEnded(ev)
	p := n.byName[ev.Node]
	if p == nil {
		return
	}
	p.fencing.probe.ended(ev)
	s := p.Fence()
	if !s.AgentRuns() || (s.ID != ev.ID && !n.mutated(believeAnyFence)) {
		return
	}
	s.Running, s.Reached = false, time.Time{}
	switch {
	case ev.OK && s.Probing:
		s.Reached, s.RetryAt = n.now, n.now
		return
	case !ev.OK && p.fencing.aborted == ev.ID:
		s.RetryAt = n.now
		return
	}
	result := ev.Result
	if ev.OK {
		result = "OK"
	} else if result == "" || result == "OK" {
		result = "bad"
	}
	n.send(message.New("t", "stonith", "node", p.name, "result", result, extension+"_gen", hex(s.Generation)))
	if !ev.OK && n.fence.leftAlone(p, s) {
		return
	}
	n.tellReset(p, s.Failed, result)
	if !ev.OK {
		n.log(Error, "STONITH of %s failed.  Retrying...", p.name)
		s.Failed, s.RetryAt = true, n.now.Add(fenceRetry)
		return
	}
	n.fence.fenced(p, s)
}

// fenced starts the failover after the incarnation s.Generation of p is known to have ended.
func (f *fencing) fenced(p *peer, s *member.Fence) {
	n := f.n
	p.Apply(member.FenceEnded)
	if n.shutdown.phase != running {
		n.log(Info, "Resource takeover cancelled - shutdown in progress.")
		return
	}
	if !p.declaredDead() {
		if p.Generation() != s.Generation {
			// It is back in a new run: its own start settles who runs what.
			n.policy.wasReset(p, s.Generation)
			return
		}
		// Its last packets were sent before the reset.
		n.members.becomeDead(p)
	}
	if p.Generation() != s.Generation {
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
	n.inherit(p)
}

// wantReset: a reset that the resources would not need.
func (n *Node) wantReset(p *peer) {
	switch {
	case p == nil || !p.failed() || !n.fence.enabled():
	case p.isLeft(), n.peerWait.awaits(p), n.returns(p): // These nodes may be serving, and are spared on purpose.
	case n.fencePending(p) || !n.baton.loss(p).MayFence():
	case n.fence.resetInThisDeath(p):
		n.do(WasReset{Node: p.name})
	default:
		n.log(Info, "fencing node %s although it holds no groups: its copy of a mirrored disk must not be used", p.name)
		n.fence.start(p)
	}
}

// enabled reports whether this node has a fence device and is managing resources at the moment.
func (f *fencing) enabled() bool {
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
func (f *fencing) resetInThisDeath(p *peer) bool {
	return p.declaredDead() && p.fencedHere() && f.n.now.Sub(p.fencing.fencedAt) < resetCounts
}

// fenceTimers tries again. A node that is alive again in the meantime is left alone.
func (n *Node) fenceTimers() {
	for _, p := range n.peers {
		n.fence.abortIfAlive(p)
		if p != n.self && n.due(n.fence.probeAt(p)) {
			n.fence.probe(p)
		}
		s := p.Fence()
		if !s.Waits() || !n.due(s.RetryAt) {
			continue
		}
		if p.status != StatusDead && p.doubt.classes == HoldNone {
			n.log(Info, "node %s is alive again, so it is not fenced", p.name)
			p.Apply(member.FenceEnded)
			continue
		}
		if n.shutdown.phase != running {
			p.Apply(member.FenceEnded)
			continue
		}
		if p.status != StatusDead && !p.doubt.until.IsZero() {
			s.RetryAt = n.now.Add(time.Second) // its new run may still say that all is well
			continue
		}
		n.fence.start(p)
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
