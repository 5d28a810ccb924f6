package cluster

import (
	"fmt"
	"net/netip"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/message"
)

// This file tells a node that is dead from one that was never heard: then a packet filter, a cable,
// the wrong interface or another secret is as likely, and both nodes may run everything.

// Way is how a link carries messages, for advice.
type Way struct {
	Link string // as in Links
	Kind string // the directive of ha.cf: bcast, ucast, mcast, serial, ...
	Port int    // UDP
}

// PacketFrom is a Packet whose sender's address is known.
type PacketFrom struct {
	Packet
	From netip.Addr
}

func (PacketFrom) event() {}

// refusal is what came in a node's name with a signature that does not fit.
type refusal struct {
	count int64
	from  netip.Addr
	link  string
	last  time.Time
}

// maxRefused bounds how many senders have a counter of their own.
const maxRefused = 32

// refused counts a frame whose signature does not fit, by who sent it. Whoever it was may have
// written any name into it.
func (n *Node) refusedFrame(linkName string, pe *message.ParseError) {
	if pe.Message == nil || pe.Reason != message.NoAuth && pe.Reason != message.UnknownKey && pe.Reason != message.BadAuth {
		return
	}
	src, from := orUnknown(pe.Message.Get("src")), "a serial line"
	if n.from.IsValid() {
		from = n.from.String()
	}
	key := fmt.Sprintf("%s: %s at %s", pe.Reason, src, from)
	if n.counters[key] == 0 {
		if n.refusedFrom++; n.refusedFrom > maxRefused {
			key = pe.Reason.String() + ": others"
		}
	}
	n.counters[key]++
	p := n.byName[src]
	if p == nil || p.ping || p == n.self {
		return
	}
	r := &p.refused
	r.count++
	r.from, r.link, r.last = n.from, linkName, n.now
	if n.cfg.LogBadPack {
		n.complain("refused by signature", "refused "+p.name+from, Error, "%s", n.refusalText(p))
	}
}

func (n *Node) refusalText(p *peer) string {
	from := ""
	if p.refused.from.IsValid() {
		from = " from " + p.refused.from.String()
	}
	return fmt.Sprintf("packets from %s arrive%s on %s, but are signed with a different secret: make authkeys the same on both nodes", p.name, from, p.refused.link)
}

// refusedNow: it goes on.
func (n *Node) refusedNow(p *peer) bool {
	return p.refused.count > 0 && n.now.Sub(p.refused.last) < max(2*n.cfg.Deadtime, 10*time.Second)
}

// never is what to look at on the links on which p was never heard since the start; nil: none.
func (n *Node) never(p *peer) (advice []string) {
	for i := range p.links {
		if l := &p.links[i]; l.last.IsZero() {
			advice = append(advice, "on "+l.name+" check "+n.cfg.lookAt(l.name))
		}
	}
	return advice
}

func (c *Config) lookAt(link string) string {
	for _, w := range c.Ways {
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

// neverText is the sentence about p, or "" if it was heard on each link, or is dead since.
func (n *Node) neverText(p *peer) string {
	advice := n.never(p)
	switch {
	case n.refusedNow(p):
		return n.refusalText(p)
	case len(advice) == 0, p.wasHeard() && !p.alive():
		return ""
	case !p.wasHeard():
		return fmt.Sprintf("no heartbeat has been received from %s since this node started: if heartbeat is running there, %s", p.name, strings.Join(advice, "; "))
	}
	return fmt.Sprintf("some links have never received a heartbeat from %s: %s", p.name, strings.Join(advice, "; "))
}

// judgeSilence is done once, when every node had its time to be heard on each link.
func (n *Node) judgeSilence() {
	if !n.due(n.silenceAt) {
		return
	}
	n.silenceAt = time.Time{}
	for _, p := range n.others {
		if text := n.neverText(p); text != "" && !n.refusedNow(p) {
			n.log(Warn, "%s", text)
		}
	}
}

// viewSilence adds it to the status outputs, from then on.
func (n *Node) viewSilence(v *View) {
	if !n.silenceAt.IsZero() || n.started.IsZero() {
		return
	}
	for _, p := range n.others {
		text := n.neverText(p)
		if text == "" || p.isLeft() {
			continue
		}
		v.Warn(kindNeverHeard, p.name, text)
		switch {
		case n.refusedNow(p):
			v.Troubles = append(v.Troubles, Trouble{Node: p.name, Kind: kindNeverHeard, Subject: p.name, Text: p.name + " signs with another secret"})
		case !p.wasHeard() && n.cfg.InPlace: // The previous incarnation may have heard it.
			v.Troubles = append(v.Troubles, Trouble{Node: p.name, Kind: kindNeverHeard, Subject: p.name,
				Text: "nothing was heard from " + p.name + " since heartbeat was reloaded or restarted on " + n.cfg.Node})
		case !p.wasHeard():
			v.Troubles = append(v.Troubles, Trouble{Node: p.name, Kind: kindNeverHeard, Subject: p.name, Text: "nothing was ever heard from " + p.name})
		}
	}
}

// lastHeard is what is known of a node that has just fallen silent: when something came last on each link, and what it was doing.
func (n *Node) lastHeard(p *peer) string {
	var ways []string
	for _, l := range p.links {
		if !l.last.IsZero() {
			ways = append(ways, fmt.Sprintf("%s ago on %s", n.now.Sub(l.last).Round(10*time.Millisecond), l.name))
		}
	}
	if len(ways) == 0 {
		return p.name + " has sent no heartbeat since heartbeat started on this node"
	}
	var ran []string
	for i, g := range n.cfg.Groups {
		if n.groupAt(p, i) == GroupRunning {
			ran = append(ran, g.Label())
		}
	}
	if ran == nil {
		ran = []string{"no group"}
	}
	return fmt.Sprintf("%s was last heard %s; its status was %s, and it ran %s", p.name, strings.Join(ways, ", "), p.status, strings.Join(ran, ", "))
}
