package cluster

import (
	"slices"

	"example.org/classicha.git/heartbeatd/message"
)

// This file lets a group go since a service in it fails here. It goes as with hb_standby: it stays
// where it went until somebody moves it, or its home starts anew.

func (c *classic) together(g int) []int { return c.groups(c.classOf(g)) }

// couldLeave: two nodes hand over whole classes.
func (c *classic) couldLeave(g int) bool {
	p, cl := c.other, c.classOf(g)
	if !c.movable(cl) || p.inMaintenance() {
		return false
	}
	if !p.ours && c.offers[g] == p.Generation() {
		return false // it tells nothing of its services: once in each run of it is enough
	}
	for _, o := range c.together(g) {
		if c.n.fitness(p, o).grade == unfit || c.n.markedAt(p, o) && !c.n.services.Offers(p.index, o) || c.n.stateThere(p, o) == GroupFailed {
			return false
		}
	}
	return true
}

func (c *classic) leave(g int) {
	if !c.other.ours { // one of ours tells by its marks whether it may be asked again
		c.offers[g] = c.other.Generation()
	}
	c.n.send(message.New("t", "ask_resources", "rsc_hold", c.classOf(g).String(), "info", "me"))
}

func (c *classic) offered(g int) bool { return c.other != nil && c.offers[g] == c.other.Generation() }

// With auto_failback legacy nobody takes a group back that its home could not start.
func (l *legacy) offered(int) bool { return true }

// movable reports whether this node alone holds the class, and could release it now.
func (c *classic) movable(class Class) bool {
	return c.held&class != 0 && !c.contested && c.mayGive() && !c.otherHas(class)
}

// movable reports whether this node holds group i, and could release it now.
func (k *many) movable(i int) bool {
	return k.state == resStable && k.groups[i].heldAtRest() && !k.frozen(i) && k.lacker(i) == nil
}

func (k *many) couldLeave(i int) bool {
	if !k.movable(i) {
		return false
	}
	for _, p := range k.n.others {
		if (k.eligible(p, i, false) || k.offersItself(p, i)) && k.n.fitness(p, i).grade < unfit {
			return true
		}
	}
	return false
}

// offersItself reports that p is marked for group i and takes it all the same.
func (k *many) offersItself(p *peer, i int) bool {
	return k.eligible(p, i, true) && k.n.services.Offers(p.index, i)
}

func (k *many) leave(i int) {
	k.groups[i].away = true
	k.release([]int{i}, nil)
}

func (c *classic) givable(class Class) (holds, now bool) {
	if c.held&class == HoldNone {
		return false, false
	}
	return true, c.mayGive() && (class != HoldForeign || c.n.mayReturn(c.other, c.groups(HoldForeign)))
}

func (k *many) givable(class Class) (holds, now bool) {
	groups := slices.DeleteFunc(k.n.allGroups(), func(i int) bool { return !k.groups[i].held || class&k.n.classAt(k.n.self, i) == 0 })
	if len(groups) == 0 {
		return false, false
	}
	to := k.standbyTarget(groups[0])
	return true, k.atRest(groups...) && to != nil && (class != HoldForeign || k.n.mayReturn(to, groups))
}
