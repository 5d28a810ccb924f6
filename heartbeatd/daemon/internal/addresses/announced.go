package addresses

import (
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/network/netaddr"
)

// announced is an address that clients reach through an announce line. haresources does not show their interface if the
// address is the node's own, is translated by a provider, or is on the loopback interface.
type announced struct {
	config.AnnounceTarget
	group int
	vip   *watchedVIP // It is nil unless the address is a virtual IP of the group.
	own   bool        // It is false for an address of a DNS name that may belong to another node.

	// An interface loses its routes, and may lose its addresses, when it goes down. These are the last known ones.
	holder  string
	uplinks []string
}

func (w *carrierWatch) addAnnounced(node string, a config.Announcement) {
	for _, t := range a.Targets {
		if t.Node != "" && t.Node != node {
			continue
		}
		x := &announced{AnnounceTarget: t, group: a.GroupIndex, own: a.Method != config.AnnounceDNS || t.Node == node || t.VirtualIP}
		if i := slices.IndexFunc(w.vips, func(v *watchedVIP) bool { return v.group == x.group && v.IP == t.Address }); i >= 0 {
			x.vip = w.vips[i]
		}
		w.announced = append(w.announced, x)
	}
}

// lostAnnounced lists the announced addresses whose interfaces all lack carrier.
func (w *carrierWatch) lostAnnounced(m netaddr.Machine) (list []model.LostCarrier) {
	for _, a := range w.announced {
		names := w.clientInterfaces(m, a)
		if len(names) == 0 || slices.ContainsFunc(names, m.HasCarrier) {
			continue
		}
		lost := model.LostCarrier{Group: a.group, Resource: -1, Address: a.Address.String(), Interface: names[0]}
		if a.vip != nil {
			lost.Resource = a.vip.resource
		}
		if !slices.Contains(list, lost) {
			list = append(list, lost)
		}
	}
	return list
}

// clientInterfaces returns nothing if they are unknown, or if the interface is already watched for a virtual IP.
func (w *carrierWatch) clientInterfaces(m netaddr.Machine, a *announced) []string {
	if a.vip != nil && !w.isInternal(m, a.vip.last) {
		return nil
	}
	for _, local := range m.Addresses {
		if a.vip == nil && local.IP() == a.Address {
			if a.own = true; !w.isInternal(m, local.Interface) {
				a.holder = local.Interface
			}
		}
	}
	switch {
	case !a.own:
		return nil
	case a.holder != "":
		return []string{a.holder}
	}
	if names := w.defaultRoute(a.Address); len(names) > 0 {
		a.uplinks = names
	} else if a.uplinks == nil {
		a.uplinks = w.otherNetworks(m)
	}
	return a.uplinks
}

// isInternal reports whether an interface has no cable, so that its carrier says nothing.
func (w *carrierWatch) isInternal(m netaddr.Machine, name string) bool {
	return m.Interfaces[name]&net.FlagLoopback != 0 || w.linkType(name) == "dummy"
}

// otherNetworks returns the working interfaces that carry neither heartbeats nor replication. Those two lose carrier
// when the peer is switched off, and a bridge does when its containers stop.
func (w *carrierWatch) otherNetworks(m netaddr.Machine) (names []string) {
	mirrors := w.mirrors().List
	for _, a := range m.Addresses {
		name := a.Interface
		toPeer := slices.ContainsFunc(w.links, func(link string) bool { return m.CurrentName(link) == name }) ||
			slices.ContainsFunc(mirrors, func(r config.Mirror) bool { return r.Local == a.IP() })
		if !toPeer && a.IP().IsGlobalUnicast() && m.HasCarrier(name) && !w.isInternal(m, name) && w.linkType(name) != "bridge" {
			names = append(names, name)
		}
	}
	return names
}

func linkType(name string) string {
	link, err := netlink.LinkByName(name)
	if err != nil {
		return ""
	}
	return link.Type()
}

// defaultRoute returns the interfaces of the default route for the family of ip. It looks up the route to a reserved
// address, which sends no packet, because a host that speaks BGP may have too many routes to list.
func defaultRoute(ip netip.Addr) (names []string) {
	reserved := "192.0.0.8"
	if ip.Is6() {
		reserved = "2001:2::1"
	}
	routes, _ := netlink.RouteGetWithOptions(net.ParseIP(reserved), &netlink.RouteGetOptions{FIBMatch: true}) // It fails without a route.
	add := func(index int) {
		if nic, err := net.InterfaceByIndex(index); err == nil {
			names = append(names, nic.Name)
		}
	}
	for _, r := range routes {
		add(r.LinkIndex)
		for _, hop := range r.MultiPath {
			add(hop.LinkIndex)
		}
	}
	return names
}
