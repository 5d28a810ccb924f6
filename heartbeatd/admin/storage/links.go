package storage

import (
	"net/netip"
	"slices"
)

// LinkAddresses returns the addresses of an interface that show which network it is on: those of IPv4, or else those of
// IPv6. Every interface has a link-local one, so that says nothing.
func LinkAddresses(all []netip.Prefix) []netip.Prefix {
	ipv4 := slices.ContainsFunc(all, func(p netip.Prefix) bool { return p.Addr().Is4() })
	return slices.DeleteFunc(slices.Clone(all), func(p netip.Prefix) bool { return p.Addr().Is6() && (ipv4 || p.Addr().IsLinkLocalUnicast()) })
}
