package netaddr

import (
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"
)

// HasCarrier reports whether the interface that a configured name stands for exists, is up and has carrier.
func (m Machine) HasCarrier(name string) bool {
	const up = net.FlagUp | net.FlagRunning
	base, _, _ := strings.Cut(name, ":")
	return m.Interfaces[m.CurrentName(base)]&up == up
}

// CurrentName translates an alternative or former name of an interface into the one that it has now.
func (m Machine) CurrentName(name string) string {
	if m.currentName == nil {
		return name
	}
	return m.currentName(name)
}

// Locate returns the interface that has a virtual IP, or would get it at a start; "" if there is none.
// named is the interface in haresources, and last is the previous result; both may be empty.
func (m Machine) Locate(ip netip.Addr, named, last string) string {
	if a, ok := m.holder(ip, named); ok {
		return a.Interface
	}
	if named != "" {
		return m.CurrentName(named)
	}
	best := Address{Interface: m.CurrentName(last)} // An interface loses its IPv6 and DHCP addresses when it goes down.
	for _, a := range m.Addresses {
		inNetwork := a.Prefix.Contains(ip) && !a.Prefix.IsSingleIP() && m.Interfaces[a.Interface]&net.FlagLoopback == 0
		if inNetwork && a.Prefix.Bits() > best.Prefix.Bits() {
			best = a
		}
	}
	return best.Interface
}

// holder finds a virtual IP, preferably on the named interface. A copy on the loopback or a dummy
// interface, as a real server behind a load balancer has it, is not the virtual IP.
func (m Machine) holder(ip netip.Addr, named string) (found Address, ok bool) {
	named = m.CurrentName(named)
	for _, a := range m.Addresses {
		switch {
		case a.IP() != ip:
		case a.Interface == named:
			return a, true
		case ok, m.Interfaces[a.Interface]&net.FlagLoopback != 0:
		case named == "" || !m.noARP[a.Interface] && !ip.IsLinkLocalUnicast():
			found, ok = a, true
		}
	}
	return found, ok
}

// Connects reports whether packets from the local address can leave for the peer now.
func (m Machine) Connects(local, peer netip.Addr) bool {
	if slices.ContainsFunc(m.Addresses, func(a Address) bool { return a.IP() == local && !m.HasCarrier(a.Interface) }) {
		return false
	}
	routes, err := netlink.RouteGetWithOptions(peer.AsSlice(), &netlink.RouteGetOptions{SrcAddr: local.AsSlice()})
	if err != nil || len(routes) == 0 {
		return false
	}
	out, err := net.InterfaceByIndex(routes[0].LinkIndex)
	return err == nil && m.HasCarrier(out.Name)
}
