// Package ipfail is the built-in replacement of Heartbeat's ipfail client (heartbeat-behaviour 7): of two nodes, the one
// that reaches fewer ping nodes gives its resources to the other. It uses Heartbeat's messages, so its partner can be a
// real ipfail.
//
// The package only says when a switchover is due. The cluster core decides whether to request it.
package ipfail

import (
	"fmt"
	"strconv"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/apiclient"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// Name is the name of the API client.
const Name = "ipfail"

// retryAfter is the wait after a switchover that was due while the cluster was not stable.
const retryAfter = 10 * time.Second

// Scope says which resources are given up.
type Scope uint8

// The scopes, from the smaller to the larger.
const (
	Foreign Scope = iota // those whose preferred node is the peer: a failback
	All
)

// Cluster is what a Client can find out.
type Cluster interface {
	Now() time.Time
	// IpfailRuns reports that ipfail is enabled and communication is up.
	IpfailRuns() bool
	Stopping() bool
	PingNodesUp() int
	Active(node int) bool
}

// Output is what a Client can do.
type Output interface {
	model.Sender
	// LogAs writes a line of the level info in the name of another program.
	LogAs(source, text string)
}

// Client holds the peer's count of ping nodes, and the switchover that is planned.
type Client struct {
	*model.Layout
	keepalive time.Duration
	failback  bool
	cluster   Cluster
	out       Output

	seq      uint64 // of the peer's newest message
	theirs   int    // the ping nodes that the peer reaches, as far as we know
	scope    Scope
	giveUpAt time.Time
	retryAt  time.Time
}

// New returns a Client. failback says whether auto_failback is on.
func New(layout *model.Layout, keepalive time.Duration, failback bool, cluster Cluster, out Output) *Client {
	return &Client{Layout: layout, keepalive: keepalive, failback: failback, cluster: cluster, out: out}
}

func (c *Client) logf(format string, args ...any) { c.out.LogAs(Name, fmt.Sprintf(format, args...)) }

func (c *Client) send(fields ...string) {
	m := message.New(fields...)
	m.Set("dest", c.Nodes[c.Others[0]])
	c.out.Send(apiclient.From(Name, m))
}

// SendCount sends our count of ping nodes to the peer, which compares it with its own.
func (c *Client) SendCount() {
	if c.cluster.IpfailRuns() && len(c.Others) > 0 && c.cluster.Active(c.Others[0]) {
		c.send("t", "num_ping_nodes", "num_ping", strconv.Itoa(c.cluster.PingNodesUp()))
	}
}

// LinkDied is called when a link to the peer has failed. The cause may be our own cable.
func (c *Client) LinkDied(node, link string) {
	if c.cluster.IpfailRuns() {
		c.logf("Link Status update: Link %s/%s now has status dead", node, link)
		c.SendCount()
	}
}

// PeerRestarted is called when the peer's sequence numbers begin again.
func (c *Client) PeerRestarted() { c.seq = 0 }

// Receive handles an ipfail message. It ignores our own, and one that a newer one has overtaken.
func (c *Client) Receive(from int, seq uint64, m *message.Message) {
	if from == c.Self || !c.cluster.IpfailRuns() || seq < c.seq {
		return
	}
	c.seq = seq
	switch m.Get("t") {
	case "num_ping_nodes":
		if theirs, err := strconv.Atoi(m.Get("num_ping")); err == nil {
			c.compare(theirs)
		}
	case "you_are_dead":
		c.logf("Giving up because we were told that we have less ping nodes.")
		c.theirs = max(c.theirs, c.cluster.PingNodesUp()+1)
		first := c.giveUpAt.IsZero() || c.scope != All
		c.plan(All)
		if first {
			c.SendCount() // The verdict may rest on an old count, so the peer compares again.
		}
	case "abort_giveup":
		if !c.Next().IsZero() {
			c.logf("Aborted delayed giveup")
			c.Cancel()
		}
	}
}

func (c *Client) compare(theirs int) {
	c.theirs = theirs
	switch ours := c.cluster.PingNodesUp(); {
	case ours > theirs:
		c.logf("Telling other node that we have more visible ping nodes.")
		c.Cancel()
		c.send("t", "you_are_dead")
	case ours < theirs:
		c.logf("Giving up because we have less visible ping nodes.")
		c.plan(All)
	default:
		c.logf("Ping node count is balanced.")
		c.Cancel()
		c.send("t", "abort_giveup")
		if c.failback {
			c.plan(Foreign)
		}
	}
}

// plan delays a switchover by two keepalive intervals, in which the peer may notice the same loss.
func (c *Client) plan(scope Scope) {
	if c.giveUpAt.IsZero() || scope > c.scope {
		c.scope = scope
	}
	c.logf("Delayed giveup in %d seconds.", int((2*c.keepalive+time.Second-1)/time.Second))
	c.giveUpAt = c.cluster.Now().Add(2 * c.keepalive)
}

// Cancel abandons the planned switchover.
func (c *Client) Cancel() { c.giveUpAt, c.retryAt = time.Time{}, time.Time{} }

// Next returns when TakeDue has to be called, or the zero time.
func (c *Client) Next() time.Time { return model.Earlier(c.giveUpAt, c.retryAt) }

// TakeDue returns the switchover that is due. It is not returned again unless the caller calls Postpone.
func (c *Client) TakeDue() (scope Scope, due bool) {
	if !model.Due(c.cluster.Now(), c.Next()) {
		return 0, false
	}
	c.Cancel()
	if c.cluster.Stopping() {
		return 0, false
	}
	if c.scope == All && c.cluster.PingNodesUp() >= c.theirs { // This node has caught up.
		c.logf("Aborted delayed giveup")
		c.SendCount()
		return 0, false
	}
	return c.scope, true
}

// Postpone plans the switchover again that TakeDue has returned.
func (c *Client) Postpone() { c.retryAt = c.cluster.Now().Add(retryAfter) }
