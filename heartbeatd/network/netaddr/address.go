package netaddr

import (
	"errors"
	"fmt"
	"net"
	"net/netip"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// Address is an address on an interface.
type Address struct {
	Prefix    netip.Prefix // the address itself with the length of its network
	Interface string       // eth0; never an alias such as eth0:0
	Label     string       // alias name such as eth0:0, IPv4 only; "" for none
	Broadcast netip.Addr   // IPv4 only; invalid: the last address of the network

	Tentative bool // List: duplicate address detection still runs, it cannot be used yet
	DADFailed bool // List: another machine has this address
}

// IP is the address without its prefix length.
func (a Address) IP() netip.Addr { return a.Prefix.Addr() }

// List is every address of the machine, in the kernel's order.
func List() ([]Address, error) {
	links, err := dump(netlink.LinkList)
	if err != nil {
		return nil, fmt.Errorf("list interfaces: %w", err)
	}
	names := make(map[int]string, len(links))
	for _, l := range links {
		names[l.Attrs().Index] = l.Attrs().Name
	}
	list, err := dump(func() ([]netlink.Addr, error) { return netlink.AddrList(nil, netlink.FAMILY_ALL) })
	if err != nil {
		return nil, fmt.Errorf("list addresses: %w", err)
	}
	var out []Address
	for _, nl := range list {
		name, ok := names[nl.LinkIndex]
		if a := fromNetlink(nl); ok && a.Prefix.IsValid() {
			a.Interface = name
			out = append(out, a)
		}
	}
	return out, nil
}

// dump repeats a netlink listing that the kernel interrupted because the table
// changed under it; after a few times the incomplete list has to do.
func dump[T any](list func() ([]T, error)) (out []T, err error) {
	for range 4 {
		out, err = list()
		if !errors.Is(err, netlink.ErrDumpInterrupted) {
			return out, err
		}
	}
	return out, nil
}

func fromNetlink(nl netlink.Addr) Address {
	ip, ok := netip.AddrFromSlice(nl.IP)
	if !ok {
		return Address{}
	}
	ones, _ := nl.Mask.Size()
	a := Address{
		Prefix:    netip.PrefixFrom(ip.Unmap(), ones),
		Tentative: nl.Flags&unix.IFA_F_TENTATIVE != 0 && nl.Flags&unix.IFA_F_OPTIMISTIC == 0,
		DADFailed: nl.Flags&unix.IFA_F_DADFAILED != 0,
	}
	if a.IP().Is4() {
		a.Label = nl.Label
		if b, ok := netip.AddrFromSlice(nl.Broadcast); ok {
			a.Broadcast = b.Unmap()
		}
	}
	return a
}

// Held picks from a set of addresses those that are on interfaces of this
// machine now, as targets for Announce. Addresses on the loopback are left
// out: nobody is told about those.
func Held(ips []netip.Addr) ([]Target, error) {
	family, want := unix.AF_UNSPEC, make(map[netip.Addr]bool, len(ips))
	for i, ip := range ips {
		ip = ip.Unmap().WithZone("")
		want[ip] = true
		its := unix.AF_INET6
		if ip.Is4() {
			its = unix.AF_INET
		}
		if i == 0 {
			family = its
		} else if its != family {
			family = unix.AF_UNSPEC
		}
	}
	at, err := Entries(family, func(e Entry) bool { return want[e.IP] })
	if err != nil && !errors.Is(err, errChanged) {
		return nil, err
	}
	on := map[int]*net.Interface{}
	held := make([]Target, 0, len(at))
	for _, e := range at {
		ifi := on[e.Index]
		if ifi == nil {
			if ifi, err = net.InterfaceByIndex(e.Index); err != nil {
				continue // it has gone
			}
			on[e.Index] = ifi
		}
		if ifi.Flags&net.FlagLoopback == 0 {
			held = append(held, Target{Interface: ifi.Name, IP: e.IP, on: ifi})
		}
	}
	return held, nil
}
