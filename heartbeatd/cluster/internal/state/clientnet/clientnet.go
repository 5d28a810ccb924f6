// Package clientnet judges whether clients can reach this node, from the carrier of the virtual IPs and from the ping nodes.
// Without that, a tie-break could choose the node that is cut off.
package clientnet

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/carrier"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/groups"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// Network is the network of the clients, as this node sees it.
type Network struct {
	cfg      *settings.Config
	clock    *model.Clock
	roster   *roster.Roster
	groups   *groups.Table
	carriers *carrier.Tracker
	links    []string
	balancer time.Time // The load balancer was last in contact at this time.
}

// New returns the initial state.
func New(cfg *settings.Config, clock *model.Clock, roster *roster.Roster, groups *groups.Table, carriers *carrier.Tracker) *Network {
	return &Network{cfg: cfg, clock: clock, roster: roster, groups: groups, carriers: carriers}
}

// LostAt returns when this node lost its clients, or the zero time if it has not. A ping node counts only if it
// has answered since the given time.
func (cn *Network) LostAt(since time.Time) (at time.Time) {
	for _, p := range cn.roster.Pings {
		at = model.Later(at, p.LastStatus)
	}
	if !at.IsZero() && at.Before(since) {
		return at
	}
	at = time.Time{}
	active := cn.groups.RunsSomething()
	for g := range cn.groups.Here {
		if active && !cn.groups.Here[g].State.Runs() {
			continue
		}
		lost := cn.carriers.LostAt(g)
		if lost.IsZero() {
			return lost
		}
		at = model.Later(at, lost)
	}
	return at
}

// RecentPing returns the oldest time of a ping reply that still shows a working network.
func (cn *Network) RecentPing() time.Time {
	return cn.clock.Now.Add(-max(cn.cfg.Deadtime/2, 2*cn.cfg.Keepalive))
}

// LostWith reports whether one of two nodes has lost its clients together with its peer. An older loss does not
// count: the peer would have taken over if it were better off. The peer has confirmed a heartbeat of the given time, if any.
// Its own statuses may still arrive while this node's packets are dropped.
func (cn *Network) LostWith(p *roster.Peer, confirmed time.Time) bool {
	lost := cn.LostAt(cn.RecentPing())
	if cn.balancer.Before(cn.RecentPing()) { // A silent balancer may just be switched off, so it only breaks this tie.
		lost = model.Later(lost, cn.balancer)
	}
	contact := p.LastStatus
	if heard := confirmed.Add(2 * cn.cfg.Keepalive); !confirmed.IsZero() && heard.Before(contact) {
		contact = heard
	}
	return len(cn.roster.Nodes) == 2 && !contact.IsZero() && lost.After(contact.Add(-cn.cfg.Deadtime))
}

// BalancerReached takes the event of that name.
func (cn *Network) BalancerReached() { cn.balancer = cn.clock.Now }

// ReachesAll reports whether this node could serve every group.
func (cn *Network) ReachesAll() bool {
	for g := range cn.groups.Here {
		if cn.carriers.Lacks(cn.roster.Self.Index, g) {
			return false
		}
	}
	return len(cn.roster.Pings) == 0 || slices.ContainsFunc(cn.roster.Pings, func(p *roster.Peer) bool { return p.LastStatus.After(cn.RecentPing()) })
}

// LostFor reports whether group g lacks carrier here, or the ping nodes have not answered since the given time.
func (cn *Network) LostFor(g int, since time.Time) bool {
	unanswered := !slices.ContainsFunc(cn.roster.Pings, func(p *roster.Peer) bool { return !p.LastStatus.Before(since) })
	answeredOnce := slices.ContainsFunc(cn.roster.Pings, func(p *roster.Peer) bool { return !p.LastStatus.IsZero() })
	return cn.carriers.Lacks(cn.roster.Self.Index, g) || unanswered && answeredOnce
}

// MayHaveLost reports whether a peer that says nothing about its clients may have lost them: its heartbeats have stopped
// on their network, to which this node is still connected.
func (cn *Network) MayHaveLost(p *roster.Peer, g int) bool {
	return !cn.carriers.Lacks(cn.roster.Self.Index, g) && slices.ContainsFunc(p.Links, func(l roster.Link) bool {
		return slices.Contains(cn.links, l.Name) && (!l.Up || l.Last.Before(p.LastStatus.Add(-2*cn.cfg.Keepalive)))
	})
}

// SetLinks takes the heartbeat links that are on the network of the clients.
func (cn *Network) SetLinks(links []string) { cn.links = links }
