package cluster

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mirror"
	"example.org/classicha.git/heartbeatd/quorum"
)

// This file decides when DRBD gets a hint about a silent node, so that DRBD's timeouts run beside those of the cluster
// and not after them. No decision about a group depends on a hint.

// MayContinue reports that no_quorum now lets this node continue without a node that is dead or has left.
type MayContinue struct{ Node string }

func (MayContinue) action() {}

const (
	defaultPingTimeout = 500 * time.Millisecond // of drbd.conf
	suspectMargin      = 200 * time.Millisecond // for the hint to reach drbdd, and for the new state to come back
	watchEvery         = 100 * time.Millisecond
)

// hints records what DRBD was last told about a peer.
type hints struct {
	silence time.Time    // the peer's lastStatus at the first Suspect of a silence
	watched time.Time    // the last Suspect after its death
	right   quorum.Right // what this node may do without the peer; Unasked while the peer is there
}

// suspicion is when the next Suspect for p is due; zero means never. deadline is when p will be declared dead.
//
// A silent node is suspected once, just early enough for ping-timeout to end before the deadline. An earlier ping would
// turn an outage that the cluster survives into a disconnect.
func (n *Node) suspicion(p *peer, deadline time.Time) time.Time {
	if n.awaitsPowerOff(p) && slices.ContainsFunc(n.mirrors, mirror.MirrorView.Connected) {
		return later(p.hints.watched.Add(watchEvery), n.now)
	}
	if deadline.IsZero() || !n.members.deadtimeApplies(p) || p.hints.silence.Equal(p.lastStatus) {
		return time.Time{}
	}
	overdue := p.lastStatus.Add(n.cfg.Keepalive + n.cfg.Keepalive/4)
	return later(deadline.Add(-max(n.pingTimeout, defaultPingTimeout)-suspectMargin), overdue)
}

// awaitsPowerOff reports whether the dead node p may go down at any moment, because it is being fenced or has to stop for
// lack of quorum. If only its heartbeats had stopped, DRBD would notice that after ping-int.
func (n *Node) awaitsPowerOff(p *peer) bool {
	if !p.failed() {
		return false
	}
	if p.Fence().AgentRuns() {
		return true
	}
	fencedByOthers := len(n.peers) > 2 && n.fence.enabled() && p.unreset() && !n.fencePending(p)
	return fencedByOthers || n.votes() && n.now.Before(n.baton.stoppedBy(p))
}

func (n *Node) suspect(p *peer) {
	if p.declaredDead() {
		p.hints.watched = n.now
	} else {
		p.hints.silence = p.lastStatus
	}
	n.do(Suspect{Node: p.name, Dead: p.declaredDead()})
}

// reportRights sends MayContinue when the quorum decision about a lost node has changed in favour of this node.
func (n *Node) reportRights() {
	for _, p := range n.others {
		if !p.declaredDead() && !p.shutDown() {
			p.hints.right = quorum.Unasked
			continue
		}
		right := n.baton.without(p)
		if right != p.hints.right && right != quorum.Nothing {
			n.do(MayContinue{Node: p.name})
		}
		p.hints.right = right
	}
}

// mirrorsChanged applies a new state of the mirrors. A fence that waited only for DRBD to lose its peer begins at once.
func (n *Node) mirrorsChanged(ev Mirrors) {
	n.mirrors, n.pingTimeout = mapList(ev.List, importMirror), ev.PingTimeout
	n.services.MirrorsChanged(n.mirrors)
	for _, p := range n.others {
		if s := p.Fence(); s.Waits() && s.Spared && !n.fence.drbddAnswers() {
			s.RetryAt = n.now
		}
	}
}
