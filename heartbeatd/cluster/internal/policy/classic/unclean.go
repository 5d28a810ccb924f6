package classic

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/model"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
)

// This file is about a run of the other node that ended without saying goodbye and was
// followed by another one within the dead time. A machine that crashed and booted runs
// nothing. A daemon that was killed and started again leaves its scripts' services behind,
// and a node of 3.0.6 then reports that it holds nothing. From outside both look the same.
// Two runs of ours need no doubt: the second one asks the scripts.

// doubtful is the classes, seen from here, that may run on the other node although it
// reports none of them. Without fencing nothing can be done about that.
func (c *Policy) doubtful() model.Class {
	if c.other == nil || !c.cfg.Fencing {
		return model.HoldNone
	}
	return c.other.Unclean.Classes.Swap()
}

// checkUncleanRestart compares what the new run reports with what the old one held, when the new
// one is stable or has had its time. What it reports it has found; the rest is in doubt.
func (c *Policy) checkUncleanRestart(late bool) {
	p := c.other
	if late {
		p.Unclean.Until = time.Time{}
	}
	if p.Unclean.Classes == model.HoldNone || p.Status == model.StatusDead || !c.state.Negotiates() {
		return // the dead are reset anyway
	}
	r := &p.Claims
	if r.Known {
		p.Unclean.Classes &^= r.Holds
	}
	if p.Unclean.Classes == model.HoldNone {
		c.trusted()
		return
	}
	if !r.Known || !r.Stable {
		if !late {
			return
		}
	}
	p.Unclean.Until = time.Time{}
	if !c.cfg.Fencing {
		c.log.Critf("node %s restarted without a clean shutdown: the resources that it held (%s) may still run there, and from now on also on %s; only fencing could rule that out",
			p.Name, p.Unclean.Classes, c.cfg.Node)
		p.Unclean.Classes = model.HoldNone
		return
	}
	if s := p.Fence(); s != nil && s.Generation >= p.Unclean.Gen {
		return // its reset is under way
	}
	c.log.Critf("node %s restarted without a clean shutdown: the resources that it held (%s) may still run there, so it will be fenced", p.Name, p.Unclean.Classes)
	c.failover.Fence(p)
}

// trusted: the other node runs nothing but what it says.
func (c *Policy) trusted() {
	c.other.Unclean = roster.UncleanRestart{}
	c.other.Apply(member.FenceEnded)
	if c.state == policy.Received && c.other.Claims.Stable {
		c.startDone("T_RESOURCES(them)")
	}
}

// WasFenced: what runs up to gen left behind is gone.
func (c *Policy) WasFenced(p *roster.Peer, gen uint64) {
	switch {
	case p.Unclean.Classes == model.HoldNone:
	case gen >= p.Unclean.Gen:
		c.trusted()
	default:
		c.checkUncleanRestart(false)
	}
}
