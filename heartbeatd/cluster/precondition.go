package cluster

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/internal/mirror"
	"example.org/classicha.git/heartbeatd/message"
)

// A start that has failed while a disk or a network was missing says nothing about the service. When that has arrived, the
// node forgets the failure, and starts the group if it runs nowhere. Otherwise the order of a boot would decide whether the
// service needs an operator.

// lack says how a missing disk or network relates to the last failed start of a group.
type lack uint8

const (
	noLack        lack = iota
	lackWasCause       // The mirror or the address has failed.
	lackCoincided      // Another resource has failed, so only a new start can clear the failure.
)

func (n *Node) lackAt(g int, failed JobDone) lack {
	switch {
	case n.services.InPart(g) || !n.lacksPrecondition(g):
		return noLack
	case slices.Contains(failed.Faulty, g):
		return lackCoincided
	}
	return lackWasCause
}

// lacksPrecondition reports whether a mirror of group g has no current data, or one of its virtual IPs has no network.
func (n *Node) lacksPrecondition(g int) bool {
	return n.carriers.Lacks(n.self.index, g) || slices.ContainsFunc(n.mirrors, func(m mirror.MirrorView) bool {
		return m.Group == n.cfg.Groups[g].Key && !m.HasData()
	})
}

func (n *Node) preconditionTimers() {
	for g := range n.here {
		h := &n.here[g]
		if h.lack == noLack || n.lacksPrecondition(g) || n.jobs.about(g) || n.jobs.gate.refuses() {
			continue
		}
		if h.lack == lackCoincided && slices.ContainsFunc(n.peers, func(p *peer) bool { return p != n.self && p.stays() && n.runsThere(p, g) }) {
			continue
		}
		if done := n.policy.startAgain(g); done {
			n.log(Info, "the disk or network that group %s lacked on %s has arrived: its failed start is cleared", n.cfg.Groups[g].Label(), n.cfg.Node)
			h.lack = noLack
			n.failedOps.Started(g)
			n.services.ForgetFailedStart(g)
		}
	}
}

func (*unmanaged) startAgain(int) bool { return true }

func (k *many) startAgain(g int) bool { return k.readmit(g) }

func (l *legacy) startAgain(g int) bool {
	l.n.jobs.gate.repeatFailed(g)
	return true
}

func (c *classic) startAgain(g int) bool {
	n, class := c.n, c.classOf(g)
	switch w, _ := c.whose(g); {
	case w == unsettled:
		return false
	case w == ours:
		delete(c.offers, g)
		n.jobs.gate.repeatFailed(g)
	case !c.quiet() || n.stateThere(c.other, g) == GroupStarting:
		return false
	case n.stateThere(c.other, g) == GroupFailed && n.mirrorsWith(g).Promotable() && !n.carriers.Lacks(n.self.index, c.groups(class)...):
		delete(c.offers, g)
		n.send(message.New("t", "hb_takeover", "rsc_hold", class.String()))
	}
	return true
}

// repeatFailed starts group g as soon as the gate opens, if its last start has failed.
func (t *startGate) repeatFailed(g int) {
	if t.n.here[g].state == GroupFailed {
		t.groups[g].deferred = true
	}
}
