package classic

import (
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// report sends the classes that this node holds.
func (c *Policy) report(info string) {
	stable := c.state == policy.Stable && c.standby.state == standbyNot && !c.groups.Jobs.Releasing()
	held := c.held
	if c.standby.state == standbyNot {
		held |= c.classOf(c.groups.Jobs.Releases()...) // A peer that is just starting does not know of the switchover.
	}
	if c.state == policy.Shutdown {
		held, info = model.HoldNone, "shutdown"
	}
	c.sentClients = c.clients()
	m := policy.NewReport(held, stable, info)
	m.Set("hbd_took", c.reportedTook().String())
	if f := c.failedKeys(); f != "" {
		m.Set("hbd_failed", f)
	}
	c.out.Send(m)
}

// failedKeys lists the groups that could not be started here.
func (c *Policy) failedKeys() string {
	return strings.Join(c.cfg.KeysOf(c.groups.InState(model.GroupFailed)), " ")
}

func (c *Policy) Starting(p *roster.Peer, m *message.Message) {
	if p == c.roster.Self {
		return
	}
	if !c.roster.AcceptReport(p, m) {
		return
	}
	if c.state == policy.Init {
		// The peer gets its answer when this node sends its own "starting".
		c.log.Rarely("starting too early", "early", model.Debug, "received a \"starting\" message from %s before communication was up on this node", p.Name)
		p.Claims.Expire()
		return
	}
	c.cancelStandby()
	p.Claims.Starting()
	if c.state == policy.Starting {
		c.state = policy.BothStarting
	}
	c.report("")
}

func (c *Policy) Resource(p *roster.Peer, m *message.Message) {
	if c.state == policy.Init || c.state == policy.Shutdown {
		if p != c.roster.Self {
			c.note(p, m)
		}
		return
	}
	if c.state == policy.Starting || c.state == policy.BothStarting {
		c.becomeReceived()
	}
	if p == c.roster.Self {
		return
	}
	was := p.Claims.Stable
	c.note(p, m)
	if m.Get("info") == "partition" {
		c.report("")
	}
	if p.Claims.Stable && !was {
		c.log.Infof("remote resource transition completed.")
		if c.state == policy.Stable {
			c.report("")
		}
	}
	if p.Claims.Stable && c.standby.promised() {
		// The peer has cancelled its request, or the request was an old one.
		c.endStandby()
	}
	if s := c.standby; p.Claims.Stable && s.released() && s.asked {
		switch {
		case p.Heartbeatd:
			// Either this report has overtaken the peer's "done", or the peer is not taking the class and the preferred node
			// takes it back.
			c.endStandby()
		case p.Claims.Holds.Swap()&s.class == s.class && s.deadline.After(c.clock.Now.Add(StandbyReply)):
			// Heartbeat 3.0.6 sends this report before or after its "done", which may be lost for good.
			c.standby.deadline = c.clock.Now.Add(StandbyReply)
		}
	}
	c.checkUncleanRestart(false)
	if c.state == policy.Received && (p.Claims.Stable || c.bothStarting(p)) && c.uncleanClasses()&model.HoldLocal == 0 {
		c.startDone("T_RESOURCES(them)")
	}
	if p.Claims.Stable && !was {
		c.considerFailback()
	}
	c.audit(p)
}

// bothStarting reports whether the peer is a heartbeatd that is starting too, and whose claims leave nothing to wait for.
// Heartbeat 3.0.6 waits ten seconds here.
func (c *Policy) bothStarting(p *roster.Peer) bool {
	if !p.Active() || !p.Negotiates() {
		return false
	}
	if c.held&model.HoldLocal != 0 || c.otherHas(model.HoldLocal) {
		return true // nothing to take
	}
	return p.Claims.HoldsNothing()
}

// note records a report of the other node.
func (c *Policy) note(p *roster.Peer, m *message.Message) {
	r := p.Claims
	hold, ok := model.ParseClass(m.Get("rsc_hold"))
	if !ok {
		return
	}
	if m.Get("rtype") == "full" {
		r.Holds = hold
	} else {
		r.Holds |= hold
	}
	r.Known = true
	r.Took, _ = model.ParseClass(m.Get("hbd_took"))
	r.Failed = strings.Fields(m.Get("hbd_failed"))
	info := m.Get("info")
	if info == "shutdown" {
		p.Apply(member.ShutdownBegun)
		r.Stable = false
	}
	if info == "standby" && c.standby.state == standbyOther {
		c.standby.deadline = c.clock.Now.Add(standbyRun) // it has begun to release
	}
	if s, ok := m.Lookup("isstable"); ok && info != "shutdown" && !p.State().Releasing() {
		r.Stable = s == "1"
	}
	if c.cfg.Mutated(mutation.IgnoreIsStable) {
		r.Stable = true
	}
	switch {
	case r.Holds != model.HoldNone:
		r.MayHold = true
	case r.Stable:
		r.MayHold = false
	case info == "" && !p.Leaving() && c.standby.state == standbyNot:
		// A starting node that never held anything.
		if !r.EverHeld {
			r.MayHold = false
		}
	}
	if r.Holds != model.HoldNone {
		r.EverHeld = true
	}
	p.Claims.Reported(r)
	if !r.Stable && p.Heartbeatd && c.askAt.IsZero() {
		c.askAt = c.clock.Now.Add(askUnstable)
	}
}

// Message discards the requests of legacy mode. Otherwise they would reach rc.d scripts, which would start and stop groups
// without the policy.
func (c *Policy) Message(p *roster.Peer, t string, m *message.Message) bool {
	return t == "ip-request" || t == "ip-request-resp" || t == policy.TypeOverheard
}

// askHolding prompts the peer to report what it holds. Heartbeat 3.0.6 answers only a node that starts or becomes stable.
func (c *Policy) askHolding() {
	switch {
	case c.state != policy.Stable:
		c.out.Send(message.New("t", "starting", model.FieldHeartbeatd, "1"))
		return
	case c.other.Heartbeatd:
		c.report("partition")
		return
	}
	c.out.Send(policy.NewReport(c.held, false, ""))
	c.report("")
}
