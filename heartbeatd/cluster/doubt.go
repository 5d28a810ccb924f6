package cluster

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/member"
)

// This file is about a run of the other node that ended without saying goodbye and was
// followed by another one within the dead time. A machine that crashed and booted runs
// nothing. A daemon that was killed and started again leaves its scripts' services behind,
// and a node of 3.0.6 then reports that it holds nothing. From outside both look the same.
// Two runs of ours need no doubt: the second one asks the scripts.

// doubtWait is how long the new run may take to say what it holds.
const doubtWait = 30 * time.Second

// doubt records what an earlier incarnation of a peer may have left running without the current one knowing it.
type doubt struct {
	classes Class     // These are seen from the peer. HoldNone means that there is no doubt.
	gen     uint64    // This is the last incarnation that may have left them.
	until   time.Time // The current incarnation must have reported them by this time.
}

// noteDoubt records what the incarnation of p that has just ended may have left running.
func (p *peer) noteDoubt(now time.Time) {
	lost, gen := lostBy(p)
	p.doubt = doubt{classes: lost, gen: gen}
	if lost != HoldNone {
		p.doubt.until = now.Add(doubtWait)
	}
}

// lostBy is what the run of p that has just ended may have left running, in p's own words.
func lostBy(p *peer) (cl Class, gen uint64) {
	r := &p.res
	cl, gen = p.doubt.classes, p.doubt.gen
	if p.runsNothing() {
		return HoldNone, 0
	}
	if p.prev.ours && p.ours {
		return cl, gen
	}
	ended := r.holds
	switch {
	case p.status == StatusDead, !r.known && p.status == StatusActive:
		ended = HoldAll // it may have taken over what it believed lost; or it never told
	case ended == HoldNone && r.mayHold && cl == HoldNone:
		ended = HoldAll // it was releasing
	}
	if ended != HoldNone {
		cl, gen = cl|ended, p.prev.gen
	}
	return cl, gen
}

// doubtful is the classes, seen from here, that may run on the other node although it
// reports none of them. Without fencing nothing can be done about that.
func (c *classic) doubtful() Class {
	if c.other == nil || !c.n.cfg.Fencing {
		return HoldNone
	}
	return c.other.doubt.classes.swap()
}

// judgeLost compares what the new run reports with what the old one held, when the new
// one is stable or has had its time. What it reports it has found; the rest is in doubt.
func (c *classic) judgeLost(late bool) {
	n, p := c.n, c.other
	if late {
		p.doubt.until = time.Time{}
	}
	if p.doubt.classes == HoldNone || p.status == StatusDead || !c.state.negotiates() {
		return // the dead are reset anyway
	}
	r := &p.res
	if r.known {
		p.doubt.classes &^= r.holds
	}
	if p.doubt.classes == HoldNone {
		c.trusted()
		return
	}
	if !r.known || !r.stable {
		if !late {
			return
		}
	}
	p.doubt.until = time.Time{}
	if !n.cfg.Fencing {
		n.log(Crit, "node %s restarted without a clean shutdown: the resources that it held (%s) may still run there, and from now on also on %s; only fencing could rule that out",
			p.name, p.doubt.classes, n.cfg.Node)
		p.doubt.classes = HoldNone
		return
	}
	if s := p.Fence(); s != nil && s.Generation >= p.doubt.gen {
		return // its reset is under way
	}
	n.log(Crit, "node %s restarted without a clean shutdown: the resources that it held (%s) may still run there, so it will be fenced", p.name, p.doubt.classes)
	n.fence.start(p)
}

// trusted: the other node runs nothing but what it says.
func (c *classic) trusted() {
	c.other.doubt = doubt{}
	c.other.Apply(member.FenceEnded)
	if c.state == resRcvd && c.other.res.stable {
		c.startDone("T_RESOURCES(them)")
	}
}

// wasReset: what runs up to gen left behind is gone.
func (c *classic) wasReset(p *peer, gen uint64) {
	switch {
	case p.doubt.classes == HoldNone:
	case gen >= p.doubt.gen:
		c.trusted()
	default:
		c.judgeLost(false)
	}
}
