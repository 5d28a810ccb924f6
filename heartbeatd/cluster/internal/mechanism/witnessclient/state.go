package witnessclient

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// This file changes the quorum state.

// Agreed reports whether the two nodes hear each other and both take part.
func (c *Client) Agreed() bool {
	p := c.facts.Peer()
	return p.InContact && c.state.Word == quorum.Both && p.State.Word == quorum.Both
}

// Agree moves the quorum state one step towards what is known about the peer. leaving says that Leave has been called.
func (c *Client) Agree(leaving bool) {
	p := c.facts.Peer()
	shared := p.ReachesWitness && (p.Witness == "" || p.Witness == c.witness)
	next := arbiter.Agreement{
		State: c.state, Peer: p.State, First: c.cfg.First, InContact: p.InContact && !leaving, Confirmed: p.Confirms, Off: p.Off, PeerReset: p.Reset,
		WitnessUsable: shared && c.Usable(), PeerOverratesCopy: c.facts.PeerOverratesCopy(), SoleOwner: c.facts.SoleOwner(), MayOverlap: p.MayOverlap,
	}.Decide().Verdict
	if next != c.state {
		c.become(next)
	}
	switch ready := c.state.MayAsk() && p.State.MayAsk() && !p.Unaware; {
	case ready || !p.InContact:
		c.disagreeing = time.Time{}
	case c.disagreeing.IsZero():
		c.disagreeing = c.facts.Now()
	}
}

// ContinueAlone is for a node whose peer does not take part in the quorum.
func (c *Client) ContinueAlone() {
	if c.state.Word != quorum.Alone {
		c.become(c.state.Won())
	}
}

// Resign gives up every right to act without the peer, without waiting for the disk.
func (c *Client) Resign() {
	if c.state.Keeps() {
		c.out.RestartStopTime()
	}
	c.set(c.state.Refused())
}

// goodbyeWait is how long a node that has stopped its groups waits for hb_quorum, if the witness can replace that write.
const goodbyeWait = time.Second

// Leave prepares the goodbye of a node that has stopped its groups. It waits for the disk until the deadline at the latest.
func (c *Client) Leave(deadline time.Time) arbiter.GoodbyeVerdict {
	now, left := c.facts.Now(), c.state.Left()
	d := arbiter.Goodbye{
		State: c.state, Stored: c.disk.holds(left), Overdue: model.Due(now, deadline),
		DiskSlow: c.disk.behindFor(now, goodbyeWait), WitnessAnswers: c.Reachable(),
	}.Decide()
	if d.Reason != "" {
		c.out.Logf(model.Warn, "%s", d.Reason.About(c.facts.Peer().Name))
	}
	if c.disk.holds(left) && left != c.state {
		c.set(left)
	}
	return d.Verdict
}

// become changes the state if that is safe now. Otherwise it requests the write, and a later step calls it again.
func (c *Client) become(next quorum.Mind) {
	if c.disk.holds(next) || c.state.MayPrecedeDisk(next, c.disk.harmless) {
		c.set(next)
	} else {
		c.disk.wanted = &next
	}
}

func (c *Client) set(next quorum.Mind) {
	if c.state.Word != next.Word {
		c.out.Logf(model.Info, "quorum: %s -> %s", c.state.Word, next.Word)
		c.tenure, c.changedAt = noVote, c.facts.Now()
	}
	c.state = next
	c.noteUnwritten()
	c.out.StateChanged()
}
