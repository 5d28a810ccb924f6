package classic

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

func (c *Policy) Holds(g int) bool { return c.held&c.classOf(g) != 0 }

// unaccounted returns the classes that the peer may run although its reports do not list them.
func (c *Policy) unaccounted() model.Class {
	if p := c.other; !p.Alive() || !p.HasReported() || p.Leaving() {
		return model.HoldAll
	}
	return c.uncleanClasses()
}

func (c *Policy) MayRun(p *roster.Peer, g int) bool {
	cl := c.classOf(g)
	// A peer whose daemon was stopped in maintenance mode keeps exactly what it ran then.
	return c.otherHas(cl) || (!p.Unmanaged() && c.unaccounted()&cl != 0)
}

// FailedClaims exist because the claim on a class outlasts a failed start.
func (c *Policy) FailedClaims() []int {
	return slices.DeleteFunc(c.groupsOf(c.held), func(g int) bool { return c.groups.Here[g].State != model.GroupFailed })
}

func (c *Policy) SendsReports() bool { return true }

func (c *Policy) Owner(g int) (model.Ownership, string) {
	cl := c.classOf(g)
	moves := model.HoldNone
	if s := c.standby; s.state != standbyNot {
		if moves = s.class; !s.ours {
			moves = moves.Swap()
		}
	}
	switch {
	case c.state != policy.Stable || moves&cl != 0:
		return model.Unsettled, ""
	case c.held&cl != 0 && c.groups.Here[g].State == model.GroupRunning && c.other != nil && c.other.Claims.Known && c.reports.StoppedElsewhere(g):
		return model.Ours, "" // The peer may keep other groups of the class for long, after a failed stop.
	case c.contested:
		return model.Unsettled, ""
	case c.held&cl != 0 && c.otherAlive() && c.otherHas(cl):
		return model.Unsettled, "" // both have it
	case c.held&cl != 0, c.other == nil:
		return model.Ours, ""
	case c.other.Status == model.StatusDead:
		return model.Unsettled, "" // The peer has not been fenced yet.
	}
	return model.Theirs, c.other.Name
}

func (c *Policy) StartEnded(failed []int) {
	c.acquired(failed)
	if len(failed) > 0 && c.state == policy.Stable {
		c.report("")
	}
}

func (c *Policy) ReportsRunning(p *roster.Peer, g int) bool { return p.HoldsStably(c.classOf(g)) }
func (c *Policy) PeerOwns(_ *roster.Peer, g int) bool       { return c.otherHas(c.classOf(g)) }
func (c *Policy) TookOver(g int) bool                       { return c.took&c.classOf(g) != 0 }

// AsGroups returns what this node holds, for the change to per-group failover.
func (c *Policy) AsGroups() (list []policy.HeldGroup) {
	for g := range c.groups.Here {
		class, state := c.classOf(g), c.groups.Here[g].State
		stoppedOnPurpose := state == model.GroupStopped && c.held&^c.adopted&class != 0 && !c.roster.MayRunOn(c.other, g)
		if took := c.took&class != 0; state.Runs() || stoppedOnPurpose {
			list = append(list, policy.HeldGroup{Group: g, Took: took, Pinned: class == model.HoldForeign && !took})
		}
	}
	return list
}

// Adopt continues with the classes of the per-group policy.
func (c *Policy) Adopt(held, took, incomplete model.Class) {
	c.classes = classes{held, took, incomplete}
}

func (c *Policy) Describe() policy.Summary {
	s := policy.Summary{Phase: c.state.String(), Stable: c.settled(), Holds: map[string]model.Class{c.cfg.Node: c.held}, Owners: map[int]string{}}
	if c.standby.state != standbyNot {
		s.Standby = c.standby.state.String() + " " + c.standby.class.String()
	}
	p := c.other
	if p == nil {
		return s
	}
	s.InDoubt, s.Contested = c.uncleanClasses() != model.HoldNone, c.contested
	if p.Claims.Known || p.Status == model.StatusDead {
		s.Holds[p.Name] = p.Claims.Holds
	}
	for g := range c.cfg.Groups {
		if p.Alive() && p.Claims.Holds&c.roster.ClassAt(p, g) != 0 {
			s.Owners[g] = p.Name
		}
	}
	return s
}

// StopEnded ends the transition that classic reports while it stops a group.
func (c *Policy) StopEnded() {
	if c.state.Negotiates() {
		c.report("")
	}
}
