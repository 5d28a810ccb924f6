package classic

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// Moving reports whether a switchover is in progress.
func (c *Policy) Moving() bool { return c.standby.state != standbyNot }

// BeginMaintenance cancels the timers that would move a class.
func (c *Policy) BeginMaintenance() {
	c.giveUpAt, c.failbackAt, c.orphanAt, c.foreignOrphanAt = time.Time{}, time.Time{}, time.Time{}, time.Time{}
	c.settleAsIs()
}

// settleAsIs ends a start without taking anything.
func (c *Policy) settleAsIs() {
	switch c.state {
	case policy.Starting, policy.BothStarting, policy.Received:
		c.startDone("maintenance")
	}
}

func (c *Policy) HoldRunning() {
	c.held = c.classOf(c.groups.KeptOverRestart()...)
	c.took, c.adopted = c.held, c.held
}

func (c *Policy) LeaveAlone(*roster.Peer) { c.settleAsIs() }

func (c *Policy) EndMaintenance() {
	p := c.other
	if p != nil && p.Alive() && p.Unclean.Classes != model.HoldNone {
		c.checkUncleanRestart(true)
	}
	c.releaseUnheld()
	if !c.knowsOther() {
		c.startAnew()
	}
	mine := c.held &^ c.adopted // completeAdopted starts the adopted classes.
	if p != nil && p.Alive() {
		both := mine & p.Claims.Holds.Swap()
		mine &^= both
		_, rests := c.running(both)
		c.adopted |= c.classOf(rests...) // contest must first decide which node gives way.
	}
	groups := slices.DeleteFunc(c.groupsOf(mine), func(g int) bool { return c.groups.Here[g].State == model.GroupStuck })
	c.gate.Start(groups, false, func(failed []int) {
		c.acquired(failed)
		if c.state == policy.Stable {
			c.report("")
		}
	})
	switch {
	case p == nil:
		c.acquireOwn("maintenance mode has ended")
	case p.ShutDown():
		c.PeerLeft(p)
	case p.Alive():
		c.PeerActive(p)
		c.audit(p)
	}
}

// knowsOther reports whether the peer's classes are known, so that a class which only this node holds may be started.
func (c *Policy) knowsOther() bool {
	p := c.other
	switch {
	case p == nil || p.ShutDown():
		return true
	case p.Status == model.StatusDead:
		return p.RunsNothing()
	}
	return p.Settled()
}

// startAnew repeats the startup negotiation for the groups that do not run here, because the peer may have taken them while the
// nodes had no contact.
func (c *Policy) startAnew() {
	runs, rests := c.running(c.held)
	c.held &= c.classOf(runs...)
	c.took &= c.held
	c.adopted = c.adopted&c.held | c.held&c.classOf(rests...)
	c.becomeStarting()
}

// running splits the groups of cl into those that run here, at least in part, and those that do not.
func (c *Policy) running(cl model.Class) (runs, rests []int) {
	for _, g := range c.groupsOf(cl) {
		if s := c.groups.Here[g].State; s == model.GroupStopped || s == model.GroupFailed {
			rests = append(rests, g)
		} else {
			runs = append(runs, g)
		}
	}
	return runs, rests
}

// withdrawClaim gives up contested classes of which nothing runs here. It runs no script, so it works in maintenance mode.
func (c *Policy) withdrawClaim(lost model.Class) {
	if lost == model.HoldNone {
		return
	}
	c.becomeFree(lost)
	c.adopted &^= lost
	if c.held&c.other.Claims.Holds.Swap() == model.HoldNone {
		c.contested = false
	}
	c.report("")
}
