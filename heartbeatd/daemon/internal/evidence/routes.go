package evidence

import (
	"net"
	"net/netip"

	"github.com/vishvananda/netlink"

	"example.org/classicha.git/heartbeatd/status/proof"
)

// Only a default route leads to these addresses, which no host has. They are looked up, and nothing is sent.
var distantIPv4, distantIPv6 = net.ParseIP("192.88.99.1"), net.ParseIP("2001:2::1")

// routes covers the families of the virtual IPs, or else IPv4. A rule may give a virtual IP a routing table of its own.
func routes(vips []netip.Addr) (r proof.Routes) {
	if len(vips) == 0 && hasRoute(distantIPv4, nil) {
		return proof.IPv4
	}
	for _, vip := range vips {
		family, distant := proof.IPv4, distantIPv4
		if vip.Is6() {
			family, distant = proof.IPv6, distantIPv6
		}
		if hasRoute(distant, nil) {
			r |= family
		} else if hasRoute(distant, vip.AsSlice()) {
			r |= family.FromVIP()
		}
	}
	return r
}

func hasRoute(to, from net.IP) bool {
	found, err := netlink.RouteGetWithOptions(to, &netlink.RouteGetOptions{SrcAddr: from})
	return err == nil && len(found) > 0
}
