package addresses

import (
	"net/netip"
	"slices"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/network/netaddr"
	"example.org/classicha.git/heartbeatd/node/resource"
)

// ownPath is the node's own address, for the groups that have no virtual IP. The core treats both kinds of path alike.
type ownPath struct {
	groups []int
	find   func() netip.Addr
	links  []string

	// These are the last known ones, because an interface without carrier may lose its address.
	address netip.Addr
	holder  string
}

func newOwnPath(o Options) ownPath {
	p := ownPath{find: o.OwnAddress, links: o.Links}
	for g, group := range o.Groups {
		if len(Of(group)) == 0 && slices.ContainsFunc(group.Resources, func(r resource.Resource) bool { return slices.Contains(o.AtNode, r.Word) }) {
			p.groups = append(p.groups, g)
		}
	}
	return p
}

func (p *ownPath) check(m netaddr.Machine, ev *cluster.Carriers) {
	if len(p.groups) == 0 {
		return
	}
	now := p.find()
	if i := slices.IndexFunc(m.Addresses, func(a netaddr.Address) bool { return a.IP() == now }); i >= 0 {
		p.address, p.holder = now, m.Addresses[i].Interface
	}
	if p.holder == "" {
		return
	}
	if slices.Contains(p.links, p.holder) && !slices.Contains(ev.ClientLinks, p.holder) {
		ev.ClientLinks = append(ev.ClientLinks, p.holder)
	}
	if m.HasCarrier(p.holder) && slices.ContainsFunc(m.Addresses, func(a netaddr.Address) bool { return a.IP() == p.address }) {
		return
	}
	for _, g := range p.groups {
		ev.Lost = append(ev.Lost, model.LostCarrier{Group: g, Resource: -1, Address: p.address.String(), Interface: p.holder})
	}
}
