package cluster

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/linkhealth"
	"example.org/classicha.git/heartbeatd/message"
)

// This file connects the node with package linkhealth, which measures the links and labels one FAULTY that keeps failing.

// LateSteps are the limits of the buckets of Lateness.
var LateSteps = linkhealth.LateSteps

// Lateness counts by how much the interval between two heartbeats on a link has exceeded keepalive.
type Lateness linkhealth.Lateness

// linkChanged is called when a link has gone up or down. A FAULTY link does so without a log line and without ipfail.
func (n *Node) linkChanged(p *peer, l *link) {
	word, quiet := "dead", l.health.Faulty() && p.alive()
	member := !p.ping && p != n.self
	if l.up {
		word = "up"
		l.health.CameUp(n.now)
	} else if member && p.heardBeside(l, n.linkTimeout(p)/2) {
		n.links.Failed(l.health)
	}
	if !quiet {
		n.log(Info, "Link %s:%s %s.", p.name, l.name, word)
	}
	n.deliverLink(p, l)
	if member && !l.up && !l.health.Faulty() {
		n.ipfail.LinkDied(p.name, l.name)
	}
}

// heardBeside reports whether p was heard on another link well after it was last heard on l. Then l has failed, and not p.
func (p *peer) heardBeside(l *link, margin time.Duration) bool {
	for i := range p.links {
		if o := &p.links[i]; o != l && o.up && o.last.Sub(l.last) > margin {
			return true
		}
	}
	return false
}

func (l *link) view() LinkView {
	s := l.health.Stats()
	v := LinkView{Name: l.name, Status: "dead", Faulty: l.health.Faulty(), FaultySince: s.FaultySince, Downs: s.Downs,
		Packets: s.Sent, Lost: s.Lost, LateMaxMS: s.LateMax.Milliseconds(), Late: Lateness(s.Lateness)}
	if l.up {
		v.Status = "up"
	}
	return v
}

// typeLinkReset tells the other nodes to forget what they know of a link, or of all.
const typeLinkReset = "hbd_link_reset"

type (
	// ResetLinks is hb_link reset: the labels and the counts of a link are forgotten, here and on the other nodes.
	ResetLinks struct {
		ID   uint64
		Link string // "" is all
	}

	// LinksReset answers a ResetLinks.
	LinksReset struct {
		ID      uint64
		Unknown bool // there is no such link
		Faulty  int  // so many had the label here
	}
)

func (ResetLinks) event()  {}
func (LinksReset) action() {}

func (n *Node) resetLinks(ev ResetLinks) {
	done := LinksReset{ID: ev.ID, Unknown: true}
	ours := false
	for _, p := range n.others {
		ours = ours || p.ours && p.alive()
		done.Unknown = done.Unknown && ev.Link != "" && p.link(ev.Link) == nil
	}
	if !done.Unknown {
		done.Faulty = n.links.Reset(ev.Link)
		if ours {
			m := message.New("t", typeLinkReset)
			if ev.Link != "" { // a field without a value is rare on the wire
				m.Set("link", ev.Link)
			}
			n.send(m)
		}
	}
	n.do(done)
}
