package classic

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// This file resolves a class that both nodes hold, or that neither holds.

// classesLost returns those of the contested classes that this node must give up.
func (c *Policy) classesLost(both model.Class) (lost model.Class) {
	p := c.other
	vote := c.votes.OverlapEvidence(p).Decide() // Both can hold a class although none of its groups runs on both.
	for _, cl := range []model.Class{model.HoldLocal, model.HoldForeign} {
		if both&cl == 0 {
			continue
		}
		running, _ := c.running(cl)
		ours := policy.Claim{
			Maintenance: c.life.InMaintenance(), Runs: len(running) > 0, Leftovers: c.adopted&cl != 0, Outvotes: vote == arbiter.Outvotes,
			Failed: c.failedHere(cl), Took: c.reportedTook()&cl != 0, Rank: policy.RankIn(cl),
		}
		theirs := policy.Claim{
			Maintenance: p.InMaintenance(), Runs: slices.ContainsFunc(c.groupsOf(cl), func(g int) bool { return c.roster.MayRunOn(p, g) }),
			Heartbeat: !p.Heartbeatd, Outvotes: vote == arbiter.Outvoted, Failed: c.failedThere(cl), Took: p.Claims.Took.Swap()&cl != 0, Rank: policy.RankIn(cl.Swap()),
		}
		if ours.Clients, theirs.Clients = c.storage.Clients(c.groupsOf(cl)...); policy.GivesWay(ours, theirs) {
			lost |= cl
		}
	}
	return lost
}

// classesLostUnnoticed returns the classes that this node must give up to a Heartbeat 3.0.6 node which has not noticed the
// partition. That node keeps what it has, and has taken nothing over.
func (c *Policy) classesLostUnnoticed() (lost model.Class) {
	both := c.held & c.other.Claims.Holds.Swap()
	for _, cl := range []model.Class{model.HoldLocal, model.HoldForeign} {
		if both&cl != 0 && policy.GivesWay(policy.Claim{Took: c.took&cl != 0}, policy.Claim{}) {
			lost |= cl
		}
	}
	return lost
}

// outranksLeftovers reports whether this node keeps the foreign class, which the peer holds only as leftovers. The peer
// wins if it cannot stop them, since the groups would otherwise run twice. It also wins if it would get them back by
// auto_failback anyway, unless this node has gone on with the vote of the witness.
//
// A node whose daemon was killed reports its leftovers as taken over, as does the node that really took them over. Without this
// rule the preferred node would win that tie, and the healthy service would be stopped.
func (c *Policy) outranksLeftovers() bool {
	p := c.other
	if p == nil || !p.Heartbeatd || c.cfg.AutoFailback != model.FailbackOff && !c.votes.Enforced() {
		return false
	}
	tie := c.held & c.took & p.Claims.Holds.Swap() & p.Claims.Took.Swap()
	if tie&^c.adopted&model.HoldForeign == 0 {
		return false
	}
	return !slices.ContainsFunc(c.groupsOf(model.HoldForeign), func(g int) bool {
		return c.groups.Here[g].State != model.GroupRunning || c.roster.ReportedState(p, g) == model.GroupStuck
	})
}

// reportedTook is the classes that give way in a contest. A class that outranks leftovers is left out, which makes a peer
// of any release give it up.
func (c *Policy) reportedTook() model.Class {
	if c.outranksLeftovers() {
		return c.took &^ model.HoldForeign
	}
	return c.took
}

// audit compares the two reports (heartbeat-wire 13.2, rule 6).
func (c *Policy) audit(p *roster.Peer) {
	if !c.settled() || !p.ReportsStable() || p.State().Releasing() {
		return
	}
	if both := c.held & p.Claims.Holds.Swap(); both == model.HoldNone {
		c.uncontested()
	} else {
		c.contest(p, both)
	}
}

// uncontested ends a conflict, and announces the running groups again.
func (c *Policy) uncontested() {
	if c.contested {
		c.contested = false
		c.out.AnnounceGroups(c.groups.Running())
	}
}

// contest resolves the conflict about the classes that both nodes hold (policy.GivesWay).
func (c *Policy) contest(p *roster.Peer, both model.Class) {
	if both&model.HoldLocal != 0 {
		c.log.Rarely("both own a class", "both local", model.Error, "Both machines own our resources!")
	}
	if both&model.HoldForeign != 0 {
		c.log.Rarely("both own a class", "both foreign", model.Error, "Both machines own foreign resources!")
	}
	c.contested = true
	lost := c.classesLost(both)
	if c.life.InMaintenance() {
		c.withdrawClaim(lost)
		return
	}
	switch lost &^= c.unreleasable(); {
	case lost == model.HoldNone:
		if !p.InMaintenance() && c.outranksLeftovers() {
			c.report("") // The peer gives way when it has this report.
		}
	case p.Heartbeatd:
		c.log.Critf("both nodes run the %s resources: %s stops them, %s keeps them", lost, c.cfg.Node, p.Name)
		c.drop(lost)
	default:
		c.adopted &^= lost
		c.drop(lost)
	}
}

