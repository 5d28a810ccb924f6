// Package holdings keeps a resource on one node while the nodes disagree about the line that it stands in.
//
// While their haresources differ, or an edit has not been carried out completely, the nodes send each other the
// resources that they have or want. A node starts a resource only after each peer has acknowledged a list that wants it,
// in a message that does not claim it. If two nodes want it, the node with the lower name goes first.
package holdings

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// Type is the type of the message with a node's list.
const Type = "hbd_holdings"

// A node that supports the exchange has one of these words in its field hbd_same.
const (
	Closed = " holdings=lines" // The node runs exactly the resources of the lines that it holds.
	Open   = " holdings=open"
)

// Claim is a node's relation to a resource. The zero value means that there is none.
type Claim byte

// These are the claims.
const (
	Wants Claim = 'w'
	Has   Claim = 'h'
	Took  Claim = 't' // The node has taken the resource over from a peer that seemed dead.
	Keeps Claim = 'k' // The node cannot stop the resource.
	Stops Claim = 's'
)

// Active reports whether the resource may be running.
func (c Claim) Active() bool { return c != 0 && c != Wants }

// List has a node's claims by the identity of the resource.
type List map[string]Claim

func (l List) String() string {
	words := []string{"-"} // A field needs a value.
	for _, id := range slices.Sorted(maps.Keys(l)) {
		words = append(words, string(l[id])+id)
	}
	return strings.Join(words, " ")
}

func parseList(text string) List {
	l := List{}
	for word := range strings.FieldsSeq(text) {
		if len(word) > 1 && word[0] >= 'a' && word[0] <= 'z' {
			l[word[1:]] = Claim(word[0])
		}
	}
	return l
}

// Answer says whether a peer lets this node start a resource.
type Answer uint8

// These are the answers.
const (
	Free        Answer = iota
	Unsupported        // The peer does not take part in the exchange.
	Awaited
	Claimed
)

// Cluster is what an Exchange can find out.
type Cluster interface {
	Now() time.Time
	Alive(node int) bool
}

// Exchange holds the lists of all nodes.
type Exchange struct {
	*model.Layout
	cluster Cluster
	out     model.Sender
	prefix  string // It makes the versions of this incarnation unique.
	resend  time.Duration

	open    bool
	waiting bool // The list wants a resource.
	own     List
	version uint64
	since   map[string]uint64 // Each resource has been in the list since this version.
	sentAt  time.Time
	asked   bool // A peer waits for an acknowledgement.
	peers   []peer
}

type peer struct {
	supports, differs bool // These outlive a restart of the peer, whose resources may keep running.
	report
}

type report struct {
	seq     uint64
	version string
	list    List
	seen    uint64 // The peer had this version of our list when it sent its own.
}

// New returns an Exchange that repeats an unacknowledged list at the interval resend.
func New(layout *model.Layout, generation uint64, resend time.Duration, cluster Cluster, out model.Sender) *Exchange {
	prefix := layout.Node() + "/" + strconv.FormatUint(generation, 16) + "/"
	return &Exchange{Layout: layout, cluster: cluster, out: out, prefix: prefix, resend: resend, peers: make([]peer, len(layout.Nodes))}
}

// Compared takes a peer's field hbd_same, and whether its haresources equals this node's.
func (e *Exchange) Compared(node int, same string, sameLines bool) {
	p, open := &e.peers[node], strings.Contains(same, Open)
	p.supports, p.differs = open || strings.Contains(same, Closed), open || !sameLines
}

// Forget discards the list of a peer that has restarted.
func (e *Exchange) Forget(node int) { e.peers[node].report = report{} }

// Receive takes a peer's message.
func (e *Exchange) Receive(node int, seq uint64, m *message.Message) {
	p := &e.peers[node]
	if node == e.Self || seq < p.seq {
		return
	}
	p.report = report{seq: seq, version: m.Get("version"), list: parseList(m.Get("list"))}
	for word := range strings.FieldsSeq(m.Get("seen")) {
		if number, ours := strings.CutPrefix(word, e.prefix); ours {
			p.seen, _ = strconv.ParseUint(number, 10, 64)
		}
	}
	e.asked = e.asked || m.Get("ask") != ""
}

func (e *Exchange) with(node int) bool {
	p := &e.peers[node]
	return p.supports && (p.differs || e.open || e.waiting) && e.cluster.Alive(node)
}

// Update sends this node's list if a peer needs it. open says that the node runs more or less than its lines.
func (e *Exchange) Update(open bool, own func() List) {
	e.open = open
	for _, node := range e.Others {
		if p := &e.peers[node]; !e.with(node) {
			p.report = report{seq: p.seq}
		}
	}
	if !slices.ContainsFunc(e.Others, e.with) {
		e.own, e.since, e.waiting = nil, nil, false
		return
	}
	changed := e.set(own())
	waits := slices.ContainsFunc(e.Others, func(node int) bool { return e.with(node) && !e.Current(node) })
	ask := changed || waits && e.cluster.Now().Sub(e.sentAt) >= e.resend
	if !ask && !e.asked {
		return
	}
	seen := []string{"-"}
	for _, node := range e.Others {
		seen = append(seen, e.peers[node].version)
	}
	m := message.New("t", Type, "version", e.prefix+strconv.FormatUint(e.version, 10), "seen", strings.Join(seen, " "), "list", e.own.String())
	if e.asked = false; ask {
		m.Set("ask", "1")
		e.sentAt = e.cluster.Now()
	}
	e.out.Send(m)
}

func (e *Exchange) set(list List) (changed bool) {
	if e.own != nil && maps.Equal(list, e.own) {
		return false
	}
	e.version++
	since := make(map[string]uint64, len(list))
	e.waiting = false
	for id, claim := range list {
		e.waiting = e.waiting || claim == Wants
		if since[id] = e.since[id]; since[id] == 0 {
			since[id] = e.version
		}
	}
	e.own, e.since = list, since
	return true
}

// Waiting reports whether a start still depends on the exchange. The node then announces Open even if the files become
// equal, because a peer may have got the same line by its reload.
func (e *Exchange) Waiting() bool { return e.waiting }

// Current reports whether the peer has acknowledged this node's present list.
func (e *Exchange) Current(node int) bool { return e.own != nil && e.peers[node].seen == e.version }

// Of returns the last list of a peer, or nil.
func (e *Exchange) Of(node int) List { return e.peers[node].list }

// Ask returns whether a live peer lets this node start a resource.
func (e *Exchange) Ask(node int, id string) Answer {
	switch p := &e.peers[node]; {
	case !p.supports:
		return Unsupported
	case !e.with(node):
		return Free
	case e.since[id] == 0 || p.seen < e.since[id]:
		return Awaited
	case p.list[id].Active(), p.list[id] == Wants && e.Nodes[node] < e.Node():
		return Claimed
	}
	return Free
}
