package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"example.org/classicha.git/heartbeatd/message"
)

// This file handles hb_standby and hb_takeover with the name of a group.

// MoveGroup requests the switchover of one group. CheckMove tells beforehand whether it will be refused.
type MoveGroup struct {
	Group int
	Here  bool // to this node, as by hb_takeover; otherwise away from it, as by hb_standby
}

func (MoveGroup) event() {}

// typeMove asks the owner of the groups in hbd_groups to hand them to the sender.
const typeMove = "hbd_move"

// CheckMove returns why the group cannot be switched over now, or nil.
func (n *Node) CheckMove(ev MoveGroup) error {
	if ev.Group < 0 || ev.Group >= len(n.cfg.Groups) || n.cfg.NoResources {
		return errors.New("heartbeat does not manage this group")
	}
	g := n.cfg.Groups[ev.Group]
	if n.disabled(ev.Group) {
		return fmt.Errorf("group %s is stopped on purpose; \"hb start\" starts it", g.Label())
	}
	if with := n.policy.together(ev.Group); len(with) > 1 {
		return fmt.Errorf("group %s cannot move alone: all groups of %s move together (%s) until \"failover per-group\" is in haext.cf on both nodes",
			g.Label(), g.Home, n.cfg.groupLabels(with))
	}
	w, owner := n.policy.whose(ev.Group)
	k, perGroup := n.policy.(*many)
	switch {
	case ev.Here && n.here[ev.Group].state == GroupFailed && w != theirs:
		return nil // The start is tried again.
	case w == unsettled:
		return fmt.Errorf("group %s has no settled owner now; try again when hb_mon shows it as running", g.Label())
	case ev.Here && w == ours:
		return fmt.Errorf("group %s is already on this node", g.Label())
	case !ev.Here && w == theirs:
		return fmt.Errorf("group %s is on %s, not on this node; hb_takeover brings it here", g.Label(), owner)
	case !perGroup:
		return nil
	case k.frozen(ev.Group):
		return fmt.Errorf("group %s cannot move: a dead node that may claim it has not been fenced yet", g.Label())
	case ev.Here:
		return k.checkTakeover(ev.Group, n.byName[owner])
	case k.lacker(ev.Group) != nil:
		return unknownGroup(g, k.lacker(ev.Group))
	case k.standbyTarget(ev.Group) == nil:
		return fmt.Errorf("no other node can take group %s now; hb_mon shows their state", g.Label())
	}
	return nil
}

// checkTakeover returns why the owner would not hand group i to this node, or nil.
func (k *many) checkTakeover(i int, owner *peer) error {
	label := k.n.cfg.Groups[i].Label()
	switch {
	case !k.n.allowed(k.n.self, i):
		return fmt.Errorf("haext.cf does not allow group %s to run on this node", label)
	case owner.inMaintenance():
		return fmt.Errorf("group %s is on %s, which is in maintenance mode", label, owner.name)
	case k.pair() == nil && k.n.clones.Host(owner.index) == "": // Releases that send no host do not know typeMove.
		return fmt.Errorf("group %s is on %s, whose release cannot hand over a single group; upgrade that node", label, owner.name)
	}
	return nil
}

func (n *Node) moveGroup(ev MoveGroup) {
	if err := n.CheckMove(ev); err != nil {
		n.log(Warn, "%v", err)
		return
	}
	k, perGroup := n.policy.(*many)
	class := n.classAt(n.self, ev.Group).String()
	only := func(i int) bool { return i == ev.Group }
	switch {
	case perGroup && ev.Here:
		n.send(message.New("t", typeMove, "hbd_groups", k.list(only)))
	case perGroup:
		k.standBy(n.cfg.Groups[ev.Group].Label(), only)
	case ev.Here: // The group is the only one of its class.
		n.send(message.New("t", "hb_takeover", "rsc_hold", class))
	case n.policy.mayAsk():
		n.send(message.New("t", "ask_resources", "rsc_hold", class, "info", "me"))
	}
}

// standbyTarget returns the node that would get group i after hb_standby, or nil. Of two nodes, the peer gets it even if
// the group has failed there before, because the operator has no other node to choose.
func (k *many) standbyTarget(i int) *peer {
	p := k.pair()
	if p == nil {
		return cmp.Or(k.fitTarget(i), k.firstOf(i, func(p *peer) bool { return p != k.n.self }))
	}
	if k.ready(p) && !k.n.beingFenced(p) {
		return p
	}
	return nil
}

// fitTarget returns the best other node against which nothing is known, or nil.
func (k *many) fitTarget(i int) *peer {
	return k.firstOf(i, func(p *peer) bool { return p != k.n.self && k.n.fitness(p, i).grade == fit })
}

func unknownGroup(g Group, p *peer) error {
	return fmt.Errorf("group %s stays on this node: the haresources of %s does not have it; run ha_propagate -y, and reload that node", g.Label(), p.name)
}

// keepsUnknown reports whether this node holds group i and must not release it, because a peer does not know it.
func (k *many) keepsUnknown(i int) bool {
	p := k.lacker(i)
	if p == nil || !k.groups[i].held {
		return false
	}
	k.n.log(Warn, "%v", unknownGroup(k.n.cfg.Groups[i], p))
	return true
}

// standBy releases the chosen groups that this node holds. what names them for the log.
func (k *many) standBy(what string, chosen func(i int) bool) {
	if !k.acceptsSwitchover() {
		return
	}
	to := k.pair()
	switch {
	case to == nil:
	case k.n.refusesTarget(to):
		return
	case !k.ready(to):
		k.n.log(Warn, "switchover refused: %s is not active, is starting or stopping, or is in maintenance mode", to.name)
		return
	}
	var give []int
	for i := range k.groups {
		g := &k.groups[i]
		if !g.held || k.stays(i) || k.onlyFencedTakers(i) {
			continue
		}
		if !g.busy && chosen(i) && !k.keepsUnknown(i) {
			g.away = true
			give = append(give, i)
		}
	}
	k.n.log(Info, "%s wants to go standby [%s]", k.n.cfg.Node, what)
	give = slices.DeleteFunc(give, func(i int) bool { // Otherwise the next node would take it, fit or not.
		better := k.fitTarget(i)
		if to != nil || better == nil || better == k.first(i) {
			return false
		}
		k.release([]int{i}, better)
		return true
	})
	if len(give) > 0 {
		k.release(give, to)
	}
}

// acceptsSwitchover reports whether this node acts on hb_standby and hb_takeover now.
func (k *many) acceptsSwitchover() bool { return k.state == resStable && !k.refuses() }
