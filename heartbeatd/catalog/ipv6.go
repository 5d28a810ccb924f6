package catalog

import (
	"net/netip"
	"strings"
)

// IsIPv6Word reports whether a whole word is an IPv6 address with or without
// prefix length: taken for IPv6addr::word, as IPv4 addresses are for IPaddr.
func IsIPv6Word(w string) bool {
	addr, _, _ := strings.Cut(w, "/")
	a, err := netip.ParseAddr(addr)
	return err == nil && a.Is6() && strings.Count(addr, ":") > 2
}
