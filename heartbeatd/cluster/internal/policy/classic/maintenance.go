package classic

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/model"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
)

// This file is what maintenance means to the three policies.

// Moving: a hand-over is under way, which has to end first.
func (c *Policy) Moving() bool { return c.standby.state != standbyNot }

// BeginMaintenance ends what we wait for. A class stays with who holds it.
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
	c.held = c.classOf(c.groups.MayBeRunning()...)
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
	mine := c.held &^ c.adopted // completeAdopted sees to that
	if p != nil && p.Alive() {
		both := mine & p.Claims.Holds.Swap()
		mine &^= both
		_, rests := c.running(both)
		c.adopted |= c.classOf(rests...) // first contest settles who gives way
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

// knowsOther: what the other node holds is known, so what we hold and it does not may be started.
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

// startAnew lets what does not run here go the way of a start of heartbeat: the other node may have taken it while this
// one could not hear that.
func (c *Policy) startAnew() {
	runs, rests := c.running(c.held)
	c.held &= c.classOf(runs...)
	c.took &= c.held
	c.adopted = c.adopted&c.held | c.held&c.classOf(rests...)
	c.becomeStarting()
}

// running tells the groups of classes that run here, at least in part, from those that rest.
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
