package netaddr

import (
	"fmt"
	"net"
	"net/netip"

	"example.org/classicha.git/heartbeatd/network/nic"
)

// Target is an address to be announced.
type Target struct {
	Interface string
	IP        netip.Addr
	HW        net.HardwareAddr // nil: the interface's own

	on *net.Interface // nil: it is looked up
}

// announce tells the neighbours once that an address is here: both forms of
// gratuitous ARP for IPv4, an unsolicited neighbour advertisement for IPv6. It
// does not look whether the address is on the interface.
func (s *speaker) announce(t Target) error {
	ip := t.IP.Unmap()
	if ip.Is6() {
		return SendNA(t.Interface, ip, t.HW)
	}
	ifi := t.on
	if ifi == nil {
		var err error
		if ifi, err = nic.ByName(t.Interface); err != nil {
			return fmt.Errorf("announce %s: interface %s: %w", ip, t.Interface, unwrapOp(err))
		}
	}
	return s.both(ifi, ip, t.HW)
}

// both sends both forms.
func (s *speaker) both(ifi *net.Interface, ip netip.Addr, hw net.HardwareAddr) error {
	if err := s.arp(ifi, ip, hw, Request); err != nil {
		return err
	}
	return s.arp(ifi, ip, hw, Reply)
}
