package nic

import (
	"net"
	"slices"

	"github.com/vishvananda/netlink"
)

// maxDepth bounds the walk through stacked interfaces, such as a VLAN on a bridge on a bond.
const maxDepth = 8

// HasCarrier reports whether an interface can reach its network. all lists the interfaces of
// the host.
//
// The kernel's flags suffice for a network card, a bond, and a VLAN on either. A bridge,
// however, keeps its carrier as long as any port has one, even if that port only leads to a
// local guest. So a bridge that has uplinks needs carrier on one of them.
func HasCarrier(link netlink.Link, all []netlink.Link) bool { return hasCarrier(link, all, maxDepth) }

func hasCarrier(link netlink.Link, all []netlink.Link, depth int) bool {
	const up = net.FlagUp | net.FlagRunning
	if link.Attrs().Flags&up != up {
		return false
	}
	lower := lowerLinks(link, all)
	return len(lower) == 0 || depth == 0 ||
		slices.ContainsFunc(lower, func(l netlink.Link) bool { return hasCarrier(l, all, depth-1) })
}

// lowerLinks returns the interfaces through which a stacked one reaches its network.
func lowerLinks(link netlink.Link, all []netlink.Link) (lower []netlink.Link) {
	at := link.Attrs()
	for _, l := range all {
		switch link.Type() {
		case "bridge":
			if l.Attrs().MasterIndex == at.Index && !slices.Contains(guestPorts, l.Type()) {
				lower = append(lower, l)
			}
		case "vlan", "macvlan", "ipvlan":
			if l.Attrs().Index == at.ParentIndex && at.NetNsID < 0 { // else the parent is in another namespace
				lower = append(lower, l)
			}
		}
	}
	return lower
}

// guestPorts are the types of bridge ports that are not uplinks.
var guestPorts = []string{"veth", "tuntap", "dummy", "netkit"}
