// Package silence explains why a node has not been heard. For a node that was never heard, a firewall, a cable, the wrong
// interface or another secret is as likely as its death, and both nodes may then run everything.
package silence

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
)

// Kind is the kind of the warnings and troubles of this package. The subject is the node.
const Kind = "node_never_heard"

// maxSenders bounds how many senders of refused packets have a counter of their own.
const maxSenders = 32

// maxDamaged is how many bad signatures in a row can be explained by noise on a serial line.
const maxDamaged = 2

// Peer is a copy of what the cluster knows of a node.
type Peer struct {
	Name  string
	Heard bool // since this daemon started
	Alive bool
	Links []Link
}

// Link is when a peer was last heard on a link. The time is zero if it never was.
type Link struct {
	Name string
	Last time.Time
}

// Diagnosis holds the packets that were refused for their signature, and when every node has had its time to be heard.
type Diagnosis struct {
	ways     []model.Way
	deadtime time.Duration

	judgeAt  time.Time
	judged   bool
	senders  map[string]bool    // counters
	refusals map[string]refusal // by node
	damaged  map[string]streak  // by node
}

// streak counts the bad signatures on serial lines since a node's last authentic packet.
type streak struct {
	since time.Time
	count int
}

// refusal is the last packet in a node's name whose signature did not fit.
type refusal struct {
	from netip.Addr
	link string
	at   time.Time
}

// New returns a Diagnosis that has not started.
func New(ways []model.Way, deadtime time.Duration) *Diagnosis {
	return &Diagnosis{ways: ways, deadtime: deadtime, senders: map[string]bool{}, refusals: map[string]refusal{}, damaged: map[string]streak{}}
}

// Start sets the time by which every node should have been heard on each link.
func (d *Diagnosis) Start(judgeAt time.Time) { d.judgeAt = judgeAt }

// BecomesDue returns true once, when that time has come.
func (d *Diagnosis) BecomesDue(now time.Time) bool {
	if d.judged || !model.Due(now, d.judgeAt) {
		return false
	}
	d.judged = true
	return true
}

// Judged reports whether BecomesDue has returned true.
func (d *Diagnosis) Judged() bool { return d.judged }

// Sender names the origin of a packet.
func Sender(from netip.Addr) string {
	if from.IsValid() {
		return from.String()
	}
	return "a serial line"
}

// Counter returns the counter for a packet that was refused for a reason. Its sender may have written any name into it.
func (d *Diagnosis) Counter(reason, src string, from netip.Addr) string {
	counter := fmt.Sprintf("%s: %s at %s", reason, src, Sender(from))
	if !d.senders[counter] && len(d.senders) >= maxSenders {
		return reason + ": others"
	}
	d.senders[counter] = true
	return counter
}

// CountAsDamage reports whether a bad signature can still be explained by line noise, and counts it. A serial line has
// no checksum, unlike UDP. heardAt is the time of the node's last authentic packet on any link.
func (d *Diagnosis) CountAsDamage(node, link string, heardAt time.Time) bool {
	if !slices.ContainsFunc(d.ways, func(w model.Way) bool { return w.Link == link && w.Kind == "serial" }) {
		return false
	}
	s := d.damaged[node]
	if !s.since.Equal(heardAt) {
		s = streak{since: heardAt}
	}
	s.count++
	d.damaged[node] = s
	return s.count <= maxDamaged
}

// Refused records a packet in the name of a peer whose signature does not fit, and returns the sentence about it.
func (d *Diagnosis) Refused(now time.Time, node, link string, from netip.Addr) string {
	d.refusals[node] = refusal{from, link, now}
	return d.describeRefusal(node)
}

func (d *Diagnosis) describeRefusal(node string) string {
	r, from := d.refusals[node], ""
	if r.from.IsValid() {
		from = " from " + r.from.String()
	}
	return fmt.Sprintf("packets from %s arrive%s on %s, but are signed with a different secret: make authkeys the same on both nodes", node, from, r.link)
}

// Refusing reports whether such packets are still arriving.
func (d *Diagnosis) Refusing(now time.Time, node string) bool {
	r, ok := d.refusals[node]
	return ok && now.Sub(r.at) < max(2*d.deadtime, 10*time.Second)
}

// Explain returns the advice about a peer. It is empty if the peer was heard on each link, or has died since it was heard.
func (d *Diagnosis) Explain(now time.Time, p Peer) string {
	var advice []string
	for _, l := range p.Links {
		if l.Last.IsZero() {
			advice = append(advice, "on "+l.Name+" check "+d.suspects(l.Name))
		}
	}
	switch {
	case d.Refusing(now, p.Name):
		return d.describeRefusal(p.Name)
	case len(advice) == 0, p.Heard && !p.Alive:
		return ""
	case !p.Heard:
		return fmt.Sprintf("no heartbeat has been received from %s since this node started: if heartbeat is running there, %s", p.Name, strings.Join(advice, "; "))
	}
	return fmt.Sprintf("some links have never received a heartbeat from %s: %s", p.Name, strings.Join(advice, "; "))
}

// suspects names what can keep a link silent.
func (d *Diagnosis) suspects(link string) string {
	for _, w := range d.ways {
		switch {
		case w.Link != link:
		case w.Kind == "serial":
			return "the cable and the baud rate"
		case w.Port > 0:
			return fmt.Sprintf("the firewall (UDP port %d), the interface and its cable", w.Port)
		}
	}
	return "the firewall, the interface and its cable"
}

// LastHeard describes a peer that has just fallen silent: when it was last heard on each link, its status, and its groups.
func (p Peer) LastHeard(now time.Time, status string, groups []string) string {
	var ways []string
	for _, l := range p.Links {
		if !l.Last.IsZero() {
			ways = append(ways, fmt.Sprintf("%s ago on %s", now.Sub(l.Last).Round(10*time.Millisecond), l.Name))
		}
	}
	if len(ways) == 0 {
		return p.Name + " has sent no heartbeat since heartbeat started on this node"
	}
	return fmt.Sprintf("%s was last heard %s; its status was %s, and it ran %s", p.Name, strings.Join(ways, ", "), status, cmp.Or(strings.Join(groups, ", "), "no group"))
}
