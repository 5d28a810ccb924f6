// Package witnessclient is one node's side of a quorum of two nodes and a witness. It sends the requests to the witness,
// agrees on the quorum state with the peer, and persists that state in hb_quorum.
//
// Package quorum defines the states, and package arbiter makes the decisions. This package is pure, and cannot reach the
// rest of the node.
package witnessclient

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// Config has the settings that do not change while the daemon runs.
type Config struct {
	Node                string
	First               bool // This node is the first one in ha.cf.
	Keepalive, Deadtime time.Duration
}

// Peer is what this node knows about the other node.
type Peer struct {
	Name       string
	InContact  bool      // The two nodes hear each other.
	Confirms   bool      // It has confirmed a recent heartbeat of this node.
	Unaware    bool      // It has yet to confirm the present state, without which this node cannot pause its groups.
	Left       bool      // It has stopped gracefully.
	DeadAt     time.Time // It is zero while the peer is not dead.
	Off        arbiter.OffProof
	Reset      bool // This is arbiter.Agreement.PeerReset.
	MayOverlap bool // This is arbiter.Agreement.MayOverlap.

	LastStatus  time.Time
	LastContact time.Time // Its last status that confirmed a heartbeat of this node arrived at this time.

	State          quorum.Mind
	Witness        string // It uses this witness. An earlier release does not name it.
	ReachesWitness bool
}

func (p Peer) gone() bool { return p.Left || !p.DeadAt.IsZero() }

// Facts is what a Client reads of the node.
type Facts interface {
	Now() time.Time
	Uptime() time.Duration
	Peer() Peer
	// Candidate returns how much this node needs the vote, and what it could do with it.
	Candidate() arbiter.Candidate
	// ChangesWitness reports whether haext.cf names another witness, which is not in use yet.
	ChangesWitness() bool
	// PeerOverratesCopy reports whether the peer may take an out-of-date copy of a mirror for current.
	PeerOverratesCopy() bool
	// WritesAlone reports whether a mirror acknowledges writes without the peer.
	WritesAlone() bool
	// SoleOwner returns arbiter.Agreement.SoleOwner.
	SoleOwner() bool
	CanFence() bool
}

// Outlet is what a Client can make the node do.
type Outlet interface {
	model.Logger
	// Request sends a request to the witness, which replaces the previous one. Receive takes the answer.
	Request(id uint64, op quorum.Op, lease time.Duration)
	// Store writes hb_quorum. Stored takes the result.
	Store(id uint64, state quorum.Mind)
	// NoteUnwritten passes a state that is not on disk to the next incarnation. It is nil once the disk has caught up.
	NoteUnwritten(state *Unwritten)
	StateChanged()
	// RestartStopTime gives the groups the whole stop time of no_quorum, from now on.
	RestartStopTime()
	// CompareCounter checks the witness's state counter for a revert of this node.
	CompareCounter(value uint64)
	AlertWitness(lost bool, reason string)
	// Withdraw leaves the name of this node to another machine.
	Withdraw()
}

// Client holds the quorum state of this node, and what it knows about the witness.
type Client struct {
	cfg   Config
	facts Facts
	out   Outlet

	state  quorum.Mind // The node acts on this state.
	disk   disk
	lastID uint64
	session
}

// session is the part of a Client that begins again with another witness.
type session struct {
	witness string
	poll    time.Duration // An idle node reads a bucket at this interval. It is 0 for a witness host.

	op         quorum.Op // This is the last request.
	sentAt     time.Time
	nextAt     time.Time
	unanswered int // This many requests have been sent since the last answer.

	firstAnswer, lastAnswer time.Time
	backAt                  time.Time // The witness answered again at this time, after silentAfter requests.
	latency                 time.Duration
	holder                  string
	recovering              time.Time // The witness has been unable to vote since this time. It is zero if it can vote.
	failure                 string    // This is why the last request to a bucket failed.
	diskProblem             string
	outageReported          bool
	clone                   duplicate

	tenure      tenure
	changedAt   time.Time // state.Word last changed at this time.
	disagreeing time.Time // The nodes have been in contact, but not ready to use the vote, since this time.
}

// tenure says how a node in the state alone has got the vote.
type tenure uint8

const (
	noVote  tenure = iota
	claimed        // It was already alone because of a goodbye, a fence or the operator.
	elected        // It became alone by winning the vote.
)

// New returns the client of a node whose hb_quorum holds stored. unwritten is from the last NoteUnwritten since the boot.
func New(cfg Config, stored quorum.Mind, unwritten *Unwritten, f Facts, out Outlet) *Client {
	c := &Client{cfg: cfg, facts: f, out: out, state: stored, disk: disk{state: stored, exact: true, harmless: stored.Harmless()}}
	if unwritten != nil {
		c.state, c.disk.noted = unwritten.Mind, unwritten
		c.disk.exact, c.disk.harmless = false, c.disk.harmless && unwritten.Harmless
	}
	return c
}

// Use selects the witness. poll is the idle interval for a bucket, and 0 for a host.
func (c *Client) Use(witness string, poll time.Duration) {
	if witness != c.witness {
		c.session = session{witness: witness, lastAnswer: c.facts.Now()}
	}
	c.poll = poll
}

// State returns the quorum state that this node acts on.
func (c *Client) State() quorum.Mind { return c.state }

// ChangedAt returns when the node last went from one of both, alone and out to another.
func (c *Client) ChangedAt() time.Time { return c.changedAt }

// Elected reports whether this node is alone because it has won the vote.
func (c *Client) Elected() bool { return c.tenure == elected }

// LeavesVoteFree reports whether the peer could win the vote: no node has it, and this node has not requested it.
func (c *Client) LeavesVoteFree() bool {
	return c.state.MayAsk() && c.holder == "" && c.op != quorum.Take
}

// HoldsVote reports whether the witness has named this node as the holder since it became alone.
func (c *Client) HoldsVote() bool { return c.tenure != noVote }
