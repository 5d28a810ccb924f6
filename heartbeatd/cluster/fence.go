package cluster

import (
	"time"

	"example.org/classicha.git/heartbeatd/message"
)

// fencing follows the resets of dead nodes (heartbeat-wire 13.5, heartbeat-behaviour 9).
type fencing struct {
	wait   map[*peer]*fenceState
	lastID uint64
}

type fenceState struct {
	running bool
	id      uint64 // of the running one: a slow agent may answer for an earlier death
	gen     uint64 // the run that it is for
	retry   time.Time
	told    bool      // that it failed
	wanted  time.Time // since when
	spared  bool      // it is not reset for now, and that was said
	defence int       // tries that are left, if only this node itself is to be protected by it
}

const fenceRetry = 5 * time.Second

func (f *fencing) next() time.Time {
	var t earliest
	for _, s := range f.wait {
		if !s.running {
			t.add(s.retry)
		}
	}
	return t.at
}

// startFence resets p, or waits until it may be.
func (n *Node) startFence(p *peer) {
	if n.handsOff() || n.awaited(p) || n.withdrawn != "" {
		return
	}
	if n.fence.wait == nil {
		n.fence.wait = map[*peer]*fenceState{}
	}
	s := n.fence.wait[p]
	if s == nil {
		s = &fenceState{wanted: n.now}
		n.fence.wait[p] = s
	}
	if s.running && s.gen == p.Generation() {
		return
	}
	if again := n.mayReset(p, s); !again.IsZero() {
		s.running, s.retry = false, again
		return
	}
	s.running, p.shotAt = true, n.now
	n.fence.lastID++
	s.id, s.gen, p.fencing.agent = n.fence.lastID, p.Generation(), n.fence.lastID
	n.do(Fence{Node: p.name, ID: s.id})
}

func (n *Node) fenceDone(ev FenceDone) {
	n.agentEnded(ev)
	p := n.byName[ev.Node]
	s := n.fence.wait[p]
	if p == nil || s == nil || !s.running || s.id != ev.ID && !n.mutated(believeAnyFence) {
		return
	}
	s.running = false
	result := ev.Result
	if ev.OK {
		result = "OK"
	} else if result == "" || result == "OK" {
		result = "bad"
	}
	n.send(message.New("t", "stonith", "node", p.name, "result", result, extension+"_gen", hex(s.gen)))
	if !ev.OK && n.leftAlone(p, s) {
		return
	}
	n.tellReset(p, s, result)
	if !ev.OK {
		n.log(Error, "STONITH of %s failed.  Retrying...", p.name)
		s.retry = n.now.Add(fenceRetry)
		return
	}
	n.fenced(p, s)
}

// fenced starts the failover after the incarnation s.gen of p is known to have ended.
func (n *Node) fenced(p *peer, s *fenceState) {
	delete(n.fence.wait, p)
	if n.shutdown.phase != running {
		n.log(Info, "Resource takeover cancelled - shutdown in progress.")
		return
	}
	if p.status != StatusDead {
		if p.Generation() != s.gen {
			// It is back in a new run: its own start settles who runs what.
			n.policy.wasReset(p, s.gen)
			return
		}
		// Its last packets were sent before the reset.
		n.becomeDead(p)
	}
	if p.Generation() != s.gen {
		n.startFence(p) // another node told us of a later run
		return
	}
	again := p.wasReset && p.resetGen == p.Generation() && p.res.recovered
	p.wasReset, p.resetGen, p.resetAt = true, p.Generation(), n.now
	n.do(WasReset{Node: p.name})
	if again {
		return // a start that failed wanted it: trying that anew would reset the node for ever, while it boots
	}
	n.inherit(p)
}

// wantReset: a reset that the resources would not need.
func (n *Node) wantReset(p *peer) {
	switch {
	case p == nil || p == n.self || p.ping || !n.cfg.Fencing || n.cfg.NoResources || !n.commUp || n.shutdown.phase != running || n.handsOff() || p.isLeft() || n.awaited(p):
	case !p.declaredDead() || p.res.left || n.fencePending(p) || !n.mayShoot(p) || n.returns(p):
	case n.resetInThisDeath(p):
		n.do(WasReset{Node: p.name})
	default:
		n.log(Info, "fencing node %s although it holds no groups: its copy of a mirrored disk must not be used", p.name)
		n.startFence(p)
	}
}

// resetCounts is how long a reset tells that a node does nothing. It may boot behind the same
// broken links, where we do not hear it, and have its drbd connected and lost again; hardly a machine
// does that sooner. A promotion that is tried again and again should not reset it each time.
const resetCounts = 10 * time.Second

// resetInThisDeath: p is dead, was reset since, and cannot have booted since.
func (n *Node) resetInThisDeath(p *peer) bool {
	return p.declaredDead() && p.wasReset && p.resetGen == p.Generation() && n.now.Sub(p.resetAt) < resetCounts
}

// fenceTimers tries again. A node that is alive again in the meantime is left alone.
func (n *Node) fenceTimers() {
	for _, p := range n.peers {
		s := n.fence.wait[p]
		if s == nil || s.running || !n.due(s.retry) {
			continue
		}
		if p.status != StatusDead && p.res.lost == HoldNone {
			n.log(Info, "node %s is alive again, so it is not fenced", p.name)
			delete(n.fence.wait, p)
			continue
		}
		if n.shutdown.phase != running {
			delete(n.fence.wait, p)
			continue
		}
		if p.status != StatusDead && !p.res.lostAt.IsZero() {
			s.retry = n.now.Add(time.Second) // its new run may still say that all is well
			continue
		}
		n.startFence(p)
	}
}

// fencePending: a reset of p runs or waits.
func (n *Node) fencePending(p *peer) bool { return n.fence.wait[p] != nil }

// returnedAfterPartition: heartbeat-wire 14. A real 3.0.6 node gives everything up and
// restarts itself; two of ours settle it group by group and the services go on.
func (n *Node) returnedAfterPartition(p *peer, m *message.Message) {
	n.log(Crit, "Cluster node %s returning after partition.", p.name)
	n.log(Info, "For information on cluster partitions, See URL: http://linux-ha.org/wiki/Split_Brain")
	n.log(Warn, "Deadtime value may be too small.")
	n.log(Info, "See FAQ for information on tuning deadtime.")
	n.log(Info, "URL: http://linux-ha.org/wiki/FAQ#Heavy_Load")
	n.noticeReturn(p, m)
	if n.shutdown.phase == running {
		n.policy.returned(p)
	}
}

// cancelAllFences abandons every pending fence operation.
func (n *Node) cancelAllFences() { n.fence.wait = nil }
