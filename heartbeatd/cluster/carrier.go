package cluster

import (
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/monitor"
)

// This file tracks, for every node, whether the interfaces of the virtual IPs have carrier. The daemon reports ours, also
// for groups that run elsewhere, and the nodes send each other one letter for each group. carrierfailover.go acts on that.

const (
	fieldCarrier = "hbd_carrier"

	carrierUp   = 'u' // also for a group without a virtual IP
	carrierDown = 'd'

	// carrierSettle is how long a change of carrier must last before a group moves because of it. A port needs up to
	// about four seconds to renegotiate, and the ports of a switch that reboots do not return at the same moment.
	carrierSettle = 5 * time.Second
)

// Carriers reports what lacks carrier on this node. It replaces the previous report. Until the first one, the node
// sends nothing about carrier to its peers.
type Carriers struct {
	Lost  []LostCarrier
	Links []string // heartbeat links of ha.cf
	// Replication lists the groups whose DRBD replication uses an interface without carrier. DRBD itself reports such
	// a connection as established until its own timeout expires.
	Replication []int
}

func (Carriers) event() {}

// LostCarrier is a virtual IP whose interface has no carrier, is down or does not exist.
type LostCarrier struct {
	Group, Resource int // indices in Config.Groups and its Resources
	Address         string
	Interface       string // "" if no interface has a network for the address
}

// carriers is the state of this node's interfaces.
type carriers struct {
	letters     string // as in fieldCarrier; "" before the first report
	links       []string
	replication []int
	lost        map[int]*carrierLoss // by group
	lookAt      time.Time            // a failover is not considered again before
}

// carrierLoss lasts from the moment that a group loses carrier on this node until all its interfaces have it again.
type carrierLoss struct {
	addresses []LostCarrier
	monitors  []monitor.Rule // of those addresses
	since     time.Time
	tries     int       // failovers that were attempted
	retryAt   time.Time // the next one is not attempted earlier
}

// peerCarriers is what a peer has sent.
type peerCarriers struct {
	letters  string            // "" if it sends none, or has another haresources
	regained map[int]time.Time // by group: when its letter last changed from down to up
}

func (n *Node) setCarriers(ev Carriers) {
	letters := []byte(strings.Repeat(string(carrierUp), len(n.here)))
	lost := map[int]*carrierLoss{}
	for _, l := range ev.Lost {
		if l.Group < 0 || l.Group >= len(n.here) {
			continue
		}
		if lost[l.Group] == nil {
			loss := carrierLoss{since: n.now}
			if old := n.carriers.lost[l.Group]; old != nil {
				loss.since, loss.tries, loss.retryAt = old.since, old.tries, old.retryAt
			}
			lost[l.Group], letters[l.Group] = &loss, carrierDown
		}
		lost[l.Group].addresses = append(lost[l.Group].addresses, l)
	}
	for _, m := range n.cfg.Monitors {
		if loss := lost[m.Group]; loss != nil && slices.ContainsFunc(loss.addresses, watches(m)) {
			loss.monitors = append(loss.monitors, m.Rule)
		}
	}
	n.carriers = carriers{letters: string(letters), links: ev.Links, replication: ev.Replication, lost: lost}
	for _, name := range ev.Links {
		if l := n.self.link(name); l != nil && l.up {
			n.linkDead(n.self, l)
		}
	}
}

func watches(m Monitor) func(LostCarrier) bool {
	return func(l LostCarrier) bool { return l.Resource == m.Resource && l.Interface != "" }
}

// receiveCarriers takes a peer's letters. It runs after the rest of the peer's status has been read.
func (n *Node) receiveCarriers(p *peer, letters string) {
	c := &p.picture.carriers
	if p.picture.runs == "" || len(letters) != len(n.here) {
		letters = ""
	}
	for g := range min(len(letters), len(c.letters)) {
		if c.letters[g] != carrierUp && letters[g] == carrierUp {
			if c.regained == nil {
				c.regained = map[int]time.Time{}
			}
			c.regained[g] = n.now
		}
	}
	c.letters = letters
}

// carrierLetters returns "" if the carrier of p is unknown.
func (n *Node) carrierLetters(p *peer) string {
	if p == n.self {
		return n.carriers.letters
	}
	return p.picture.carriers.letters
}

// lacksCarrier reports whether p is known to lack carrier for one of the groups.
func (n *Node) lacksCarrier(p *peer, groups ...int) bool {
	letters := n.carrierLetters(p)
	return letters != "" && slices.ContainsFunc(groups, func(g int) bool { return letters[g] != carrierUp })
}

// carrierSince returns when p last regained carrier for any of the groups, or the zero time.
func carrierSince(p *peer, groups []int) (since time.Time) {
	for _, g := range groups {
		since = later(since, p.picture.carriers.regained[g])
	}
	return since
}

// carrierAllowsFailback is false while the preferred node lacks carrier, and briefly after it has returned.
func (n *Node) carrierAllowsFailback(home *peer, groups []int) bool {
	return !n.lacksCarrier(home, groups...) && !n.now.Before(carrierSince(home, groups).Add(carrierSettle))
}

// allSendCarrier reports whether the choice of a group's next owner may depend on carrier. All nodes must choose alike,
// or two of them would wait for each other.
func (n *Node) allSendCarrier() bool {
	return !slices.ContainsFunc(n.peers, func(p *peer) bool { return (p == n.self || p.alive()) && n.carrierLetters(p) == "" })
}

// ownLinkDown reports whether a heartbeat link lacks carrier. The kernel loops our own broadcasts back even then.
func (n *Node) ownLinkDown(name string) bool { return slices.Contains(n.carriers.links, name) }

// unreachable returns the virtual IPs of a running group that clients cannot reach. It omits those without a known
// interface: their script has started them, so it has put them somewhere that we do not know.
func (n *Node) unreachable(g int) (list []LostCarrier) {
	if loss := n.carriers.lost[g]; loss != nil && n.here[g].state == GroupRunning {
		for _, l := range loss.addresses {
			if l.Interface != "" {
				list = append(list, l)
			}
		}
	}
	return list
}

// failsByCarrier reports whether monitor i belongs to a virtual IP without carrier. Such a monitor counts as failed, but
// its check does not run: a restart on this node cannot bring the carrier back. In a group that has started only in
// part the monitor goes on, because it is what starts the rest.
func (n *Node) failsByCarrier(i int) bool {
	m := &n.cfg.Monitors[i]
	return slices.ContainsFunc(n.unreachable(m.Group), watches(*m)) && !n.inPart(m.Group)
}
