package netaddr

import (
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"
	"sync"

	"github.com/mdlayher/arp"
	"github.com/mdlayher/ethernet"
	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/network/nic"
)

var (
	broadcastHW = net.HardwareAddr{0xff, 0xff, 0xff, 0xff, 0xff, 0xff}
	noHW        = net.HardwareAddr{0, 0, 0, 0, 0, 0}
)

// etherARP is the protocol of ARP in network byte order, as socket addresses have it.
var etherARP = binary.NativeEndian.Uint16([]byte{0x08, 0x06})

// Form is which of the two gratuitous ARP packets is sent. Some systems listen
// to the one and some to the other, so both are sent for every announcement.
type Form uint8

const (
	Request Form = iota // "who has IP? tell IP"
	Reply               // "IP is at HW", to everybody
)

// SendARP sends one gratuitous ARP packet for an IPv4 address out of an
// interface: sender and target are the address itself. The reply names the
// sender's hardware address as the target's, too: Linux takes a reply as
// gratuitous only then. hw nil is the interface's own hardware address; the
// Ethernet source is always the interface's own.
//
// Interfaces that do no ARP (no hardware address) are passed over in silence,
// as the original does with the loopback.
func SendARP(iface string, ip netip.Addr, hw net.HardwareAddr, form Form) error {
	ifi, err := nic.ByName(iface)
	if err != nil {
		return fmt.Errorf("announce %s: interface %s: %w", ip, iface, unwrapOp(err))
	}
	var s speaker
	defer s.close()
	return s.arp(ifi, ip, hw, form)
}

// speaker sends ARP packets through a socket that hears nothing, on all
// interfaces of the network namespace in which it sent first. It is kept,
// because the kernel takes 10 to 20 ms to close a packet socket. The frames are
// built by mdlayher/arp; its client refuses an interface without an IPv4 address.
type speaker struct {
	mu   sync.Mutex
	fd   int
	open bool
}

func (s *speaker) arp(ifi *net.Interface, ip netip.Addr, hw net.HardwareAddr, form Form) error {
	if len(ifi.HardwareAddr) == 0 {
		return nil
	}
	if len(ifi.HardwareAddr) == infinibandAddressSize {
		if form == Reply {
			return nil
		}
		return announceInfiniBand(ifi.Name, ip)
	}
	if len(ifi.HardwareAddr) != 6 {
		return fmt.Errorf("announce %s: %s is not an Ethernet interface", ip, ifi.Name)
	}
	frame, err := arpFrame(ifi.HardwareAddr, ip, hw, form)
	if err != nil {
		return fmt.Errorf("announce %s: %w", ip, err)
	}
	if err := s.send(ifi.Index, frame); err != nil {
		return fmt.Errorf("announce %s on %s: %w", ip, ifi.Name, err)
	}
	return nil
}

// ready makes the socket, if there is none.
func (s *speaker) ready() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open {
		return nil
	}
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	s.fd, s.open = fd, err == nil
	return err
}

func (s *speaker) send(ifindex int, frame []byte) error {
	if err := s.ready(); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	to := &unix.SockaddrLinklayer{Protocol: etherARP, Ifindex: ifindex, Halen: 6}
	copy(to.Addr[:], broadcastHW)
	return unix.Sendto(s.fd, frame, 0, to)
}

func (s *speaker) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open {
		_ = unix.Close(s.fd)
		s.open = false
	}
}

// arpFrame is the whole Ethernet frame.
func arpFrame(ifiHW net.HardwareAddr, ip netip.Addr, hw net.HardwareAddr, form Form) ([]byte, error) {
	if hw == nil {
		hw = ifiHW
	}
	op, target := arp.OperationRequest, noHW
	if form == Reply {
		op, target = arp.OperationReply, hw
	}
	p, err := arp.NewPacket(op, hw, ip, target, ip)
	if err != nil {
		return nil, err
	}
	return toEverybody(ifiHW, p)
}

// toEverybody puts a packet into a broadcast frame.
func toEverybody(ifiHW net.HardwareAddr, p *arp.Packet) ([]byte, error) {
	body, err := p.MarshalBinary()
	if err != nil {
		return nil, err
	}
	f := ethernet.Frame{Destination: broadcastHW, Source: ifiHW, EtherType: ethernet.EtherTypeARP, Payload: body}
	return f.MarshalBinary()
}
