package cluster

import (
	"time"

	"example.org/classicha.git/heartbeatd/internal/arbiter"
)

// This file asks the fence device of a silent peer whether that peer has power (stonith_sequence status-off-on).

// statusCall is the last ProbeFence of a node.
type statusCall struct {
	id    uint64 // It is 0 once the call has ended.
	began time.Time
	off   bool
}

// offAt returns when the call began that has found p off, or zero if p has been heard since.
func (p *peer) offAt() time.Time {
	if c := p.fencing.probe; c.off && c.began.After(p.heardAt) {
		return c.began
	}
	return time.Time{}
}

// probeAt returns when the device of p is asked although p is not dead yet. Zero means never.
func (f *fencing) probeAt(p *peer) time.Time {
	n, c := f.n, p.fencing.probe
	switch {
	case !n.cfg.FenceInSteps || n.cfg.FenceDelay == 0 || len(n.peers) != 2 || !f.enabled():
	case !p.alive() || !n.members.deadtimeApplies(p) || n.fencePending(p):
	case c.id == 0 && p.fencing.agent == 0 && c.began.Before(p.heardAt):
		return arbiter.ProbeTime(p.heardAt, n.cfg.Keepalive, n.cfg.Deadtime)
	}
	return time.Time{}
}

// probe returns the ID of a running status call, and starts one if there is none: many devices allow only one login.
func (f *fencing) probe(p *peer) uint64 {
	if p.fencing.probe.id == 0 {
		f.lastID++
		p.fencing.probe = statusCall{id: f.lastID, began: f.n.now}
		f.n.do(ProbeFence{Node: p.name, ID: f.lastID})
	}
	return p.fencing.probe.id
}

// ended takes the result of any agent. After fencing, the node is powered on again or its state is unknown.
func (c *statusCall) ended(ev FenceDone) {
	if c.off = false; c.id == ev.ID {
		c.id, c.off = 0, ev.OK && ev.Off
	}
}
