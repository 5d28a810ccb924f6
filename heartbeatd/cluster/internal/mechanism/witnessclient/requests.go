package witnessclient

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// This file sends the requests to the witness and takes its answers. A bucket has the same rules as a witness host, but
// each request costs money and may be slow.

const (
	retryInterval = 500 * time.Millisecond // An urgent request or a failed write is repeated at this interval.
	silentAfter   = 3                      // More unanswered requests show an outage of the witness or of the network.

	// bucketTurn is the least unit of the order in which the nodes request the vote from a bucket. The standby waits for
	// two of them, so the active node still wins if one of its requests is lost.
	bucketTurn = time.Second
)

// Answer is the witness's answer to a request. cluster.WitnessSaid explains the fields.
type Answer struct {
	ID           uint64
	Holder       string
	Waiting      bool
	Disk         string
	Refused      bool
	Duplicate    string
	StateCounter uint64
	Failure      string
	Took         time.Duration
}

func (c *Client) isBucket() bool { return c.poll > 0 }

// interval is the time between two requests of a healthy cluster.
func (c *Client) interval() time.Duration { return max(c.cfg.Keepalive, c.cfg.Deadtime/4) }

func (c *Client) timeout() time.Duration { return max(c.cfg.Deadtime, 3*c.interval(), c.poll/2) }

// Reachable reports whether the witness answers. After a start it has one timeout to do so.
func (c *Client) Reachable() bool {
	return c.witness != "" && min(c.facts.Uptime(), c.facts.Now().Sub(c.lastAnswer)) < c.timeout()
}

// Usable reports whether this node wants to go on using the witness. A silent witness is given up only if the peer was
// still heard well afterwards. Otherwise this node may receive nothing at all.
func (c *Client) Usable() bool {
	return !c.facts.ChangesWitness() && (c.Reachable() || c.facts.Peer().LastStatus.Sub(c.lastAnswer) <= c.timeout()/2)
}

// NextRequest returns when the next request is due.
func (c *Client) NextRequest() time.Time { return c.nextAt }

// Poll sends the next request if it is due.
func (c *Client) Poll() {
	now, p := c.facts.Now(), c.facts.Peer()
	op, interval := quorum.Look, c.interval()
	switch d := c.vote(p).Decide(); d.Verdict {
	case arbiter.WatchWitness:
	case arbiter.SeekWitness:
		interval = retryInterval
	case arbiter.AwaitTurn:
		c.nextAt = d.Until
		return
	case arbiter.RequestVote:
		op, interval = quorum.Take, retryInterval
	case arbiter.RenewVote:
		op = quorum.Take
	case arbiter.ReturnVote:
		op, interval = quorum.Free, retryInterval
	}
	switch due := op != c.op || !now.Before(c.nextAt) || c.nextAt.After(now.Add(interval)); {
	case due && c.answerHolds(p, op):
		c.lastAnswer, c.nextAt = now, now.Add(interval)
	case due:
		c.request(op, interval)
	}
}

func (c *Client) vote(p Peer) arbiter.Vote {
	v := arbiter.Vote{
		Candidate: c.facts.Candidate(), Now: c.facts.Now(), Keepalive: c.cfg.Keepalive, Deadtime: c.cfg.Deadtime,
		State: c.state, Holds: c.holder == c.cfg.Node, InContact: p.InContact, Agreed: c.Agreed(), Left: p.Left, DeadAt: p.DeadAt,
		Deaf: c.unanswered > 1 && c.op != quorum.Take, Silent: c.unanswered > silentAfter, BackAt: c.backAt,
	}
	if c.isBucket() {
		v.Keepalive = max(v.Keepalive, bucketTurn)
	}
	return v
}

// answerHolds reports whether the last answer of a bucket may stand for a request that is due. A late peer ends that, so
// that the node knows about an outage of the network by the time that it needs the vote.
func (c *Client) answerHolds(p Peer, op quorum.Op) bool {
	now := c.facts.Now()
	switch silence := now.Sub(p.LastContact); {
	case op != c.op, c.unanswered > 0, !c.sentAt.After(c.changedAt), now.Sub(c.sentAt) >= c.poll:
		return false
	case c.state.Word != quorum.Both:
		return true
	case op != quorum.Look, silence > c.cfg.Keepalive*3/2 && silence < c.cfg.Deadtime+c.poll:
		return false
	}
	return !p.InContact || c.holder == "" && c.recovering.IsZero()
}

func (c *Client) request(op quorum.Op, interval time.Duration) {
	now := c.facts.Now()
	c.lastID++
	c.unanswered++
	c.op, c.sentAt, c.nextAt = op, now, now.Add(interval)
	c.out.Request(c.lastID, op, 3*c.interval())
}

// Receive takes an answer. It ignores those to earlier requests.
func (c *Client) Receive(a Answer) {
	if a.ID != c.lastID {
		return
	}
	if c.outageReported && a.Failure != "" && a.Failure != c.failure {
		c.out.Logf(model.Warn, "the witness still cannot be used: %s", a.Failure)
	}
	c.failure = a.Failure
	if a.Failure != "" {
		return
	}
	c.noteDuplicate(a)
	if a.Refused {
		return
	}
	c.out.CompareCounter(a.StateCounter)
	c.record(a)
	if c.op == quorum.Take {
		c.countVote()
	}
}

func (c *Client) record(a Answer) {
	now := c.facts.Now()
	if c.firstAnswer.IsZero() {
		c.firstAnswer = now
	}
	// A node sends nothing while it awaits its turn, so fewer requests can show an outage too. A bucket still counts as reachable then.
	silent := !c.Reachable() || c.isBucket() && now.Sub(c.lastAnswer) >= c.cfg.Deadtime
	if c.unanswered > silentAfter || c.unanswered == silentAfter && silent {
		c.backAt = now
	}
	c.lastAnswer, c.latency, c.unanswered = now, max(now.Sub(c.sentAt), a.Took), 0
	c.holder, c.diskProblem = a.Holder, a.Disk
	if !a.Waiting {
		c.recovering = time.Time{}
	} else if c.recovering.IsZero() {
		c.recovering = now
	}
}

func (c *Client) countVote() {
	p := c.facts.Peer()
	d := arbiter.Ballot{Vote: c.vote(p), Taken: c.holder != "", Held: c.HoldsVote()}.Decide()
	switch d.Verdict {
	case arbiter.Undecided:
	case arbiter.VoteConfirmed:
		c.tenure = max(c.tenure, claimed)
	case arbiter.VoteWon:
		c.out.Logf(model.Info, "%s", d.Reason.About(p.Name))
		c.become(c.state.Won())
		c.tenure = elected
	case arbiter.VoteLost:
		c.out.Logf(model.Warn, "%s", d.Reason.About(c.holder))
		c.become(c.state.Refused())
	case arbiter.VoteRevoked:
		c.out.Logf(model.Crit, "%s", d.Reason.About(c.holder))
		c.Resign()
	}
}
