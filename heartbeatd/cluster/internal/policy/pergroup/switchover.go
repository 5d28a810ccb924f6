package pergroup

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy/fitness"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// onlyFencedTakers reports whether every other node that could run group i is being fenced, and logs it.
func (k *Policy) onlyFencedTakers(i int) bool {
	var fenced *roster.Peer
	for _, p := range k.roster.Others {
		switch {
		case k.eligible(p, i, true):
			return false
		case p.Alive() && k.roster.Allowed(p, i) && k.failover.BeingFenced(p):
			fenced = p
		}
	}
	return fenced != nil && k.failover.RefusesTarget(fenced)
}

func (k *Policy) SwitchTarget(i int, acceptable func(*roster.Peer) bool) *roster.Peer {
	if !k.movable(i) {
		return nil
	}
	return k.firstOf(i, func(p *roster.Peer) bool { return p != k.roster.Self && acceptable(p) })
}

func (k *Policy) SwitchOver(i int, to *roster.Peer) { k.release([]int{i}, to) }
func (k *Policy) MayGiveUp(i int) bool              { return k.movable(i) }
func (k *Policy) GiveUp(i int)                      { k.release([]int{i}, nil) }

func (k *Policy) considerFailback(i int) {
	if !k.atRest(i) || !k.failsBack(i) {
		return
	}
	home := k.roster.OtherNode(k.cfg.Groups[i].Home)
	if home == nil || !k.eligible(home, i, false) || !k.fitness.MayFailBack(home, []int{i}) {
		return
	}
	k.log.Infof("group %s fails back to %s", k.cfg.Groups[i].Label(), home.Name)
	k.release([]int{i}, home)
}

// AskResources handles hb_standby on this node. Each group goes to its next candidate.
func (k *Policy) AskResources(p *roster.Peer, m *message.Message) {
	class, ok := model.ParseClass(m.Get("rsc_hold"))
	if p == k.roster.Self && ok && m.Get("info") == "me" {
		k.standBy(class.String(), func(i int) bool { return class&k.roster.ClassAt(p, i) != 0 })
	}
}

// TakeoverRequest handles hb_takeover on p. The owners release the groups for p, and p clears what kept it from running them.
func (k *Policy) TakeoverRequest(p *roster.Peer, m *message.Message) {
	if class, ok := model.ParseClass(m.Get("rsc_hold")); ok {
		k.releaseFor(p, func(i int) bool { return class&k.roster.ClassAt(p, i) != 0 })
	}
}

// releaseFor releases the chosen groups for p, which has asked for them.
func (k *Policy) releaseFor(p *roster.Peer, chosen func(i int) bool) {
	if !k.acceptsSwitchover() || p.InMaintenance() || k.failover.RefusesTarget(p) {
		return
	}
	var give []int
	for i := range k.placed {
		g := &k.placed[i]
		if !chosen(i) || k.keepsUnknown(i) {
			continue
		}
		if p == k.roster.Self {
			g.away = false
			if k.groups.Here[i].State == model.GroupFailed {
				k.groups.Here[i].AllowRequestedStart()
			}
		} else if g.held && !k.roster.Allowed(p, i) {
			k.log.Warnf("group %s stays on this node: haext.cf does not allow it to run on %s", k.cfg.Groups[i].Label(), p.Name)
		} else if g.heldAtRest() && p.Active() && !k.stays(i) {
			g.away = true
			give = append(give, i)
		}
	}
	if p == k.roster.Self {
		k.soon()
	} else if len(give) > 0 {
		if k.pair() != nil { // As with classic. hb_timeline takes the cause of the switchover from this line.
			k.log.Infof("%s wants to go standby [%s]", k.cfg.Node, strings.ReplaceAll(k.cfg.GroupLabels(give), ", ", ","))
		}
		k.release(give, p)
	}
}

// stays reports whether an unfenced dead node keeps group i from moving, and logs it.
func (k *Policy) stays(i int) bool {
	if !k.awaitsFencing(i) {
		return false
	}
	k.log.Warnf("group %s stays on this node: a dead node that may claim it has not been fenced yet, so no other node could start it", k.cfg.Groups[i].Label())
	return true
}

func (k *Policy) FailsBack(i int) bool {
	return k.failsBack(i) && !k.gaveUp(k.roster.ByName[k.cfg.Groups[i].Home], i)
}

// failsBack reports whether group i returns to its preferred node once that node is eligible.
func (k *Policy) failsBack(i int) bool {
	return k.cfg.AutoFailback != model.FailbackOff && !k.placed[i].pinned && !k.awaitsFencing(i) && k.peerWithout(i) == nil
}

// movable reports whether this node holds group i, and could release it now.
func (k *Policy) movable(i int) bool {
	return k.state == policy.Stable && k.placed[i].heldAtRest() && !k.awaitsFencing(i) && k.peerWithout(i) == nil
}