// clients returns policy.Claim.Clients of this node for both classes.
func (c *Policy) clients() (list [2]arbiter.Use) {
	for i, cl := range []model.Class{model.HoldLocal, model.HoldForeign} {
		list[i], _ = c.storage.Clients(c.groupsOf(cl)...)
	}
	return list
}

// Publish repeats the report when clients have arrived during a contest. Otherwise each node could go on taking itself
// for the winner.
func (c *Policy) Publish() {
	if c.contested && c.state == policy.Stable && c.sentClients != c.clients() {
		c.report("")
	}
}

// settleForks repeats the contest if this node has become the loser after the peer's last report: the peer's clients have
// become known, or its own no longer count after a resync. The peer has no reason to send another, because it knows that it wins.
func (c *Policy) settleForks() {
	if !c.contested || c.life.InMaintenance() || !c.other.Stays() {
		return
	}
	both := c.held & c.other.Claims.Holds.Swap()
	if own, peers := c.storage.Clients(c.groupsOf(both)...); own <= peers && c.classesLost(both) != model.HoldNone {
		c.audit(c.other)
	}
}

// failedHere reports whether a group of the class has failed to start on this node.
func (c *Policy) failedHere(cl model.Class) bool {
	for _, g := range c.groupsOf(cl) {
		if c.groups.Here[g].State == model.GroupFailed {
			return true
		}
	}
	return false
}

func (c *Policy) failedThere(cl model.Class) bool {
	for _, g := range c.groupsOf(cl) {
		if slices.Contains(c.other.Claims.Failed, c.cfg.Groups[g].Key) {
			return true
		}
	}
	return false
}

// drop releases classes that the other node keeps.
func (c *Policy) drop(cl model.Class) {
	c.becomeFree(cl)
	c.storage.GiveWay(c.groupsOf(cl)...)
	c.standby = standby{ours: true, class: cl}
	c.standby.becomeWorking(standbyDone, c.clock.Now)
	c.report("standby")
	c.groups.ForgetStarts(c.groupsOf(cl))
	groups := slices.DeleteFunc(c.groupsOf(cl), func(g int) bool { return c.groups.Here[g].State == model.GroupStuck }) // Their stop has already failed.
	c.groups.Enqueue(model.Release, groups, false, func(stuck []int) {
		if len(stuck) > 0 {
			c.log.Critf("not all resources could be stopped: they may run on both nodes")
		}
		c.becomeOurs(cl&c.stuck()&^c.classOf(c.groups.Jobs.Releases()...), model.HoldNone) // A restarted peer must learn of a failed stop, unless it is being retried.
		if c.standby.working && c.standby.ours && c.standby.state == standbyDone {
			c.standby = standby{}
		}
		if c.state == policy.Stable {
			c.report("")
		}
	})
}

// stuck returns the classes with a group that has failed to stop.
func (c *Policy) stuck() model.Class {
	return c.classOf(c.groups.InState(model.GroupStuck)...)
}

// unreleasable returns the classes that cannot be given up, because all their remaining groups have failed to stop.
func (c *Policy) unreleasable() model.Class {
	return c.stuck() &^ c.classOf(c.groups.InState(model.GroupStarting, model.GroupRunning, model.GroupStopping, model.GroupFailed)...)
}

// classOf is the classes that groups belong to.
func (c *Policy) classOf(groups ...int) (cl model.Class) {
	for _, g := range groups {
		cl |= c.roster.ClassAt(c.roster.Self, g)
	}
	return cl
}

// unowned is the classes that no node holds although both are stable.
func (c *Policy) unowned() model.Class {
	if c.other == nil || !c.quiet() {
		return model.HoldNone
	}
	return model.HoldAll &^ c.held &^ c.other.Claims.Holds.Swap() &^ c.uncleanClasses()
}

// completeAdopted starts what is missing of a class that was found running at the start, or
// that could not be given up, once it is clear that the other node has nothing of it.
func (c *Policy) completeAdopted() {
	again := (c.adopted | c.classOf(slices.DeleteFunc(c.groups.InState(model.GroupStuck), c.groups.StaysStopped)...)) & c.held
	if again == model.HoldNone || !c.atRest() || c.contested {
		return
	}
	alone := c.other == nil || (c.other.DeclaredDead() && c.other.RunsNothing())
	if !alone && !c.quiet() {
		return
	}
	if c.otherHas(again) || c.uncleanClasses()&again != 0 { // The classes must go on counting as leftovers.
		return
	}
	c.took |= c.stuck() & c.held & model.HoldForeign // The peer gets the class back when possible.
	c.took &^= c.adopted & model.HoldLocal           // It no longer counts as leftovers.
	c.adopted = model.HoldNone
	c.gate.Start(c.groupsOf(again), false, func(failed []int) { c.acquired(failed) })
}

