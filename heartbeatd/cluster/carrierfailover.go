package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/message"
	"example.org/classicha.git/heartbeatd/monitor"
)

// This file moves a group whose monitored virtual IP has lost carrier, and explains why when it cannot. The move is an
// ordinary switchover, so it cannot create a second owner. It happens only if the peer is known to have carrier.

const (
	carrierLook     = 500 * time.Millisecond // with many groups a look at every step would cost too much
	carrierRetry    = 30 * time.Second       // after a failover that did not happen or did not last; doubled each time
	carrierRetryMax = 15 * time.Minute
)

// switcher is a policy that can hand a group to a chosen node.
type switcher interface {
	// switchTarget returns the best of the acceptable nodes that can take the group now, or nil.
	switchTarget(group int, acceptable func(*peer) bool) *peer
	switchOver(group int, to *peer)
}

// carrierTimers needs no deadline of its own: what it waits for is a peer's next status.
func (n *Node) carrierTimers() {
	if len(n.carriers.lost) == 0 || n.now.Before(n.carriers.lookAt) || !n.jobs.idle() {
		return
	}
	for g := range n.here {
		loss := n.carriers.lost[g]
		if loss == nil || n.now.Before(loss.retryAt) || !n.watched(g) || n.carrierObstacle(g) != "" {
			continue
		}
		policy, _ := n.policy.(switcher)
		to := policy.switchTarget(g, func(p *peer) bool { return n.betterCarrier(p, g) && n.carrierSettled(p, g) })
		if to == nil {
			continue
		}
		n.log(Warn, "group %s fails over to %s: interface %s has no carrier on %s", n.cfg.Groups[g].Key, to.name, n.unreachable(g)[0].Interface, n.cfg.Node)
		for _, moved := range n.policy.together(g) {
			if l := n.carriers.lost[moved]; l != nil {
				l.retryAt = n.now.Add(min(carrierRetry<<min(l.tries, 10), carrierRetryMax))
				l.tries++
			}
		}
		policy.switchOver(g, to)
		return // The policy has to see its own request before the next group is considered.
	}
	n.carriers.lookAt = n.now.Add(carrierLook)
}

// carrierDelay returns how long a group must be without carrier before it moves. It is zero if no monitor asks for that.
func (n *Node) carrierDelay(g int) (delay time.Duration) {
	for _, m := range n.carriers.lost[g].monitors {
		if m.Action == monitor.Failover {
			delay = max(delay, carrierSettle, time.Duration(m.Fall)*time.Second)
		}
	}
	return delay
}

// carrierObstacle says why a group without carrier does not move, and what the operator can do. It returns "" if only
// time is needed. The text has to stay below 70 bytes, so that it survives the limit on troubles.
func (n *Node) carrierObstacle(g int) string {
	_, canSwitch := n.policy.(switcher)
	switch {
	case len(n.others) == 0:
		return "there is no other node"
	case !canSwitch:
		return "a failover needs auto_failback on or off in ha.cf"
	case n.handsOff():
		return "no failover in maintenance mode"
	case n.carrierDelay(g) == 0 && len(n.carriers.lost[g].monitors) > 0:
		return "its monitor's action is not failover: run hb_standby"
	case n.carrierDelay(g) == 0:
		return `a failover needs "monitor all" in haext.cf`
	case n.cfg.FailedStay:
		return `no failover with "emergency exit": run hb_standby`
	}
	if slices.ContainsFunc(n.policy.together(g), func(o int) bool { return slices.Contains(n.carriers.replication, o) }) || !n.mirrorsWhole(g) {
		return "no failover: the peer's DRBD disk may not be up to date"
	}
	obstacle := "no failover: no other node has carrier and can run the group"
	for _, p := range n.others {
		switch {
		case !p.active() || p.inMaintenance() || !n.allowed(p, g):
		case n.betterCarrier(p, g):
			return ""
		case n.carrierLetters(p) == "":
			obstacle = "the peer does not report its carrier: check it, run hb_standby"
		}
	}
	return obstacle
}

