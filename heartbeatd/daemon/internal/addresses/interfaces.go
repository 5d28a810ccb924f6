package addresses

import (
	"net"
	"net/netip"
	"slices"
)

// InterfaceWith returns the interface that has an address, or nil. The loopback interface comes last.
func InterfaceWith(ip netip.Addr) (found *net.Interface) {
	nics, _ := net.Interfaces()
	for i := range nics {
		if slices.Contains(OnInterface(&nics[i]), ip) && (found == nil || found.Flags&net.FlagLoopback != 0) {
			found = &nics[i]
		}
	}
	return found
}

// OnInterface returns the addresses of an interface.
func OnInterface(nic *net.Interface) (ips []netip.Addr) {
	list, _ := nic.Addrs()
	for _, a := range list {
		if prefix, err := netip.ParsePrefix(a.String()); err == nil {
			ips = append(ips, prefix.Addr())
		}
	}
	return ips
}
