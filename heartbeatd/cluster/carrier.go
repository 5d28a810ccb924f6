package cluster

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/carrier"
	"example.org/classicha.git/heartbeatd/message"
)

// This file connects the node and its policies with package carrier.

// Carriers reports what lacks carrier on this node. It replaces the previous report. Until the first one, the node
// sends nothing about carrier to its peers.
type Carriers struct {
	Lost  []LostCarrier
	Links []string // heartbeat links of ha.cf
	// Replication lists the groups whose DRBD replication uses an interface without carrier. DRBD itself reports such
	// a connection as established until its own timeout expires.
	Replication []int
}

func (Carriers) event() {}

// LostCarrier is a virtual IP whose interface has no carrier, is down or does not exist.
type LostCarrier = carrier.LostCarrier

// switcher is a policy that can hand a group to a chosen node.
type switcher interface {
	// switchTarget returns the best of the acceptable nodes that can take the group now, or nil.
	switchTarget(group int, acceptable func(*peer) bool) *peer
	switchOver(group int, to *peer)
}

func (n *Node) setCarriers(ev Carriers) {
	n.carriers.Set(ev.Lost, ev.Links, ev.Replication)
	for _, name := range ev.Links {
		if l := n.self.link(name); l != nil && l.up {
			n.linkDead(n.self, l)
		}
	}
}

// carrierTimers moves a group whose monitored virtual IP has lost carrier.
func (n *Node) carrierTimers() {
	g, to, due := n.carriers.NextFailover()
	if policy, ok := n.policy.(switcher); ok && due {
		policy.switchOver(g, n.peers[to])
	}
}

func (c *classic) switchTarget(g int, acceptable func(*peer) bool) *peer {
	class := c.classOf(g)
	if !c.movable(class) || !acceptable(c.other) {
		return nil
	}
	return c.other
}

func (c *classic) switchOver(g int, _ *peer) {
	c.n.send(message.New("t", "ask_resources", "rsc_hold", c.classOf(g).String(), "info", "me"))
}

// displaced returns the class that auto_failback shall return later, if the peer hands over offered now: its own groups,
// when it lacks carrier for them. Like the result, offered is seen from this node.
func (c *classic) displaced(offered Class) Class {
	if c.n.cfg.AutoFailback != FailbackOn || !c.n.carriers.Lacks(c.other.index, c.groups(HoldForeign)...) {
		return HoldNone
	}
	return offered & HoldForeign
}

// refusesBlindFailback is true for a failback to this node while it lacks carrier, from a peer that cannot know that.
// class is seen from the peer.
func (c *classic) refusesBlindFailback(p *peer, class Class) bool {
	n := c.n
	failback := class == HoldForeign && n.cfg.AutoFailback == FailbackOn
	if !failback || n.carriers.Known(p.index) || !n.carriers.Lacks(n.self.index, c.groups(HoldLocal)...) {
		return false
	}
	n.complain("failbacks refused", "failback without carrier", Warn, "the failback from %s is refused: an interface of a virtual IP has no carrier on %s", p.name, n.cfg.Node)
	return true
}

func (k *many) switchTarget(i int, acceptable func(*peer) bool) *peer {
	if !k.movable(i) {
		return nil
	}
	return k.firstOf(i, func(p *peer) bool { return p != k.n.self && acceptable(p) })
}

func (k *many) switchOver(i int, to *peer) { k.release([]int{i}, to) }
