package classic

import (
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file handles a peer that dies, leaves, restarts or becomes active.

// otherAlive reports whether the cluster has a second node, and that node is alive.
func (c *Policy) otherAlive() bool { return c.other != nil && c.other.Alive() }

func (c *Policy) MayHold(p *roster.Peer) bool {
	if p.ShutDown() {
		return false
	}
	if p.Unclean.Classes != model.HoldNone {
		return true
	}
	// The peer surely runs nothing only if it was stable and held nothing while this node holds everything. A peer that was
	// starting, or whose last messages are missing, may have started a group.
	idle := p.Settled() && p.Claims.HoldsNothing()
	return !idle || c.held != model.HoldAll || c.standby.state != standbyNot || p.Missing() > 0
}

// TakeOver starts the failover from a dead peer that has been fenced or is known to hold nothing.
func (c *Policy) TakeOver(p *roster.Peer) {
	r := &p.Claims
	if r.Known {
		c.before, c.beforeKnown = r.Holds, true
	}
	r.ClassesTakenOver()
	p.Unclean.End()
	if c.state == policy.Init || c.state == policy.Shutdown {
		return
	}
	c.cancelStandby()
	was := c.state
	took := c.becomeSole()
	if took == model.HoldNone && was == policy.Stable {
		return
	}
	t := &takeover{took: took}
	c.takeover = t
	t.job = c.gate.Start(c.groupsOf(took), true, func(failed []int) {
		c.acquired(failed)
		c.initialDone("mach_down")
		if t.cancelled {
			c.report("")
			return
		}
		if c.state == policy.Stable && c.standby.state == standbyNot {
			c.report("req_our_resources()")
			c.out.Send(message.New("t", "resource", "rsc_hold", "foreign", "info", "mach_down"))
			c.log.Infof("mach_down takeover complete.")
		}
		if was != policy.Stable {
			c.log.Infof("local resource transition completed.")
		}
	})
	if was != policy.Stable {
		c.report("")
	}
}

// PeerLeft takes the classes of a peer that has released everything and is stopping.
func (c *Policy) PeerLeft(p *roster.Peer) {
	p.Claims.ReleasedAllClasses()
	p.Unclean.End()
	if c.state == policy.Init || c.state == policy.Shutdown || c.life.Stopping() {
		return
	}
	c.cancelStandby()
	if c.held == model.HoldAll || c.life.InMaintenance() {
		c.report("")
		return
	}
	c.log.Infof("Resources being acquired from %s.", p.Name)
	c.log.Infof("acquire all HA resources (standby).")
	c.gate.Start(c.groupsOf(c.becomeSole()), true, func(failed []int) {
		c.acquired(failed)
		c.log.Infof("all HA resource acquisition completed (standby).")
		c.log.Infof("Standby resource acquisition done [all].")
		c.initialDone("mach_down")
		if c.state == policy.Stable && c.standby.state == standbyNot {
			if p.ShutDown() { // A new incarnation would mistake this for the end of a switchover that this node has just requested.
				c.out.Send(message.New("t", "ask_resources", "rsc_hold", "all", "info", "done"))
			}
			c.report("")
			c.out.Send(message.New("t", "resource", "rsc_hold", "foreign", "info", "mach_down"))
			c.log.Infof("mach_down takeover complete.")
		}
	})
}

// PeerRestarted forgets the claims of the previous incarnation. The new one will report what it still holds.
func (c *Policy) PeerRestarted(p *roster.Peer) {
	p.NoteRestart(c.clock.Now)
	c.cancelStandby()
	p.Claims.RestartedWithClasses()
	c.checkAt, c.before, c.beforeKnown = time.Time{}, model.HoldNone, false
}

// PeerProved requests a report from the peer.
func (c *Policy) PeerProved(p *roster.Peer) {
	switch c.state {
	case policy.Init, policy.Shutdown:
	default:
		c.askHolding()
		c.askAt = c.clock.Now.Add(policy.AskEvery)
	}
}

func (c *Policy) PeerActive(p *roster.Peer) {
	// A starting peer reports by itself. One that has returned from a partition, or restarted during one, needs a request.
	c.askAt = c.clock.Now.Add(policy.AskEvery)
	c.failbackAt = c.clock.Now.Add(time.Second)
	if len(c.failedKeys()) > 0 && c.giveUpAt.IsZero() {
		c.giveUpAt = c.clock.Now.Add(giveUpDelay)
	}
}

func (c *Policy) FenceRank(p *roster.Peer) arbiter.Rank {
	all := c.classOf(c.groupsOf(model.HoldAll)...) // a class without groups is held, too
	ours, theirs := c.serving(c.held, c.groups.Letters())&all, c.serving(p.Claims.Holds.Swap(), p.Report.Runs)&all
	return arbiter.Classes{
		Second: c.roster.Self.Index > p.Index, Serves: ours != model.HoldNone,
		ServesAll:     all != model.HoldNone && ours == all && theirs == model.HoldNone,
		PeerServesAll: all != model.HoldNone && theirs == all && c.settled() && p.ReportsStable(),
	}.Rank()
}

// serving returns the held classes in which a group may run: the operator may have stopped all groups of a class. A node that
// does not report its group states counts as serving all that it holds.
func (c *Policy) serving(held model.Class, runs string) (serves model.Class) {
	for g := range runs {
		if !strings.ContainsRune(model.IdleLetters, rune(runs[g])) {
			serves |= c.classOf(g)
		}
	}
	if runs == "" {
		return held
	}
	return held & serves
}

// SurvivedFence cancels a failover that has not begun. One that has begun is resolved as after a partition.
func (c *Policy) SurvivedFence(p *roster.Peer) {
	t := c.takeover
	if t == nil || !c.groups.Jobs.Waits(t.job) {
		return
	}
	c.log.Warnf("the groups that %s holds are not taken over", p.Name)
	t.cancelled = true
	c.groups.Cancel(t.job)
	c.becomeFree(t.took)
}
