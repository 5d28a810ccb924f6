package addrscript

import (
	"errors"
	"net"
	"net/netip"

	"example.org/classicha.git/heartbeatd/catalog/ipaddr"
	"example.org/classicha.git/heartbeatd/network/netaddr"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// errOdd: there is something about the machine that the script may judge.
var errOdd = errors.New("not the usual course")

// dumps is how often the routes are read again that changed meanwhile. An incomplete list will
// not do here: the script reads its own then.
const dumps = 8

// addresses lists those of the family of ip for which pick is true.
func addresses(ip netip.Addr, pick func(netaddr.Entry) bool) ([]ipaddr.Address, error) {
	family := unix.AF_INET
	if ip.Is6() {
		family = unix.AF_INET6
	}
	all, err := netaddr.Entries(family, pick)
	if err != nil {
		return nil, err
	}
	out := make([]ipaddr.Address, len(all))
	for i, e := range all {
		out[i] = ipaddr.Address{IP: e.IP, Bits: e.Bits, Label: e.Label, Secondary: ip.Is4() && e.Flags&unix.IFA_F_SECONDARY != 0, Peer: e.Peer}
		if i > 0 && all[i-1].Index == e.Index {
			out[i].Interface, out[i].NoARP = out[i-1].Interface, out[i-1].NoARP
			continue
		}
		l, err := netlink.LinkByIndex(e.Index)
		if err != nil {
			return nil, err
		}
		out[i].Interface, out[i].NoARP = l.Attrs().Name, l.Attrs().RawFlags&unix.IFF_NOARP != 0
	}
	return out, nil
}

// held is where the machine has an address.
func held(ip netip.Addr) ([]ipaddr.Address, error) {
	return addresses(ip, func(e netaddr.Entry) bool { return e.IP == ip })
}

// routes lists those of the main table that lead to ip.
func routes(ip netip.Addr) (out []ipaddr.Route, err error) {
	family := netlink.FAMILY_V4
	if ip.Is6() {
		family = netlink.FAMILY_V6
	}
	var all []netlink.Route
	for range dumps {
		all, err = netlink.RouteList(nil, family)
		if !errors.Is(err, netlink.ErrDumpInterrupted) {
			break
		}
	}
	if err != nil {
		return nil, err
	}
	for _, r := range all {
		if r.Type != unix.RTN_UNICAST {
			continue
		}
		to := ipaddr.Route{Gateway: r.Gw != nil || r.Via != nil}
		if r.Dst != nil {
			if !r.Dst.Contains(net.IP(ip.AsSlice())) {
				continue
			}
			to.Bits, _ = r.Dst.Mask.Size()
		}
		if len(r.MultiPath) > 0 || r.LinkIndex == 0 {
			return nil, errOdd
		}
		l, err := netlink.LinkByIndex(r.LinkIndex)
		if err != nil {
			return nil, err
		}
		to.Interface = l.Attrs().Name
		out = append(out, to)
	}
	return out, nil
}
