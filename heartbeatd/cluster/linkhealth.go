package cluster

import (
	"time"

	"example.org/classicha.git/heartbeatd/message"
)

// This file judges the links: one that goes down again and again is FAULTY. That is a label, for people and for the log: the
// link carries heartbeats as before, and nothing moves because of it.

const (
	faultyDowns = 3                     // so many within faultyTime
	faultyTime  = 10 * time.Minute      // and as long must it be up to lose the label
	maxLostRun  = 1 << 16               // a larger gap in the numbers is another run
	overtaken   = 10 * time.Millisecond // so late comes what another packet has passed; nobody asks again so soon
)

// linkHealth is how well packets of a node come in on a link.
type linkHealth struct {
	downs  []time.Time // the last ones
	faulty time.Time   // since when; zero: it is not
	times  int         // it went down, while it was faulty and before
	upAt   time.Time

	run        uint64 // the node's, for the numbers
	number     uint64 // the highest that came
	sent, lost int64  // packets since the first, and those of them that did not come
	gapAt      time.Time
	beat       time.Time
	late       time.Duration // most that a heartbeat came late
	lateness   Lateness
}

// linkChanged: a link went up or down. One that is FAULTY does so without a line in the log and without ipfail.
func (n *Node) linkChanged(p *peer, l *link) {
	word, known := "dead", !l.faulty.IsZero() && p.alive()
	if l.up {
		word, l.upAt = "up", n.now
	} else {
		n.countDown(p, l)
	}
	if !known {
		n.log(Info, "Link %s:%s %s.", p.name, l.name, word)
	}
	n.deliverLink(p, l)
	if l.faulty.IsZero() {
		n.ipfailLinkChanged(p, l)
	}
}

// countDown counts how often a link goes down while its node is heard on another one.
func (n *Node) countDown(p *peer, l *link) {
	heard := false
	for i := range p.links {
		o := &p.links[i]
		heard = heard || o != l && o.up && o.last.Sub(l.last) > n.linkTimeout(p)/2
	}
	if p.ping || p == n.self || !heard {
		return
	}
	l.times++
	if l.downs = append(l.downs, n.now); len(l.downs) > faultyDowns {
		l.downs = l.downs[1:]
	}
	if !l.faulty.IsZero() || len(l.downs) < faultyDowns || n.now.Sub(l.downs[0]) > faultyTime {
		return
	}
	l.faulty, l.times = n.now, faultyDowns
	n.log(Warn, "Link %s:%s is FAULTY: it went down %d times in %d minutes. It stays in use, but its state changes are not logged until it has been up for %d minutes or you run \"hb_link reset\"",
		p.name, l.name, faultyDowns, int(faultyTime.Minutes()), int(faultyTime.Minutes()))
	n.alert(Alert{Event: AlertLinkFaulty, Node: p.name, Resource: l.name, Reason: "link " + l.name + " between " + n.cfg.Node + " and " + p.name + " is faulty: it went down repeatedly"})
}

// linkWell takes the label from links that have been up for long.
func (n *Node) linkWell(p *peer) {
	for i := range p.links {
		if l := &p.links[i]; !l.faulty.IsZero() && l.up && n.now.Sub(l.upAt) >= faultyTime {
			n.clearLink(p, l, "it has been up for "+faultyTime.String())
		}
	}
}

func (n *Node) clearLink(p *peer, l *link, why string) {
	was := !l.faulty.IsZero()
	l.downs, l.faulty, l.times = nil, time.Time{}, 0
	if !was {
		return
	}
	n.log(Info, "Link %s:%s is no longer FAULTY: %s", p.name, l.name, why)
	n.alert(Alert{Event: AlertLinkWell, Node: p.name, Resource: l.name, Reason: "link " + l.name + " between " + n.cfg.Node + " and " + p.name + " is healthy again: " + why})
}

// countPacket follows the numbers of a node on one link: each packet goes out on all of them.
func (n *Node) countPacket(p *peer, name string, seq uint64, status bool) {
	l := p.link(name)
	if l == nil {
		return
	}
	switch {
	case l.run != p.Generation() || seq > l.number+maxLostRun:
		l.run, l.number, l.beat = p.Generation(), seq, time.Time{}
		l.sent++
	case seq <= l.number:
		if l.lost > 0 && n.now.Sub(l.gapAt) < overtaken {
			l.lost--
		}
		return // else it was sent again
	default:
		if seq > l.number+1 {
			l.beat, l.gapAt = time.Time{}, n.now // what is lost is not late
		}
		l.sent += int64(seq - l.number)
		l.lost += int64(seq - l.number - 1)
		l.number = seq
	}
	if !status {
		return
	}
	if late := n.now.Sub(l.beat) - n.cfg.Keepalive; !l.beat.IsZero() && !n.now.Before(p.graceUntil) { // it was not this node that stood still
		l.late = max(l.late, late)
		l.lateness.add(late)
	}
	l.beat = n.now
}

func (l *link) view() LinkView {
	v := LinkView{Name: l.name, Status: "dead", Faulty: !l.faulty.IsZero(), FaultySince: l.faulty, Downs: l.times,
		Packets: l.sent, Lost: l.lost, LateMaxMS: l.late.Milliseconds(), Late: l.lateness}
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
		done.Faulty = n.forgetLinks(ev.Link)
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

func (n *Node) forgetLinks(name string) (faulty int) {
	for _, p := range n.peers {
		for i := range p.links {
			l := &p.links[i]
			if name != "" && l.name != name {
				continue
			}
			if !l.faulty.IsZero() {
				faulty++
			}
			n.clearLink(p, l, "hb_link reset")
			l.sent, l.lost, l.late, l.lateness = 0, 0, 0, Lateness{}
		}
	}
	return faulty
}
