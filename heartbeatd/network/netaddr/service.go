package netaddr

import (
	"net"
	"net/netip"
	"slices"

	"example.org/classicha.git/heartbeatd/network/nic"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// Sight is what can be seen of a service address that shall be here.
type Sight uint8

// Sights, from good to bad.
const (
	Here  Sight = iota
	Ready       // it is missing, and its interface could have it
	Bare        // as Ready, but the machine's own address is missing there too
	Down        // its interface is gone, down, or without a link
)

// Service is a service address and what was seen of it when it was there.
type Service struct {
	IP        netip.Addr
	Interface string // where it is or was; until it is seen, where it shall be, if that is known
	Missing   bool   // it shall be here although Sight has never seen it

	seen bool
	own  bool // the machine had an address of its own in that network
}

// Known tells whether anything can be said: an address that was never here may be one that its
// script does not put on an interface.
func (s *Service) Known() bool { return s.Missing || s.seen }

// Machine is all interfaces and addresses at one time. It is not safe for concurrent use.
type Machine struct {
	Addresses  []Address
	Interfaces map[string]net.Flags // FlagRunning stands for carrier

	noARP       map[string]bool
	currentName func(string) string
}

// Look lists them.
func Look() (Machine, error) {
	m := Machine{Interfaces: map[string]net.Flags{}, noARP: map[string]bool{}}
	links, err := dump(netlink.LinkList)
	if err != nil {
		return m, err
	}
	for _, l := range links {
		at := l.Attrs()
		m.Interfaces[at.Name], m.noARP[at.Name] = at.Flags, at.RawFlags&unix.IFF_NOARP != 0
		if !nic.HasCarrier(l, links) {
			m.Interfaces[at.Name] &^= net.FlagRunning
		}
	}
	names := map[string]string{"": ""}
	m.currentName = func(name string) string {
		if _, ok := names[name]; !ok {
			names[name] = nic.Default.Name(name)
		}
		return names[name]
	}
	m.Addresses, err = List()
	return m, err
}

// Sight looks for the address. others are all service addresses: those are not the machine's own.
func (s *Service) Sight(m Machine, others map[netip.Addr]bool) Sight {
	const up = net.FlagUp | net.FlagRunning
	if a, ok := m.holder(s.IP, s.Interface); ok {
		s.seen, s.Interface, s.own = true, a.Interface, m.own(a.Interface, a.Prefix.Masked(), others)
		if !m.HasCarrier(a.Interface) {
			return Down
		}
		return Here
	}
	iface := m.CurrentName(s.Interface)
	flags, exists := m.Interfaces[iface]
	switch {
	case s.Interface == "", !s.seen && !exists: // its script may know where it belongs
		return Ready
	case flags&up != up:
		return Down
	case s.own && !m.family(iface, s.IP, others):
		return Bare
	}
	return Ready
}

// own: the machine has an address in that network there which is no service address.
func (m Machine) own(iface string, network netip.Prefix, others map[netip.Addr]bool) bool {
	return slices.ContainsFunc(m.Addresses, func(a Address) bool {
		return a.Interface == iface && network.Contains(a.IP()) && !others[a.IP()]
	})
}

// family: it has one of the same family. After a change of the network it may be another network.
func (m Machine) family(iface string, ip netip.Addr, others map[netip.Addr]bool) bool {
	return slices.ContainsFunc(m.Addresses, func(a Address) bool {
		return a.Interface == iface && a.IP().Is4() == ip.Is4() && !a.IP().IsLinkLocalUnicast() && !others[a.IP()]
	})
}
