package cluster

// This file answers where a group runs, by the reports of the other nodes.

// classReporter is a policy that can tell from Heartbeat's own messages whether a peer runs a group.
type classReporter interface {
	reportsRunning(p *peer, group int) bool
}

func (c *classic) reportsRunning(p *peer, g int) bool { return p.holdsStably(c.classOf(g)) }

// ownerKnower is a policy that knows which groups a peer owns, whether they run or not.
type ownerKnower interface {
	peerOwns(p *peer, group int) bool
}

func (c *classic) peerOwns(_ *peer, g int) bool { return c.otherHas(c.classOf(g)) }

func (k *many) peerOwns(p *peer, g int) bool { return k.has(p, g) }

// runnerOf returns another node that runs group g, or nil.
func (n *Node) runnerOf(g int) *peer {
	for _, p := range n.others {
		if n.groupAt(p, g) == GroupRunning {
			return p
		}
	}
	return nil
}

// groupAt returns the state of group g on another node. It is GroupStopped if that node is dead, unless the node has
// reported since: after a partition its report may arrive before its status.
func (n *Node) groupAt(p *peer, g int) GroupState {
	switch {
	case p == n.self || !p.alive() && !p.picture.at.After(p.lastStatus.Add(n.linkTimeout(p))):
		return GroupStopped
	case p.picture.runs != "":
		return n.stateThere(p, g)
	}
	if policy, ok := n.policy.(classReporter); ok && policy.reportsRunning(p, g) {
		return GroupRunning
	}
	return GroupStopped
}