// orphanTimers takes a class that no node holds. The foreign class is left to a peer that takes it by itself.
func (c *Policy) orphanTimers() {
	if c.contested && c.quiet() && c.held&c.other.Claims.Holds.Swap() == model.HoldNone {
		c.uncontested() // This node released last, so no report of the peer will follow.
	}
	c.settleForks()
	c.completeAdopted()
	if c.unowned() == model.HoldNone {
		c.orphanAt = time.Time{}
	} else if c.orphanAt.IsZero() {
		// Reports may cross: look again when the next ones have come.
		c.orphanAt = c.clock.Now.Add(2*c.cfg.Keepalive + 500*time.Millisecond)
	}
	// The peer may have taken the class, and its report may have been lost.
	if c.other != nil && (c.other.Missing() > 0 || c.clock.Now.Sub(c.other.HeardAt) > 2*c.cfg.Keepalive) {
		for _, at := range []*time.Time{&c.orphanAt, &c.foreignOrphanAt} {
			if c.clock.Due(*at) {
				*at = c.clock.Now.Add(c.cfg.Keepalive)
			}
		}
	}
	if c.clock.Due(c.orphanAt) {
		c.orphanAt = time.Time{}
		none := c.unowned()
		if none&model.HoldForeign != 0 {
			c.log.Rarely("nobody owns a class", "none foreign", model.Error, "No one owns foreign resources!")
		}
		if none&model.HoldLocal != 0 {
			c.log.Errorf("No one owns our local resources!")
			c.acquireOwn("no one owns them")
			c.report("")
		}
	}
	// Heartbeat 3.0.6 never takes back its own class by itself.
	if c.other == nil || c.other.TakesUnowned() || c.unowned()&model.HoldForeign == 0 {
		c.foreignOrphanAt = time.Time{}
	} else if c.foreignOrphanAt.IsZero() {
		c.foreignOrphanAt = c.clock.Now.Add(rcvdTimeout)
	} else if c.clock.Due(c.foreignOrphanAt) {
		c.foreignOrphanAt = time.Time{}
		c.log.Warnf("%s does not run its own resources: starting them on this node", c.other.Name)
		c.becomeOurs(model.HoldForeign, model.HoldForeign)
		c.gate.Start(c.groupsOf(model.HoldForeign), true, func(failed []int) {
			c.acquired(failed)
			c.report("")
		})
		c.report("")
	}
	if c.clock.Due(c.checkAt) {
		c.checkAt = time.Time{}
		c.settleWithHeartbeat()
	}
}

// PeerReturned handles a peer that was declared dead, but whose incarnation is still alive.
func (c *Policy) PeerReturned(p *roster.Peer) {
	if p.Claims.Known {
		c.before, c.beforeKnown = p.Claims.Holds, true // No failover has happened.
	}
	p.Claims.ReturnedWithClasses()
	c.cancelStandby()
	c.contested = true
	if p.Heartbeatd {
		c.report("partition")
		return
	}
	c.log.Infof("node %s is expected to stop its resources and restart heartbeat; the resources of this node keep running", p.Name)
	c.checkAt = c.clock.Now.Add(partitionWait + 2*c.cfg.Keepalive)
	c.report("")
}

// settleWithHeartbeat ends a partition with a Heartbeat 3.0.6 peer. If that peer has noticed the partition, it restarts within
// seconds. If not (the link failed in one direction), it keeps what it has, and this node must give way.
func (c *Policy) settleWithHeartbeat() {
	p := c.other
	if c.life.InMaintenance() {
		c.checkAt = c.clock.Now.Add(rcvdTimeout)
		return
	}
	if p == nil || !p.Active() || p.Leaving() {
		return
	}
	// The peer still holds what it held, and reports that only when askHolding prompts it.
	if !p.Claims.Known && !c.beforeKnown {
		c.askHolding()
		c.checkAt = c.clock.Now.Add(rcvdTimeout)
		return
	}
	if !p.Claims.Known {
		p.Claims.StillHolds(c.before)
	}
	c.contested = false
	if lose := c.classesLostUnnoticed(); lose != model.HoldNone && c.state == policy.Stable {
		c.log.Critf("node %s did not notice the partition: %s stops the resources that it took over", p.Name, c.cfg.Node)
		c.drop(lose)
	}
}
