// Package clone finds two machines that use one node name, such as a node and a cloned virtual machine.
//
// A clone has the node's name and UUID, and any generation. Every message therefore carries Config.Host, which differs
// between machines and between boots. A new generation from the same host is a restart and is accepted at once.
// Messages from another host are dropped while the host that we follow is still sending, and both are challenged:
//
//	NS_hbd_who   (hbd_ask: a fresh nonce)   every machine with the name in dest answers
//	NS_hbd_here  (hbd_ask, hbd_role)
//
// If one machine answers a challenge that was made after the other was first heard, both were running at the same
// time. The next challenge then names the loser in hbd_clone, and the loser withdraws. A recording cannot cause this:
// it cannot answer a fresh nonce, and hbd_clone names one incarnation on one boot of one machine.
package clone

import (
	"net/netip"
	"slices"
	"strconv"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/transport"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// The messages, and the field that every message has.
const (
	TypeWho   = "NS_hbd_who"
	TypeHere  = "NS_hbd_here"
	FieldHost = "hbd_host"
)

const (
	fieldAsk   = "hbd_ask"
	fieldRole  = "hbd_role"
	fieldAge   = "hbd_age" // milliseconds since the sender started, in hexadecimal
	fieldClone = "hbd_clone"

	maxClaimants = 8 // for one name; more are dropped without being tracked
)

// Role is how far a machine takes part in the cluster.
type Role string

// The values of fieldRole.
const (
	Joining   Role = "joining"
	Member    Role = "member" // active, or running a group
	Withdrawn Role = "withdrawn"
)

// Config describes this incarnation.
type Config struct {
	Host                string // "": clones are not detected
	Generation          uint64
	Keepalive, Deadtime time.Duration
}

// Peer is what the cluster knows of the incarnation of a node that it follows.
type Peer struct {
	HasGeneration bool
	Proved        bool // it has answered the replay challenge
	Alive         bool
	ShutDown      bool
	HeardAt       time.Time
}

// Cluster is what a Detector can find out.
type Cluster interface {
	Now() time.Time
	Uptime() time.Duration
	Nonce() string // differs between incarnations
	Role() Role
	Generation(node int) uint64
	Incarnation(node int) Peer
}

// Output is what a Detector can do. None of it starts a group.
type Output interface {
	model.Logger
	model.Sender
	Count(counter string)
	// SendAlsoTo sends a message on all media, and to addresses that ha.cf may not name.
	SendAlsoTo(m *message.Message, routes []Route)
	// ExpectGeneration lets the transport accept a lower generation of a node.
	ExpectGeneration(node int, generation uint64)
	// Withdraw makes this machine stop its groups and leave its name to the other one.
	Withdraw()
	// RestartAbove restarts the daemon in place with a higher generation, if it runs nothing.
	RestartAbove(generation uint64, seenBy int)
}

// Route is where a packet came from. The address is invalid if the medium has none.
type Route struct {
	Link string
	Addr netip.Addr
}

// Detector holds, for each node name, the machines that use it.
type Detector struct {
	*model.Layout
	cfg     Config
	cluster Cluster
	out     Output

	names  []name // by node
	behind behind
}

// name holds the machines that use the name of one node. The list is empty while there is only one.
type name struct {
	host    string // the machine whose messages are accepted; "" if its release sends no FieldHost
	route   Route  // of its last message
	list    []*claimant
	round   uint64
	askedAt time.Time
}

// claimant is one incarnation on one machine that uses a node's name.
type claimant struct {
	host  string
	gen   uint64
	route Route
	shown netip.Addr // the lowest of its addresses, so that all nodes report it in the same words
	round uint64     // the first challenge that was made after it was heard

	since, heardAt time.Time
	seq            uint64    // its highest sequence number
	grewAt         time.Time // when seq last grew

	answered   uint64 // the last challenge that it answered
	answeredAt time.Time
	role       Role // from that answer
	logged     bool // as a second machine
}

func hex(v uint64) string { return strconv.FormatUint(v, 16) }

func claimantID(host string, gen uint64) string { return host + "." + hex(gen) }

// New returns a Detector that knows only this machine.
func New(layout *model.Layout, cfg Config, cluster Cluster, out Output) *Detector {
	d := &Detector{Layout: layout, cfg: cfg, cluster: cluster, out: out, names: make([]name, len(layout.Nodes))}
	d.names[d.Self].host = cfg.Host
	return d
}

// Host returns the machine that this node takes for a node, or "" if that sends no FieldHost.
func (d *Detector) Host(node int) string { return d.names[node].host }

// follows reports whether c is the machine that this node takes for a node.
func (d *Detector) follows(node int, c *claimant) bool {
	return c.host == d.names[node].host && (c.host != "" || c.gen == d.cluster.Generation(node))
}

// followed returns the entry of that machine, if it has been challenged.
func (d *Detector) followed(node int) *claimant {
	for _, c := range d.names[node].list {
		if d.follows(node, c) && c.gen == d.cluster.Generation(node) {
			return c
		}
	}
	return nil
}

// Follow records the host of a message that was accepted from a node.
func (d *Detector) Follow(node int, m *message.Message, from Route) {
	s := &d.names[node]
	s.route = from
	if host := m.Get(FieldHost); host != s.host {
		s.host, s.list = host, nil
	}
}

// Screen looks at a verified message with a node's name before it can change what is known of that node. It returns
// true if the message needs no further handling.
func (d *Detector) Screen(node int, from Route, m *message.Message) (handled bool) {
	gen, err := transport.HexField(m, "hg")
	host, withdrawn := m.Get(FieldHost), d.cluster.Role() == Withdrawn
	switch t := m.Get("t"); {
	case d.cfg.Host == "" || err != nil, node == d.Self && host == d.cfg.Host:
		return withdrawn
	case t == TypeWho:
		d.answerChallenge(node, from, gen, m)
		return true
	case withdrawn:
		return true
	case t == TypeHere:
		d.receiveAnswer(node, d.note(node, from, gen, m), m)
		return true
	}
	current := d.cluster.Generation(node)
	if d.follows(node, &claimant{host: host, gen: gen}) {
		// The same machine has a lower generation if its files were restored without a reboot.
		if gen < current && d.vanished(node) && d.keepsSending(d.note(node, from, gen, m)) {
			d.challenge(node)
		}
		return false
	}
	hold := node != d.Self && d.keepsName(node, host)
	notNewer := d.cluster.Incarnation(node).HasGeneration && gen <= current
	if hold || node == d.Self || notNewer {
		d.note(node, from, gen, m)
		d.challenge(node)
	}
	if hold && gen >= current { // The caller drops and logs a lower generation.
		d.out.Count("dropped: another machine with a node's name")
		return true
	}
	return false
}

// present reports whether the incarnation is alive and has not announced its exit.
func (p Peer) present() bool { return p.Alive && !p.ShutDown }

// keepsName reports whether the machine that we follow keeps its name against another host. It does while it is
// sending. After a crash it falls silent, and the rebooted machine is accepted well within deadtime.
func (d *Detector) keepsName(node int, host string) bool {
	s, p := &d.names[node], d.cluster.Incarnation(node)
	if s.host == "" || !p.Proved || !p.present() {
		return false
	}
	own := d.followed(node)
	if own != nil && own.role == Withdrawn {
		return false
	}
	if own != nil && slices.ContainsFunc(s.list, func(c *claimant) bool { return c.host == host && c.round <= own.answered }) {
		return true // A known clone does not profit from a few lost packets.
	}
	k := d.cfg.Keepalive
	return d.cluster.Now().Sub(p.HeardAt) < max(min(3*k, d.cfg.Deadtime/2), k+k/4)
}

// RebootedAt returns when a later incarnation of a node appeared on another host, if the one that we follow has been silent
// since. Screen has dropped its first messages, so the cluster does not know of it yet. Otherwise the time is zero.
func (d *Detector) RebootedAt(node int) time.Time {
	for _, c := range d.names[node].list {
		if c.gen > d.cluster.Generation(node) && !d.overlaps(node, c) {
			return c.since
		}
	}
	return time.Time{}
}

// note returns the entry for the sender of m.
func (d *Detector) note(node int, from Route, gen uint64, m *message.Message) *claimant {
	s, host, now := &d.names[node], m.Get(FieldHost), d.cluster.Now()
	s.list = slices.DeleteFunc(s.list, func(c *claimant) bool { return !d.recent(c.heardAt) })
	i := slices.IndexFunc(s.list, func(c *claimant) bool { return c.host == host && c.gen == gen })
	c := &claimant{host: host, gen: gen, round: s.round + 1, since: now}
	if i >= 0 {
		c = s.list[i]
	} else if len(s.list) < maxClaimants {
		s.list = append(s.list, c)
		if !d.follows(node, c) {
			s.askedAt = time.Time{}
		}
	}
	c.route, c.heardAt = from, now
	if from.Addr.IsValid() && (!c.shown.IsValid() || from.Addr.Less(c.shown)) {
		c.shown = from.Addr
	}
	if seq, err := transport.HexField(m, "seq"); err == nil && seq > c.seq {
		c.seq, c.grewAt = seq, now
	}
	return c
}

func (d *Detector) recent(at time.Time) bool {
	return !at.IsZero() && d.cluster.Now().Sub(at) < d.cfg.Deadtime
}

// keepsSending reports whether the sequence numbers of c have grown for longer than any packet is delayed.
func (d *Detector) keepsSending(c *claimant) bool {
	return d.recent(c.grewAt) && c.grewAt.Sub(c.since) > d.cfg.Deadtime
}

// overlaps reports whether the machine that we follow has sent anything since c appeared. After a reboot it has not.
func (d *Detector) overlaps(node int, c *claimant) bool {
	return node == d.Self || d.cluster.Incarnation(node).HeardAt.After(c.since)
}
