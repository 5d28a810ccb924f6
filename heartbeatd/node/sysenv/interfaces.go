package sysenv

import (
	"net/netip"

	"example.org/classicha.git/heartbeatd/network/netaddr"
)

// InterfaceOf returns the interface of this host that has a virtual IP or its network; "" if there is none.
func InterfaceOf(ip netip.Addr) string {
	m, err := netaddr.Look()
	if err != nil {
		return ""
	}
	return m.Locate(ip, "", "")
}
