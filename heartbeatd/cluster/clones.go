package cluster

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/message"
)

// This file finds two machines that use one node name, such as a node and a cloned virtual machine.
//
// A clone has the node's name and UUID, and any generation. Every message therefore carries Config.Host, which differs
// between machines and between boots. A new generation from the same host is a restart and is accepted at once.
// Messages from another host are dropped while the host that we follow is still sending, and both are challenged:
//
//	NS_hbd_who   (hbd_ask: a fresh nonce)   every machine with the name in dest answers
//	NS_hbd_here  (hbd_ask, hbd_role)
//
// If one machine answers a challenge that was made after the other was first heard, both were running at the same
// time. The next challenge then names the loser in hbd_clone, and the loser withdraws (withdrawn.go). A recording
// cannot cause this: it cannot answer a fresh nonce, and hbd_clone names one incarnation on one boot of one machine.

const (
	typeWho  = "NS_hbd_who"
	typeHere = "NS_hbd_here"

	fieldHost  = "hbd_host"
	fieldAsk   = "hbd_ask"
	fieldRole  = "hbd_role"
	fieldAge   = "hbd_age" // milliseconds since the sender started, in hexadecimal
	fieldClone = "hbd_clone"

	maxClaimants = 8 // for one name; more are dropped without being tracked

	cloneRemedy = "; shut down the clone, or give it its own name"
)

// The values of fieldRole.
const (
	roleJoining   = "joining"
	roleMember    = "member" // active, or running a group
	roleWithdrawn = "withdrawn"
)

// SendTo sends a datagram to an address that ha.cf does not name. A clone receives nothing else over ucast.
type SendTo struct {
	Link     string
	To       netip.Addr
	Datagram []byte
}

func (SendTo) action() {}

// claimant is one incarnation on one machine that uses a node's name.
type claimant struct {
	host  string
	gen   uint64
	link  string
	from  netip.Addr
	shown netip.Addr // the lowest of its addresses, so that all nodes report it in the same words
	round uint64     // the first challenge that was made after it was heard

	since, heardAt time.Time
	seq            uint64    // its highest sequence number
	grewAt         time.Time // when seq last grew

	answered   uint64 // the last challenge that it answered
	answeredAt time.Time
	role       string // from that answer
	logged     bool   // as a second machine
}

func claimantID(host string, gen uint64) string { return host + "." + hex(gen) }

// claimants holds the machines that use the name of one node. The list is empty while there is only one.
type claimants struct {
	host    string // the machine whose messages are accepted; "" if its release sends no fieldHost
	link    string // where its last message came from
	from    netip.Addr
	list    []*claimant
	round   uint64
	askedAt time.Time
}

// follows reports whether c is the machine that this node takes for p.
func (p *peer) follows(c *claimant) bool {
	return c.host == p.claimants.host && (c.host != "" || c.gen == p.Generation())
}

// screenClones looks at a verified message before it can change what is known of its sender. It returns true if the
// message needs no further handling.
func (n *Node) screenClones(link, t, src string, m *message.Message) (handled bool) {
	p := n.byName[strings.ToLower(src)]
	gen, err := hexField(m, "hg")
	if n.cfg.Host == "" || p == nil || p.ping || err != nil {
		return n.withdrawn != ""
	}
	host := m.Get(fieldHost)
	switch {
	case p == n.self && host == n.cfg.Host:
		return n.withdrawn != ""
	case t == typeWho:
		n.answerWho(p, link, m)
		return true
	case n.withdrawn != "":
		return true
	case t == typeHere:
		n.receiveHere(p, n.noteClaimant(p, link, gen, m), m)
		return true
	case p.follows(&claimant{host: host, gen: gen}):
		// The same machine has a lower generation if its files were restored without a reboot.
		if gen < p.Generation() && n.vanished(p) && n.keepsSending(n.noteClaimant(p, link, gen, m)) {
			n.askClaimants(p)
		}
		return false
	}
	hold := p != n.self && n.keepsName(p, host)
	if hold || p == n.self || p.HasGeneration() && gen <= p.Generation() {
		n.noteClaimant(p, link, gen, m)
		n.askClaimants(p)
	}
	if hold && gen >= p.Generation() { // receive drops and logs a lower generation
		n.counters["dropped: another machine with a node's name"]++
		return true
	}
	return false
}

