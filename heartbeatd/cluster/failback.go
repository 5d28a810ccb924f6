package cluster

import "time"

// This file is failback_delay: a home that has come back gets its groups when it has been active for that time and the
// mirrored disks of the groups are whole. Commands do not wait for it. In maintenance the time stands still.

// FailbackView is when a group goes home by itself.
type FailbackView struct {
	To      string    `json:"to"`
	At      time.Time `json:"at"`
	Mirrors bool      `json:"mirrors,omitempty"` // the time is over: it waits for its mirrored disks
}

func (n *Node) ripeAt(home *peer) time.Time { return home.activeAt.Add(n.cfg.FailbackDelay) }

// mayReturn tells whether groups may go home now.
func (n *Node) mayReturn(home *peer, groups []int) bool {
	if home.picture.unchecked || n.fitness(home, groups...).grade != fit || !n.carriers.AllowsFailback(home.index, groups) {
		return false
	}
	if n.cfg.FailbackDelay == 0 {
		return true
	}
	if n.now.Before(home.graceUntil) && !n.mutated(returnUnheard) { // this node stood still: the home may have booted meanwhile
		return false
	}
	if (n.now.Before(n.ripeAt(home)) || !n.wholeFor(groups)) && !n.mutated(returnAtOnce) {
		return false
	}
	n.log(Info, "group %s fails back to %s, which has been active for %s", n.cfg.groupLabels(groups), home.name, n.now.Sub(home.activeAt).Round(time.Second))
	return true
}

func (n *Node) wholeFor(groups []int) bool {
	in := make([]bool, len(n.cfg.Groups))
	for _, g := range groups {
		in[g] = true
	}
	return len(mapList(n.mirrors.Of(n.layout, func(g int) bool { return in[g] }).LostRedundancy(n.layout), exportTrouble)) == 0
}

// failbackTimers lets the time stand still while somebody works on one of the two.
func (n *Node) failbackTimers() {
	if n.cfg.FailbackDelay == 0 {
		return
	}
	for _, p := range n.peers {
		switch still := n.handsOff() || p.inMaintenance(); {
		case still && p.stillAt.IsZero():
			p.stillAt = n.now
		case !still && !p.stillAt.IsZero():
			p.activeAt = p.activeAt.Add(n.now.Sub(later(p.stillAt, p.activeAt)))
			p.stillAt = time.Time{}
		}
	}
}

// viewFailback tells what is due.
func (n *Node) viewFailback(v *View) {
	if n.cfg.FailbackDelay == 0 || n.handsOff() {
		return
	}
	for i := range v.Groups {
		g := &v.Groups[i]
		home := n.byName[g.Home]
		if home == nil || !home.available() || g.Owner == "" || g.Owner == home.name || !n.policy.returns(i) {
			continue
		}
		g.Failback = &FailbackView{To: home.name, At: n.ripeAt(home)}
		g.Failback.Mirrors = !n.now.Before(g.Failback.At) && !n.wholeFor(n.policy.together(i))
	}
}

// returns: the group is away from its home only because that was dead.
func (c *classic) returns(i int) bool {
	cl := c.classOf(i)
	if c.n.cfg.AutoFailback != FailbackOn || c.other == nil {
		return false
	}
	return c.held&c.took&cl&HoldForeign != 0 || c.other.res.took.swap()&cl&HoldLocal != 0
}

func (k *many) returns(i int) bool {
	return k.failsBack(i) && !k.gaveUp(k.n.byName[k.n.cfg.Groups[i].Home], i)
}

// failsBack reports whether group i returns to its preferred node once that node is eligible.
func (k *many) failsBack(i int) bool {
	return k.n.cfg.AutoFailback != FailbackOff && !k.groups[i].pinned && !k.frozen(i) && k.lacker(i) == nil
}
