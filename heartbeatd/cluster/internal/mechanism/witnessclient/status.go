package witnessclient

import (
	"fmt"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// This file describes the witness for the status, the log and the alerts.

// Status is what the last answer has shown.
type Status struct {
	Up, Votes bool
	Holder    string
	Latency   time.Duration
}

// Status returns the state of the witness.
func (c *Client) Status() Status {
	up := c.Reachable() && !c.lastAnswer.IsZero()
	return Status{Up: up, Votes: up && c.recovering.IsZero(), Holder: c.holder, Latency: c.latency}
}

// ReportOutage logs the beginning and the end of an outage of the witness, and sends the alert.
func (c *Client) ReportOutage() {
	lost := !c.Reachable()
	if lost == c.outageReported {
		return
	}
	c.outageReported = lost
	level, reason := model.Info, "the witness is reachable again"
	if lost {
		level, reason = model.Warn, c.outage()
	}
	c.out.Logf(level, "%s", reason)
	if p := c.facts.Peer(); !p.InContact || c.cfg.First || p.ReachesWitness { // Otherwise the first node sends the alert.
		c.out.AlertWitness(lost, reason)
	}
}

// Troubles lists the reasons why the loss of a node would not be handled properly now.
func (c *Client) Troubles() (list []problem.Trouble) {
	now, p, witness := c.facts.Now(), c.facts.Peer(), c.witness
	add := func(kind, subject, format string, a ...any) {
		list = append(list, problem.Trouble{Kind: kind, Subject: subject, Text: fmt.Sprintf(format, a...)})
	}
	lasts := func(since time.Time) bool { return !since.IsZero() && now.Sub(since) >= c.timeout() }
	switch {
	case c.isBucket() && (!c.Reachable() || c.firstAnswer.IsZero()): // The store has yet to pass its test.
		add("witness_unreachable", witness, "%s", c.outage())
	case !c.Reachable():
		add("witness_unreachable", witness, "%s; check that it runs and has the current authkeys", c.outage())
	case p.InContact && p.Witness != "" && p.Witness != witness:
		add("witness_differs", p.Name, "%s asks another witness, %s: if a node is lost now, nobody takes over", p.Name, p.Witness)
	case p.InContact && !p.ReachesWitness:
		add("witness_unreachable", p.Name, "%s cannot reach the witness: %s", p.Name, c.outageEffect())
	case lasts(c.recovering), c.isBucket() && !c.recovering.IsZero():
		add("witness_cannot_vote", witness, "%s and cannot vote until both nodes have contacted it: if a node fails now, there will be no failover", c.lostState())
	case lasts(c.disagreeing) && c.state.Keeps() && c.facts.PeerOverratesCopy():
		add("quorum_not_agreed", p.Name, "%s may have an out-of-date copy of a mirror, so it cannot take over until DRBD has connected", p.Name)
	case lasts(c.disagreeing):
		add("quorum_not_agreed", p.Name, "%s and %s have not agreed to use the witness, so a failover would not work now; check that both can write /var/lib/heartbeat", c.cfg.Node, p.Name)
	case !c.disagreeing.IsZero():
		add("quorum_not_agreed", p.Name, "%s and %s are still agreeing on the quorum, so a failover would not work yet", c.cfg.Node, p.Name)
	}
	if c.peerMayStart(p) {
		kind, why := "witness_not_informed", "until the witness has recorded that "+c.cfg.Node+" continues alone"
		if c.holder == p.Name {
			kind, why = "witness_vote_elsewhere", "because it has the vote of the witness while "+c.cfg.Node+" continues alone"
		}
		add(kind, p.Name, "%s must stay off %s: it could start the services with old data; start it only while %s is running and the links between them work",
			p.Name, why, c.cfg.Node)
	}
	if c.Reachable() && c.diskProblem != "" {
		add("witness_disk", witness, "the witness still votes, but its disk needs repair: %s", c.diskProblem)
	}
	if c.disk.behindFor(now, diskSlow) {
		add("quorum_state_unwritable", c.cfg.Node, "%s cannot write hb_quorum, so after a reboot it would not know which node was active last; repair /var/lib/heartbeat", c.cfg.Node)
	}
	return list
}

// peerMayStart reports whether this node continues alone although neither the witness nor the lost node p is known to
// have recorded that. If p boots and does not hear this node, it takes its own copy for current.
func (c *Client) peerMayStart(p Peer) bool {
	refused := !c.Reachable() || c.lastAnswer.After(c.changedAt) && c.holder != c.cfg.Node
	switch {
	case !p.gone(), c.HoldsVote(), p.Left && p.State.Word == quorum.Out:
		return false
	case c.state.Word == quorum.Alone:
		return refused || p.Off == arbiter.DeclaredOff
	}
	return refused && !c.state.Keeps() && c.facts.WritesAlone() && c.facts.PeerOverratesCopy()
}

// Overtaken reports whether the peer is known to have continued without this node.
func (c *Client) Overtaken() bool {
	p := c.facts.Peer()
	switch answered := c.lastAnswer.After(p.LastStatus) && c.recovering.IsZero(); {
	case c.state.Word == quorum.Alone:
		return false
	case answered:
		return c.holder == p.Name
	}
	return c.state.Word == quorum.Out && c.state.Number > 0 // A node without hb_quorum is out too, and has the number 0.
}

// Obstacle returns why this node cannot get the vote against its lost peer, or "" if the witness is being asked.
func (c *Client) Obstacle() string {
	p := c.facts.Peer()
	switch {
	case c.state.MayAsk() && c.Reachable() && c.recovering.IsZero():
		return ""
	case c.state.Word == quorum.Out:
		if c.Overtaken() && (c.state.Level == quorum.Decides || c.holder == p.Name) { // Otherwise the peer may have died first.
			return p.Name + " went on without " + c.cfg.Node + " and has the newer data"
		}
		return p.Name + " may have continued without " + c.cfg.Node
	case c.state.MayAsk() && c.Reachable():
		return c.lostState() + " and has had no contact with " + p.Name + " since"
	case c.state.MayAsk():
		return "neither " + p.Name + " nor the witness answers"
	}
	return p.Name + " was lost while the witness was away"
}

// outage says why the witness cannot be used, and what follows from that.
func (c *Client) outage() string {
	effect := c.outageEffect()
	if c.peerMayStart(c.facts.Peer()) {
		effect = "it may not know that " + c.cfg.Node + " continues alone"
	}
	if c.failure != "" {
		return "the witness cannot be used, so " + effect + ": " + c.failure
	}
	if c.Reachable() {
		return "the witness has not answered yet: " + effect
	}
	return "the witness does not answer: " + effect
}

func (c *Client) outageEffect() string {
	if c.facts.CanFence() {
		return "if a node fails now, a failover needs its fence device"
	}
	return "if a node fails now, there will be no failover"
}

// lostState says why the witness must hear from both nodes before it can vote.
func (c *Client) lostState() string {
	if c.isBucket() {
		return "the witness's object is new, or was deleted or restored,"
	}
	return "the witness has restarted"
}
