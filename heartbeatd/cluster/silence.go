package cluster

import (
	"net/netip"

	"example.org/classicha.git/heartbeatd/cluster/internal/silence"
	"example.org/classicha.git/heartbeatd/message"
)

// This file connects the node with package silence, which explains why a node has not been heard.

// Way is how a link carries messages, for advice.
type Way silence.Way

// PacketFrom is a Packet whose sender's address is known.
type PacketFrom struct {
	Packet
	From netip.Addr
}

func (PacketFrom) event() {}

// refusedFrame counts a frame whose signature does not fit.
func (n *Node) refusedFrame(linkName string, pe *message.ParseError) {
	unsigned := pe.Reason == message.NoAuth || pe.Reason == message.UnknownKey || pe.Reason == message.BadAuth
	if pe.Message == nil || !unsigned {
		return
	}
	src := orUnknown(pe.Message.Get("src"))
	n.counters[n.silence.Counter(pe.Reason.String(), src, n.from)]++
	if p := n.byName[src]; p == nil || p.ping || p == n.self || n.silence.CountAsDamage(src, linkName, p.heardAt) {
		return
	}
	n.peerWait.otherSecret()
	if text := n.silence.Refused(n.now, src, linkName, n.from); n.cfg.LogBadPack {
		n.complain("refused by signature", "refused "+src+silence.Sender(n.from), Error, "%s", text)
	}
}

func (p *peer) contact() silence.Peer {
	c := silence.Peer{Name: p.name, Heard: p.wasHeard(), Alive: p.alive()}
	for i := range p.links {
		c.Links = append(c.Links, silence.Link{Name: p.links[i].name, Last: p.links[i].last})
	}
	return c
}

// judgeSilence warns once, when every node has had its time to be heard on each link.
func (n *Node) judgeSilence() {
	if !n.silence.BecomesDue(n.now) {
		return
	}
	for _, p := range n.others {
		if text := n.silence.Explain(n.now, p.contact()); text != "" && !n.silence.Refusing(n.now, p.name) {
			n.log(Warn, "%s", text)
		}
	}
}

// viewSilence adds those warnings to the status from then on.
func (n *Node) viewSilence(v *View) {
	for _, p := range n.others {
		text := n.silence.Explain(n.now, p.contact())
		if !n.silence.Judged() || text == "" || p.isLeft() {
			continue
		}
		v.Warn(silence.Kind, p.name, text)
		switch {
		case n.silence.Refusing(n.now, p.name):
			text = p.name + " signs with another secret"
		case p.wasHeard():
			continue
		case n.cfg.InPlace: // The previous incarnation may have heard it.
			text = "nothing was heard from " + p.name + " since heartbeat was reloaded or restarted on " + n.cfg.Node
		default:
			text = "nothing was ever heard from " + p.name
		}
		v.Troubles = append(v.Troubles, Trouble{Node: p.name, Kind: silence.Kind, Subject: p.name, Text: text})
	}
}

// lastHeard describes a node that has just fallen silent.
func (n *Node) lastHeard(p *peer) string {
	var ran []string
	for i, g := range n.cfg.Groups {
		if n.groupAt(p, i) == GroupRunning {
			ran = append(ran, g.Label())
		}
	}
	return p.contact().LastHeard(n.now, p.status.String(), ran)
}