func (k *Policy) CanLeave(i int) bool {
	if !k.movable(i) {
		return false
	}
	for _, p := range k.roster.Others {
		if (k.eligible(p, i, false) || k.offersItself(p, i)) && k.fitness.Of(p, i).Grade < fitness.Unfit {
			return true
		}
	}
	return false
}

// offersItself reports whether p would take group i although a service of the group has failed there.
func (k *Policy) offersItself(p *roster.Peer, i int) bool {
	return k.eligible(p, i, true) && k.services.Offers(p.Index, i)
}

func (k *Policy) Leave(i int) {
	k.placed[i].away = true
	k.release([]int{i}, nil)
}

func (k *Policy) CanRelease(class model.Class) (holds, now bool) {
	groups := slices.DeleteFunc(k.groups.All(), func(i int) bool { return !k.placed[i].held || class&k.roster.ClassAt(k.roster.Self, i) == 0 })
	if len(groups) == 0 {
		return false, false
	}
	to := k.standbyTarget(groups[0])
	return true, k.atRest(groups...) && to != nil && (class != model.HoldForeign || k.fitness.MayFailBack(to, groups))
}

func (k *Policy) CheckMove(i int, here bool, owner *roster.Peer) error {
	switch g := k.cfg.Groups[i]; {
	case k.awaitsFencing(i):
		return fmt.Errorf("group %s cannot move: a dead node that may claim it has not been fenced yet", g.Label())
	case here:
		return k.checkTakeover(i, owner)
	case k.peerWithout(i) != nil:
		return unknownGroup(g, k.peerWithout(i))
	case k.standbyTarget(i) == nil:
		return fmt.Errorf("no other node can take group %s now; hb mon shows their state", g.Label())
	}
	return nil
}

// checkTakeover returns why the owner would not hand group i to this node, or nil.
func (k *Policy) checkTakeover(i int, owner *roster.Peer) error {
	label := k.cfg.Groups[i].Label()
	switch {
	case !k.roster.Allowed(k.roster.Self, i):
		return fmt.Errorf("haext.cf does not allow group %s to run on this node", label)
	case owner.InMaintenance():
		return fmt.Errorf("group %s is on %s, which is in maintenance mode", label, owner.Name)
	case k.pair() == nil && k.clones.Host(owner.Index) == "": // Releases that send no host do not know typeMove.
		return fmt.Errorf("group %s is on %s, whose release cannot hand over a single group; upgrade that node", label, owner.Name)
	}
	return nil
}

// standbyTarget returns the node that would get group i after hb_standby, or nil. Of two nodes, the peer gets it even if
// the group has failed there before, because the operator has no other node to choose.
func (k *Policy) standbyTarget(i int) *roster.Peer {
	p := k.pair()
	if p == nil {
		return cmp.Or(k.fitTarget(i), k.firstOf(i, func(p *roster.Peer) bool { return p != k.roster.Self }))
	}
	if k.ready(p) && !k.failover.BeingFenced(p) {
		return p
	}
	return nil
}

// fitTarget returns the best other node against which nothing is known, or nil.
func (k *Policy) fitTarget(i int) *roster.Peer {
	return k.firstOf(i, func(p *roster.Peer) bool { return p != k.roster.Self && k.fitness.Of(p, i).Grade == fitness.Fit })
}

func unknownGroup(g model.Group, p *roster.Peer) error {
	return fmt.Errorf("group %s stays on this node: the haresources of %s does not have it; run hb apply", g.Label(), p.Name)
}

// keepsUnknown reports whether this node holds group i and must not release it, because a peer does not know it.
func (k *Policy) keepsUnknown(i int) bool {
	p := k.peerWithout(i)
	if p == nil || !k.placed[i].held {
		return false
	}
	k.log.Warnf("%v", unknownGroup(k.cfg.Groups[i], p))
	return true
}

// standBy releases the chosen groups that this node holds. what names them for the log.
func (k *Policy) standBy(what string, chosen func(i int) bool) {
	if !k.acceptsSwitchover() {
		return
	}
	to := k.pair()
	switch {
	case to == nil:
	case k.failover.RefusesTarget(to):
		return
	case !k.ready(to):
		k.log.Warnf("switchover refused: %s is not active, is starting or stopping, or is in maintenance mode", to.Name)
		return
	}
	var give []int
	for i := range k.placed {
		g := &k.placed[i]
		if !g.held || k.stays(i) || k.onlyFencedTakers(i) {
			continue
		}
		if !g.busy && chosen(i) && !k.keepsUnknown(i) {
			g.away = true
			give = append(give, i)
		}
	}
	k.log.Infof("%s wants to go standby [%s]", k.cfg.Node, what)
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
func (k *Policy) acceptsSwitchover() bool { return k.state == policy.Stable && !k.refuses() }

func (k *Policy) Move(g int, here bool) {
	only := func(i int) bool { return i == g }
	if here {
		k.out.Send(message.New("t", typeMove, "hbd_groups", k.list(only)))
	} else {
		k.standBy(k.cfg.Groups[g].Label(), only)
	}
}

func (k *Policy) SuppressFailback(g int) { k.placed[g].away = true }