// keepsName reports whether the machine that we follow keeps the name of p against another host. It does while it is
// sending. After a crash it falls silent, and the rebooted machine is accepted well within deadtime.
func (n *Node) keepsName(p *peer, host string) bool {
	if p.claimants.host == "" || !p.Proved() || !p.alive() || p.shutDown() {
		return false
	}
	own := p.followed()
	if own != nil && own.role == roleWithdrawn {
		return false
	}
	if own != nil && slices.ContainsFunc(p.claimants.list, func(c *claimant) bool { return c.host == host && c.round <= own.answered }) {
		return true // a known clone does not profit from a few lost packets
	}
	k := n.cfg.Keepalive
	return n.now.Sub(p.heardAt) < max(min(3*k, n.cfg.Deadtime/2), k+k/4)
}

// followed returns the entry of the machine that we follow, if it has been challenged.
func (p *peer) followed() *claimant {
	for _, c := range p.claimants.list {
		if p.follows(c) && c.gen == p.Generation() {
			return c
		}
	}
	return nil
}

// follow records the host of a message that was accepted from p.
func (p *peer) follow(m *message.Message, link string, from netip.Addr) {
	p.claimants.link, p.claimants.from = link, from
	if host := m.Get(fieldHost); host != p.claimants.host {
		p.claimants.host, p.claimants.list = host, nil
	}
}

// noteClaimant returns the entry for the sender of m.
func (n *Node) noteClaimant(p *peer, link string, gen uint64, m *message.Message) *claimant {
	s, host := &p.claimants, m.Get(fieldHost)
	s.list = slices.DeleteFunc(s.list, func(c *claimant) bool { return !n.recent(c.heardAt) })
	i := slices.IndexFunc(s.list, func(c *claimant) bool { return c.host == host && c.gen == gen })
	c := &claimant{host: host, gen: gen, round: s.round + 1, since: n.now}
	if i >= 0 {
		c = s.list[i]
	} else if len(s.list) < maxClaimants {
		s.list = append(s.list, c)
		if !p.follows(c) {
			s.askedAt = time.Time{}
		}
	}
	c.link, c.from, c.heardAt = link, n.from, n.now
	if n.from.IsValid() && (!c.shown.IsValid() || n.from.Less(c.shown)) {
		c.shown = n.from
	}
	if seq, err := hexField(m, "seq"); err == nil && seq > c.seq {
		c.seq, c.grewAt = seq, n.now
	}
	return c
}

func (n *Node) recent(at time.Time) bool { return !at.IsZero() && n.now.Sub(at) < n.cfg.Deadtime }

// askClaimants challenges the machines with the name of p, at most once in a keepalive interval.
func (n *Node) askClaimants(p *peer) {
	s := &p.claimants
	answers := func(c *claimant) bool { return c.host != "" }
	if n.now.Sub(s.askedAt) < n.cfg.Keepalive || s.host == "" && !slices.ContainsFunc(s.list, answers) {
		return
	}
	s.round, s.askedAt = s.round+1, n.now
	n.sendWho(p)
}

func (n *Node) askPrefix(p *peer) string { return n.transport.Nonce() + "." + p.name + "." }

func (n *Node) sendWho(p *peer) {
	m := message.New("t", typeWho, "dest", p.name, fieldAsk, n.askPrefix(p)+hex(p.claimants.round),
		fieldRole, n.role(), fieldAge, hex(millis(n.now.Sub(n.started))))
	if losers := n.losers(p); len(losers) > 0 {
		m.Set(fieldClone, strings.Join(losers, " "))
	}
	n.tellRestored(p, m)
	n.send(m)
	sent, _ := n.acts[len(n.acts)-1].(Send)
	if s := &p.claimants; s.from.IsValid() { // the machine that we follow may be the clone
		n.do(SendTo{Link: s.link, To: s.from, Datagram: sent.Datagram})
	}
	for _, c := range p.claimants.list {
		if c.from.IsValid() && c.host != "" && !p.follows(c) {
			n.do(SendTo{Link: c.link, To: c.from, Datagram: sent.Datagram})
		}
	}
}