// betterCarrier reports whether p has carrier for the group and for all groups that move with it. A node on which one of
// them has failed before gets a single attempt, because the group is unreachable here anyway.
func (n *Node) betterCarrier(p *peer, g int) bool {
	groups := n.policy.together(g)
	failedThere := slices.ContainsFunc(groups, func(o int) bool { return n.markedAt(p, o) })
	return n.carrierLetters(p) != "" && !n.lacksCarrier(p, groups...) && (!failedThere || n.carriers.lost[g].tries == 0)
}

// carrierSettled reports whether p has been better for the whole delay. That takes a recent status from after the delay
// and no gap before it: p may have lost its carrier together with us, or be cut off from us.
func (n *Node) carrierSettled(p *peer, g int) bool {
	since := later(n.carriers.lost[g].since, carrierSince(p, n.policy.together(g)))
	recent := n.now.Sub(p.lastStatus) <= n.cfg.Keepalive && p.Missing() == 0
	return recent && !p.lastStatus.Before(since.Add(n.carrierDelay(g)))
}

func (c *classic) switchTarget(g int, acceptable func(*peer) bool) *peer {
	class := c.classOf(g)
	if c.held&class == 0 || c.contested || !c.mayGive() || c.otherHas(class) || !acceptable(c.other) {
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
	if c.n.cfg.AutoFailback != FailbackOn || !c.n.lacksCarrier(c.other, c.groups(HoldForeign)...) {
		return HoldNone
	}
	return offered & HoldForeign
}

// refusesBlindFailback is true for a failback to this node while it lacks carrier, from a peer that cannot know that.
// class is seen from the peer.
func (c *classic) refusesBlindFailback(p *peer, class Class) bool {
	n := c.n
	if class != HoldForeign || n.cfg.AutoFailback != FailbackOn || n.carrierLetters(p) != "" || !n.lacksCarrier(n.self, c.groups(HoldLocal)...) {
		return false
	}
	n.complain("failbacks refused", "failback without carrier", Warn, "the failback from %s is refused: an interface of a virtual IP has no carrier on %s", p.name, n.cfg.Node)
	return true
}

func (k *many) switchTarget(i int, acceptable func(*peer) bool) *peer {
	if g := &k.groups[i]; k.state != resStable || !g.held || g.busy || k.frozen(i) {
		return nil
	}
	return k.firstOf(i, func(p *peer) bool { return p != k.n.self && acceptable(p) })
}

func (k *many) switchOver(i int, to *peer) { k.release([]int{i}, to) }

// carrierTroubles lists the groups that clients cannot reach on this node, then the interfaces that keep this node from
// taking a group.
func (n *Node) carrierTroubles() (list []Trouble) {
	if len(n.carriers.lost) == 0 {
		return nil
	}
	var standby []Trouble
	for g, group := range n.cfg.Groups {
		if lost := n.unreachable(g); len(lost) > 0 {
			var addresses []string
			for _, l := range lost {
				addresses = append(addresses, l.Address)
			}
			list = append(list, Trouble{Kind: "carrier_lost", Subject: group.Key, Critical: true, Text: fmt.Sprintf("address %s of group %s is gone from %s: %s (no carrier on %s; %s)",
				strings.Join(addresses, " and "), group.Key, n.cfg.Node, PlaceDown, lost[0].Interface, cmp.Or(n.carrierObstacle(g), "a failover is pending"))})
		}
		if n.carriers.lost[g] == nil || n.here[g].state == GroupRunning || !n.allowed(n.self, g) {
			continue
		}
		for _, l := range n.carriers.lost[g].addresses {
			if t := n.standbyTrouble(l); !slices.ContainsFunc(standby, func(o Trouble) bool { return o.Subject == t.Subject }) {
				standby = append(standby, t)
			}
		}
	}
	return append(list, standby...)
}

func (n *Node) standbyTrouble(l LostCarrier) Trouble {
	t := Trouble{Kind: "standby_no_carrier", Subject: cmp.Or(l.Interface, l.Address)}
	t.Text = fmt.Sprintf("interface %s of %s is down or has no carrier: virtual IP %s would be unreachable after a failover (check the cable and the switch port)", l.Interface, n.cfg.Node, l.Address)
	if l.Interface == "" {
		t.Text = fmt.Sprintf("no interface of %s has a network for virtual IP %s: a failover would not work (bring the interface up, or name it in haresources)", n.cfg.Node, l.Address)
	}
	return t
}
