// Package tickle makes the TCP clients of a virtual IP notice a failover.
//
// The owner of an address reports its connections to the other nodes. The next owner sends each client an ACK with a wrong
// sequence number. The client answers with the right one, and the kernel, which does not know the connection, resets it.
// Such an ACK does no harm to a connection that is alive or gone, so reports may be lost, late or replayed.
// docs/specs/connections.md has the format and the limits.
package tickle

import (
	"net/netip"
	"slices"
)

// endpoint is an IPv6 or IPv4-mapped address and a port, in network byte order.
type endpoint [18]byte

func endpointOf(ip netip.Addr, port []byte) (e endpoint) {
	address := ip.As16()
	copy(e[:], address[:])
	copy(e[16:], port)
	return e
}

func (e endpoint) ip() netip.Addr { return netip.AddrFrom16([16]byte(e[:])).Unmap() }

// connection is seen from the owner of the virtual IP.
type connection struct{ local, remote endpoint }

const (
	version = 1
	// maxReport keeps a signed and encrypted report within IPv6's smallest MTU.
	maxReport = 720

	flagClosed = 1
	flagIPv6   = 2
)

// encode returns the reports for a list of open or closed connections.
func encode(list []connection, closed bool) (reports [][]byte) {
	last := map[netip.Addr]int{}
	for _, c := range list {
		ip := c.local.ip()
		skip := 16 - ip.BitLen()/8
		entry := slices.Concat(c.local[16:], c.remote[skip:])
		i, found := last[ip]
		if !found || len(reports[i])+len(entry) > maxReport {
			var flags byte
			if closed {
				flags |= flagClosed
			}
			if ip.Is6() {
				flags |= flagIPv6
			}
			i, reports = len(reports), append(reports, append([]byte{version, flags}, c.local[skip:16]...))
			last[ip] = i
		}
		reports[i] = append(reports[i], entry...)
	}
	return reports
}

// decode returns no connections for a report that is damaged or has another version.
func decode(report []byte) (list []connection, closed bool) {
	if len(report) < 2 || len(report) > maxReport || report[0] != version {
		return nil, false
	}
	size, flags, rest := 4, report[1], report[2:]
	if flags&flagIPv6 != 0 {
		size = 16
	}
	if len(rest)%(size+4) != size {
		return nil, false
	}
	local, _ := netip.AddrFromSlice(rest[:size])
	for entry := range slices.Chunk(rest[size:], size+4) {
		remote, _ := netip.AddrFromSlice(entry[2 : 2+size])
		if local.Is4In6() || remote.Is4In6() {
			return nil, false
		}
		list = append(list, connection{endpointOf(local, entry), endpointOf(remote, entry[2+size:])})
	}
	return list, flags&flagClosed != 0
}
