package classic

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/copies"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy/fitness"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// mayGive reports whether a switchover to the peer can begin now.
func (c *Policy) mayGive() bool { return c.quiet() && !c.failover.BeingFenced(c.other) }

func (c *Policy) SwitchTarget(g int, acceptable func(*roster.Peer) bool) *roster.Peer {
	class := c.classOf(g)
	if !c.movable(class) || !acceptable(c.other) {
		return nil
	}
	return c.other
}

func (c *Policy) SwitchOver(g int, _ *roster.Peer) {
	c.out.Send(message.New("t", "ask_resources", "rsc_hold", c.classOf(g).String(), "info", "me"))
}

// displaced returns the class that auto_failback shall return later, if the peer releases offered now: its own groups, when it
// lacks carrier for them. Like the result, offered is seen from this node.
func (c *Policy) displaced(offered model.Class) model.Class {
	if c.cfg.AutoFailback != model.FailbackOn || !c.carriers.Lacks(c.other.Index, c.groupsOf(model.HoldForeign)...) {
		return model.HoldNone
	}
	return offered & model.HoldForeign
}

// refusesBlindFailback is true for a failback to this node while it lacks carrier, from a peer that cannot know that.
// class is seen from the peer.
func (c *Policy) refusesBlindFailback(p *roster.Peer, class model.Class) bool {
	failback := class == model.HoldForeign && c.cfg.AutoFailback == model.FailbackOn
	if !failback || c.carriers.Known(p.Index) || !c.carriers.Lacks(c.roster.Self.Index, c.groupsOf(model.HoldLocal)...) {
		return false
	}
	c.log.Rarely("failbacks refused", "failback without carrier", model.Warn, "the failback from %s is refused: an interface of a virtual IP has no carrier on %s", p.Name, c.cfg.Node)
	return true
}

// refusesStale is true for a switchover that would stop a group which this node must not start. class is seen from the peer.
func (c *Policy) refusesStale(p *roster.Peer, class model.Class) bool {
	why, resource := c.storage.StaleCopy(c.groupsOf(class.Swap())...)
	if fact, _ := why.Parts(); why != "" {
		c.log.Rarely("switchovers refused", "stale copy", model.Warn, "the switchover from %s is refused: %s", p.Name, fact.AboutMirror(p.Name, resource))
	}
	return why != ""
}

// fieldStale is in a standby request that only a stale copy has caused. auto_failback undoes it once the mirror is in sync.
const fieldStale = "hbd_stale"

// MayGiveUp is false if the peer is barred from a group of the class, unless its copy is the only one that can be forced.
func (c *Policy) MayGiveUp(g int) bool {
	return c.movable(c.classOf(g)) && !c.clock.Now.Before(c.groups.Here[g].Evacuation.Retry.At) && !slices.ContainsFunc(c.storage.Tracked(), func(m *copies.Mirror) bool {
		return m.Peer.Barred && !m.MissesNewerDisk() && slices.Contains(c.Together(g), c.cfg.Layout.GroupIndex(m.Group))
	})
}

func (c *Policy) GiveUp(g int) {
	for _, o := range c.Together(g) {
		c.groups.Here[o].Evacuation.Retry.Failed(c.clock.Now) // A peer that cannot start the class sends it back.
	}
	request := message.New("t", "ask_resources", "rsc_hold", c.classOf(g).String(), "info", "me")
	if why, _ := c.storage.StaleCopy(g); why != "" {
		request.Set(fieldStale, "1")
	}
	c.out.Send(request)
}

// FailsBack reports whether auto_failback will return group i, which was taken over from its preferred node.
func (c *Policy) FailsBack(i int) bool {
	cl := c.classOf(i)
	if c.cfg.AutoFailback != model.FailbackOn || c.other == nil {
		return false
	}
	return c.held&c.took&cl&model.HoldForeign != 0 || c.other.Claims.Took.Swap()&cl&model.HoldLocal != 0
}

func (c *Policy) Together(g int) []int { return c.groupsOf(c.classOf(g)) }

// CanLeave reports whether the peer can take the whole class of group g.
func (c *Policy) CanLeave(g int) bool {
	p, cl := c.other, c.classOf(g)
	if !c.movable(cl) || p.InMaintenance() {
		return false
	}
	if !p.Heartbeatd && c.offers[g] == p.Generation() {
		return false // Heartbeat 3.0.6 does not report failed services, so each incarnation gets one offer.
	}
	for _, o := range c.Together(g) {
		if c.fitness.Of(p, o).Grade == fitness.Unfit || c.fitness.HasFailureMark(p, o) && !c.services.Offers(p.Index, o) || c.roster.ReportedState(p, o) == model.GroupFailed {
			return false
		}
	}
	return true
}

// Leave moves the class of a failed service as hb_standby would. The class stays on the peer until the operator moves it, or its
// preferred node restarts.
func (c *Policy) Leave(g int) {
	if !c.other.Heartbeatd { // A heartbeatd peer reports its failed services, which decide about another offer.
		c.offers[g] = c.other.Generation()
	}
	c.out.Send(message.New("t", "ask_resources", "rsc_hold", c.classOf(g).String(), "info", "me"))
}

func (c *Policy) IsLastCandidate(g int) bool {
	return c.other != nil && c.offers[g] == c.other.Generation()
}

// movable reports whether this node alone holds the class, and could release it now.
func (c *Policy) movable(class model.Class) bool {
	return c.held&class != 0 && !c.contested && c.mayGive() && !c.otherHas(class)
}

func (c *Policy) CanRelease(class model.Class) (holds, now bool) {
	if c.held&class == model.HoldNone {
		return false, false
	}
	return true, c.mayGive() && (class != model.HoldForeign || c.fitness.MayFailBack(c.other, c.groupsOf(model.HoldForeign)))
}

func (c *Policy) StartAgain(g int) bool {
	class := c.classOf(g)
	switch w, _ := c.Owner(g); {
	case w == model.Unsettled:
		return false
	case w == model.Ours:
		delete(c.offers, g)
		c.groups.RepeatFailed(g)
	case !c.quiet() || c.roster.ReportedState(c.other, g) == model.GroupStarting:
		return false
	case c.roster.ReportedState(c.other, g) == model.GroupFailed && c.storage.MirrorsWith(g).Promotable() && !c.carriers.Lacks(c.roster.Self.Index, c.groupsOf(class)...):
		delete(c.offers, g)
		c.out.Send(message.New("t", "hb_takeover", "rsc_hold", class.String()))
	}
	return true
}
