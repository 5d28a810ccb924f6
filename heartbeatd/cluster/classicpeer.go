package cluster

import (
	"time"

	"example.org/classicha.git/heartbeatd/message"
)

// This file is what becomes of the other node: it dies, leaves, restarts, comes up.

// otherAlive reports whether the cluster has a second node, and that node is alive.
func (c *classic) otherAlive() bool { return c.other != nil && c.other.alive() }

func (c *classic) mayHold(p *peer) bool {
	if p.shutDown() {
		return false
	}
	if p.doubt.classes != HoldNone {
		return true
	}
	// Only a node that was stable without anything while we hold everything surely runs
	// nothing: a starting one, or one whose last words are missing, may have begun.
	idle := p.settled() && p.res.holdsNothing()
	return !idle || c.held != HoldAll || c.standby.state != standbyNot || p.Missing() > 0
}

// takeOver: the other is dead and either fenced or known to hold nothing.
func (c *classic) takeOver(p *peer) {
	r := &p.res
	if r.known {
		c.before, c.told = r.holds, true
	}
	r.forget()
	r.stable, p.doubt = true, doubt{}
	if c.state == resInit || c.state == resShutdown {
		return
	}
	c.cancelStandby()
	was := c.state
	took := c.becomeSole()
	if took == HoldNone && was == resStable {
		return
	}
	t := &takeover{took: took}
	c.takeover = t
	t.job = c.n.jobs.gate.start(c.groups(took), true, func(failed []int) {
		c.acquired(failed)
		c.initialDone("mach_down")
		if t.cancelled {
			c.report("")
			return
		}
		if c.state == resStable && c.standby.state == standbyNot {
			c.report("req_our_resources()")
			c.n.send(message.New("t", "resource", "rsc_hold", "foreign", "info", "mach_down"))
			c.n.log(Info, "mach_down takeover complete.")
		}
		if was != resStable {
			c.n.log(Info, "local resource transition completed.")
		}
	})
	if was != resStable {
		c.report("")
	}
}

// left: the other released everything and stops.
func (c *classic) left(p *peer) {
	p.res.forget()
	p.res.known, p.res.stable, p.doubt = true, true, doubt{}
	if c.state == resInit || c.state == resShutdown || c.n.shutdown.phase != running {
		return
	}
	c.cancelStandby()
	if c.held == HoldAll || c.n.handsOff() {
		c.report("")
		return
	}
	c.n.log(Info, "Resources being acquired from %s.", p.name)
	c.n.log(Info, "acquire all HA resources (standby).")
	c.n.jobs.gate.start(c.groups(c.becomeSole()), true, func(failed []int) {
		c.acquired(failed)
		c.n.log(Info, "all HA resource acquisition completed (standby).")
		c.n.log(Info, "Standby resource acquisition done [all].")
		c.initialDone("mach_down")
		if c.state == resStable && c.standby.state == standbyNot {
			if p.shutDown() { // a new run of it would take that for the end of a hand-over which this node has just asked for
				c.n.send(message.New("t", "ask_resources", "rsc_hold", "all", "info", "done"))
			}
			c.report("")
			c.n.send(message.New("t", "resource", "rsc_hold", "foreign", "info", "mach_down"))
			c.n.log(Info, "mach_down takeover complete.")
		}
	})
}

// restarted: the other runs anew. What its old run held is gone, or it will say.
func (c *classic) restarted(p *peer) {
	p.noteDoubt(c.n.now)
	c.cancelStandby()
	mayHold := p.res.mayHold || p.res.holds != HoldNone
	p.res.forget()
	p.res.mayHold = mayHold
	c.checkAt, c.before, c.told = time.Time{}, HoldNone, false
}

// proved: it is asked for what it holds.
func (c *classic) proved(p *peer) {
	switch c.state {
	case resInit, resShutdown:
	default:
		c.askHolding()
		c.askAt = c.n.now.Add(askEvery)
	}
}

func (c *classic) becameActive(p *peer) {
	// A starting node reports by itself. One that came back from a partition, or restarted
	// behind one, must be asked.
	c.askAt = c.n.now.Add(askEvery)
	c.failbackAt = c.n.now.Add(time.Second)
	if len(c.failedKeys()) > 0 && c.giveUpAt.IsZero() {
		c.giveUpAt = c.n.now.Add(giveUpDelay)
	}
}
