package proof

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
)

// This file tests the standby's firewall. The standby does not have the virtual IP, so the nodes use their own addresses
// on its network. A rule may admit only the virtual IP, so only a difference counts: the standby reports the ports that
// the owner's firewall admits at the owner's address, and the owner tries those at the standby's address.
// A firewall can answer like a closed port, so the standby also checks that these tests arrive.

// Firewall is the Result for a port at a peer's own address.
type Firewall struct {
	Admits bool       // The peer's TCP has answered, if only with a reset.
	Reset  bool       // It has answered with a reset.
	Missed bool       // The port is open at the peer, but no test of the same port has reached this node in time.
	Own    netip.Addr // This is the node's own address on the network of the group's first virtual IP, or else on its first heartbeat link.
}

func (t *Tracker) firewallTargets(now time.Time, v *cluster.View, g int) (list []Target) {
	owner := v.Groups[g].Owner
	for _, n := range v.Nodes {
		if n.Name == v.Node || owner != v.Node && owner != n.Name {
			continue
		}
		e := t.entryOf(now, n.Name, g)
		for _, port := range e.ports {
			if !e.address.IsValid() || !t.Groups[g].AtNode && port.Addr() != t.Groups[g].VIPs[0] || slices.Contains(t.Exclude, e.address.String()) {
				continue
			}
			// The standby waits in a probe of its own, because the owner tests a port only after the standby has reported it.
			if owner != v.Node && !slices.Contains(t.Exclude, t.own[g].address.String()) {
				list = append(list, Target{Group: g, Port: port, Peer: e.address, Expects: afterPass + 3*time.Second})
			}
			list = append(list, Target{Group: g, Port: port, Peer: e.address})
		}
	}
	return list
}

// statusPortTime is how long the standby's status port may be closed, for example while its daemon is replaced.
const statusPortTime = 3 * time.Second

// testsStatusOfStandby reports whether p is the active node's test of that port. It is always open, unlike those of a service.
func (t *Tracker) testsStatusOfStandby(p *Probe) bool {
	return p.Peer.IsValid() && p.owner == t.node && t.Groups[p.Group].AtNode && p.Port.Port() == t.Status.Port()
}

func (f Firewall) judge(t *Tracker, p *Probe) finding {
	p.ports = nil
	if p.owner != t.node || !t.Groups[p.Group].AtNode { // Otherwise the sockets decide.
		p.address = f.Own
	}
	blocked := func(standby netip.Addr) finding {
		text := fmt.Sprintf("clients could not reach group %s after a failover: a firewall blocks port %d at the standby's address %s, but not on %s",
			t.groups[p.Group].Label(), p.Port.Port(), standby, p.owner)
		if t.testsStatusOfStandby(p) {
			return finding{kind: KindBlockedOnStandby, text: text, grace: statusPortTime}
		}
		return finding{kind: KindBlockedOnStandby, text: text, grace: acceptTime}
	}
	switch isOwner := p.owner == t.node; {
	case f.Admits && f.Missed:
		return blocked(f.Own)
	case f.Admits && !isOwner && p.Expects == 0:
		p.ports = []netip.AddrPort{p.Port}
	case !f.Admits && isOwner, f.Reset && t.testsStatusOfStandby(p) && !t.Status.Addr().IsValid(): // The standby may have named another address.
		return blocked(p.Peer)
	}
	return finding{}
}