// losers lists the machines that must give up the name of p. A member wins against a machine that is still joining;
// otherwise the one that we follow wins. Machines with our own name decide for themselves in answerWho.
func (n *Node) losers(p *peer) (ids []string) {
	own := p.followed()
	for _, c := range p.claimants.list {
		switch {
		case p.follows(c) || c.host == "" || c.role == roleWithdrawn:
		case p == n.self:
			ids = append(ids, claimantID(c.host, c.gen))
		case own == nil || own.answered < c.round || own.role == roleWithdrawn:
		case own.role == roleMember || c.role == roleJoining:
			ids = append(ids, claimantID(c.host, c.gen))
		case c.role == roleMember && c.answered >= own.round:
			return []string{claimantID(own.host, own.gen)}
		}
	}
	return ids
}

// receiveHere handles an answer, or the message by which a withdrawn machine stays visible.
func (n *Node) receiveHere(p *peer, c *claimant, m *message.Message) {
	digits, forUs := strings.CutPrefix(m.Get(fieldAsk), n.askPrefix(p))
	round, err := strconv.ParseUint(digits, 16, 64)
	if !forUs || err != nil || round <= c.answered || round+2 < p.claimants.round {
		if m.Get(fieldAsk) == "" {
			n.askClaimants(p)
		}
		return
	}
	c.answered, c.answeredAt, c.role = round, n.now, m.Get(fieldRole)
	if !c.logged && !p.follows(c) && n.overlaps(p, c) {
		c.logged = true
		n.log(Crit, "a second machine%s uses the node name %s: shut down the clone, or give it its own name", c.place(), p.name)
	}
	if p == n.self {
		return
	}
	n.replaceWithdrawn(p)
	if len(n.losers(p)) > 0 {
		n.sendWho(p)
	}
}

// overlaps reports whether the machine that we follow has sent anything since c appeared. After a reboot it has not.
func (n *Node) overlaps(p *peer, c *claimant) bool { return p == n.self || p.heardAt.After(c.since) }

// replaceWithdrawn makes room for the winner when the machine that we followed has withdrawn. The winner's generation
// may be lower, so that its next status would be dropped as a replay.
func (n *Node) replaceWithdrawn(p *peer) {
	if own := p.followed(); own == nil || own.role != roleWithdrawn || !p.alive() {
		return
	}
	for _, c := range p.claimants.list {
		if c.role == roleMember && n.recent(c.answeredAt) && c.gen > 0 && c.gen <= p.Generation() {
			p.ExpectGeneration(c.gen)
			return
		}
	}
}

func (c *claimant) place() string {
	if !c.shown.IsValid() {
		return ""
	}
	return " (" + c.shown.String() + ")"
}

// cloneTroubles reports each name that is used by two machines.
func (n *Node) cloneTroubles() (list []Trouble) {
	if n.withdrawn != "" {
		return []Trouble{{Kind: "duplicate_node", Subject: n.cfg.Node, Critical: true, Text: n.withdrawn}}
	}
	for _, p := range n.peers {
		for _, c := range p.claimants.list {
			if t := n.cloneTrouble(p, c); t.Text != "" && !slices.Contains(list, t) {
				list = append(list, t)
			}
		}
	}
	if !slices.ContainsFunc(list, func(t Trouble) bool { return t.Subject == n.cfg.Node }) {
		list = append(list, n.witnessCloneTroubles()...)
	}
	return list
}

func (n *Node) cloneTrouble(p *peer, c *claimant) Trouble {
	t := Trouble{Kind: "duplicate_node", Subject: p.name}
	second := "a second machine" + c.place() + " uses the node name " + p.name
	switch proved := n.recent(c.answeredAt); {
	case proved && c.role == roleWithdrawn:
		t.Text = second + " and has withdrawn from the cluster" + cloneRemedy
	case p.follows(c) || p != n.self && !p.alive() || !n.overlaps(p, c):
	case proved:
		t.Text, t.Critical = second+" and may run the same groups"+cloneRemedy, true
	case n.keepsSending(c):
		// An older release cannot answer, so it cannot be told from a recording.
		t.Text = second + ", or old packets are being replayed" + cloneRemedy
	}
	return t
}
