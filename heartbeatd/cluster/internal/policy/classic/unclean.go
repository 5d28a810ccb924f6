package classic

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// This file handles a peer that restarts within deadtime without a clean shutdown. After a crash and a boot it runs nothing.
// After a killed daemon its services still run, yet Heartbeat 3.0.6 reports that it holds nothing. Both cases look the same from
// here. If both incarnations are heartbeatd, the report is reliable, because the new one checks its resources.

// uncleanClasses is the classes, seen from here, that may run on the other node although it
// reports none of them. Without fencing nothing can be done about that.
func (c *Policy) uncleanClasses() model.Class {
	if c.other == nil || !c.cfg.Fencing {
		return model.HoldNone
	}
	return c.other.Unclean.Classes.Swap()
}

// checkUncleanRestart compares what the peer's new incarnation reports with what the old one held, once the new one is stable or
// has timed out (late). A class that it does not report may still run there.
func (c *Policy) checkUncleanRestart(late bool) {
	p := c.other
	if late {
		p.Unclean.StopWaiting()
	}
	if p.Unclean.Classes == model.HoldNone || p.Status == model.StatusDead || !c.state.Negotiates() {
		return // A dead peer is fenced anyway.
	}
	r := &p.Claims
	if r.Known {
		p.Unclean.Explained(r.Holds)
	}
	if p.Unclean.Classes == model.HoldNone {
		c.clearUnclean()
		return
	}
	if !r.Known || !r.Stable {
		if !late {
			return
		}
	}
	p.Unclean.StopWaiting()
	if !c.cfg.Fencing {
		c.log.Critf("node %s restarted without a clean shutdown: the resources that it held (%s) may still run there, and from now on also on %s; only fencing could rule that out",
			p.Name, p.Unclean.Classes, c.cfg.Node)
		p.Unclean.Explained(p.Unclean.Classes)
		return
	}
	if s := p.Fence(); s != nil && s.Generation >= p.Unclean.Gen {
		return // The peer is already being fenced.
	}
	c.log.Critf("node %s restarted without a clean shutdown: the resources that it held (%s) may still run there, so it will be fenced", p.Name, p.Unclean.Classes)
	c.failover.Fence(p)
}

// clearUnclean records that the peer runs only what it reports.
func (c *Policy) clearUnclean() {
	c.other.Unclean.End()
	c.other.Apply(member.FenceEnded)
	if c.state == policy.Received && c.other.Claims.Stable {
		c.startDone("T_RESOURCES(them)")
	}
}

// WasFenced records that the leftovers of all incarnations up to gen are gone.
func (c *Policy) WasFenced(p *roster.Peer, gen uint64) {
	switch {
	case p.Unclean.Classes == model.HoldNone:
	case gen >= p.Unclean.Gen:
		c.clearUnclean()
	default:
		c.checkUncleanRestart(false)
	}
}
