package cluster

// This file connects the node with package drbdhint, and receives the state of DRBD.

// MayContinue reports that no_quorum now lets this node continue without a node that is dead or has left.
type MayContinue struct{ Node string }

func (MayContinue) action() {}

// mirrorsChanged applies a new state of the mirrors. A fence that waited only for DRBD to lose its peer begins at once.
func (n *Node) mirrorsChanged(ev Mirrors) {
	n.noteReplication()
	n.mirrors, n.unassigned = mapList(ev.List, importMirror), mapList(ev.Unassigned, importMirror)
	if n.copies != nil {
		n.observeCopies()
	}
	n.pause.noteMirrors(n.now, facts{n}.MirrorConnected())
	n.hints.SetPingTimeout(ev.PingTimeout)
	n.services.MirrorsChanged(n.mirrors)
	for _, p := range n.others {
		if s := p.Fence(); s.Waits() && s.Spared && !n.fence.drbddAnswers() {
			s.RetryAt = n.now
		}
	}
}
