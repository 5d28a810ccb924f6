// Package links tracks on which links each node is heard, and which ping nodes answer. A dead link never makes a node dead.
package links

import (
	"net/netip"
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/carrier"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/eventlog"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/ipfail"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/linkhealth"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/transport"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// Outlet is what this package can request of the node.
type Outlet interface {
	Deliver(m *message.Message)
	RememberPeerAddrs(list []netip.Addr)
	StatusChanged(m *message.Message)
}

// Monitor marks links and ping nodes as up or down.
type Monitor struct {
	Sender netip.Addr // the sender of the packet that is handled, if its medium knows it

	cfg        *settings.Config
	clock      *model.Clock
	log        *eventlog.Log
	roster     *roster.Roster
	carriers   *carrier.Tracker
	ipfail     *ipfail.Client
	linkHealth *linkhealth.Tracker
	out        Outlet
}

type Deps struct {
	Conf       *settings.Config
	Clock      *model.Clock
	Log        *eventlog.Log
	Roster     *roster.Roster
	Carriers   *carrier.Tracker
	Ipfail     *ipfail.Client
	LinkHealth *linkhealth.Tracker
	Out        Outlet
}

// New returns the initial state.
func New(d Deps) *Monitor {
	return &Monitor{cfg: d.Conf, clock: d.Clock, log: d.Log, roster: d.Roster, carriers: d.Carriers, ipfail: d.Ipfail, linkHealth: d.LinkHealth,
		out: d.Out}
}

// maxPeerAddrs bounds Config.PeerAddrs. The oldest address is dropped first.
const maxPeerAddrs = 64

// notePeerAddr lets a later incarnation recognize a peer whose packets it cannot decrypt.
func (lm *Monitor) notePeerAddr(p *roster.Peer, addr netip.Addr) {
	if known := lm.cfg.PeerAddrs; addr.IsValid() && p != lm.roster.Self && !p.Ping && p.Proved() && !slices.Contains(known, addr) {
		lm.cfg.ReplacePeerAddrs(append(slices.Clone(known[max(0, len(known)+1-maxPeerAddrs):]), addr))
		lm.out.RememberPeerAddrs(lm.cfg.PeerAddrs)
	}
}

// changed is called when a link has gone up or down. A FAULTY link does so without a log line and without ipfail.
func (lm *Monitor) changed(p *roster.Peer, l *roster.Link) {
	word, quiet := "dead", l.Health.Faulty() && p.Alive()
	member := !p.Ping && p != lm.roster.Self
	if l.Up {
		word = "up"
		l.Health.CameUp(lm.clock.Now)
	} else if member && p.HeardBeside(l, lm.roster.LinkTimeout(p)/2) {
		lm.linkHealth.Failed(l.Health)
	}
	if !quiet {
		lm.log.Infof("Link %s:%s %s.", p.Name, l.Name, word)
	}
	lm.deliver(p, l)
	if member && !l.Up && !l.Health.Faulty() {
		lm.ipfail.LinkDied(p.Name, l.Name)
	}
}

// Receiving is called before each packet is handled.
func (lm *Monitor) Receiving(sender netip.Addr) { lm.Sender = sender }

// Heard records that a packet of p has arrived on the named link.
func (lm *Monitor) Heard(p *roster.Peer, name string) {
	l := p.Link(name)
	if l == nil {
		return
	}
	wasUp := l.Up
	l.Heard(lm.clock.Now, lm.Sender)
	lm.notePeerAddr(p, l.From)
	if !wasUp {
		lm.changed(p, l)
	}
}

func (lm *Monitor) Down(p *roster.Peer, l *roster.Link) {
	l.Lost()
	lm.changed(p, l)
}

func (lm *Monitor) deliver(p *roster.Peer, l *roster.Link) {
	st := "dead"
	if l.Up {
		st = "up"
	}
	lm.out.Deliver(message.New("t", "ifstat", "node", p.Name, "ifname", l.Name, "st", st))
}

// Expire marks the links of p that have timed out as down.
func (lm *Monitor) Expire(p *roster.Peer) {
	for i := range p.Links {
		l := &p.Links[i]
		if l.Up && lm.clock.Due(lm.roster.LinkDeadline(p, l)) {
			lm.Down(p, l)
		}
	}
	for i := range p.Links {
		if l := &p.Links[i]; l.Up {
			lm.linkHealth.StillUp(l.Health)
		}
	}
}

// PingReply handles an echo reply, which carries a status that this node signed in the name of the ping node (heartbeat-wire
// 12.3). It counts only on the ping node's own link.
func (lm *Monitor) PingReply(p *roster.Peer, linkName, t string, m *message.Message) {
	if t != "NS_st" || m.Get("st") != "ping" || linkName != p.Name {
		lm.log.Count("dropped: false ping reply")
		return
	}
	was := p.Status
	p.PingAnswered(lm.clock.Now)
	if was != p.Status {
		lm.log.Infof("Status update for node %s: status %s", p.Name, p.Status)
		m := message.New("t", "status", "st", "ping", "src", p.Name, "info", m.Get("info"))
		lm.out.StatusChanged(m)
		lm.Heard(p, p.Name)
		lm.ipfail.SendCount()
		return
	}
	lm.Heard(p, p.Name)
}

func (lm *Monitor) PingDead(p *roster.Peer) {
	lm.log.Warnf("node %s: is dead", p.Name)
	p.PingLost()
	for i := range p.Links {
		if p.Links[i].Up {
			lm.Down(p, &p.Links[i])
		}
	}
	info := lm.cfg.Ping[p.Index-len(lm.roster.Nodes)].Kind
	m := message.New("t", "status", "st", "dead", "src", p.Name, "seq", "1", "info", info, "ts", model.Hex(uint64(lm.clock.Now.Unix())))
	lm.out.StatusChanged(m)
	lm.ipfail.SendCount()
}

// HeardSelf handles a broadcast that has come back to this node, which shows that the link works.
func (lm *Monitor) HeardSelf(linkName string, m *message.Message) {
	if g, err := transport.HexField(m, "hg"); err == nil && g == lm.cfg.Generation && !lm.carriers.LinkDown(linkName) {
		lm.Heard(lm.roster.Self, linkName)
	}
}
