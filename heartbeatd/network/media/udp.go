package media

import (
	"bytes"
	"fmt"
	"net/netip"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/wording"
)

// udpConn is a pair of sockets, one for each direction, as the original has it:
// the sender is not bound to the port, so that its packets come from another one.
type udpConn struct {
	in, out *sock
	to      []unix.Sockaddr
	buf     []byte
	from    unix.Sockaddr // of the last frame; the reader's
	good    func() error  // nil while the interface is the same
}

func (c *udpConn) read(deliver func([]byte)) (garbage int, err error) {
	n, from, err := c.in.recv(c.buf, true)
	if err != nil {
		return 0, err
	}
	c.from = from
	deliver(bytes.Clone(c.buf[:n]))
	return 0, nil
}

func (c *udpConn) source() netip.Addr {
	switch a := c.from.(type) {
	case *unix.SockaddrInet4:
		return netip.AddrFrom4(a.Addr)
	case *unix.SockaddrInet6:
		return netip.AddrFrom16(a.Addr).Unmap()
	}
	return netip.Addr{}
}

func (c *udpConn) write(frame []byte) error { return c.out.sendAll(frame, c.to) }
func (c *udpConn) check() error             { return c.good() }

func (c *udpConn) close() {
	c.in.close()
	c.out.close()
}

// udpPlan is what the kinds of UDP media differ in.
type udpPlan struct {
	to           []netip.Addr // every frame goes to all of them, at the medium's port
	bind         netip.Addr
	send, listen []option
	check        func() error // in addition to sameInterface
}

// udpOpener makes the open function of a UDP medium. plan is asked anew each
// time: the interface's name, number and addresses may have changed.
func udpOpener(s Spec, plan func(iface string, index int) (udpPlan, error)) func() (conn, error) {
	return func() (c conn, err error) {
		err = s.Enter(func() error {
			iface := s.interfaces.Name(s.Interface)
			index, err := ifIndex(iface)
			if err != nil {
				return fmt.Errorf("interface [%s] does not exist: %w", s.Interface, err)
			}
			p, err := plan(iface, index)
			if err != nil {
				return err
			}
			c, err = openUDP(s, p, index)
			return err
		})
		if err != nil {
			return nil, err
		}
		return c, nil
	}
}

func openUDP(s Spec, p udpPlan, index int) (*udpConn, error) {
	domain, port := unix.AF_INET, uint16(s.Port)
	if p.bind.Is6() {
		domain = unix.AF_INET6
	}
	out, err := newSock(domain, unix.SOCK_DGRAM, 0, nil, p.send...)
	if err != nil {
		return nil, err
	}
	in, err := newSock(domain, unix.SOCK_DGRAM, 0, sockaddr(netip.AddrPortFrom(p.bind, port), index), p.listen...)
	if err != nil {
		out.close()
		return nil, err
	}
	check := func() error {
		return s.Enter(func() error {
			if err := sameInterface(s.interfaces.Name(s.Interface), index); err != nil {
				return err
			}
			if p.check != nil {
				return p.check()
			}
			return nil
		})
	}
	c := &udpConn{in: in, out: out, buf: make([]byte, maxDatagram), good: check}
	for _, a := range p.to {
		c.to = append(c.to, sockaddr(netip.AddrPortFrom(a, port), index))
	}
	return c, nil
}

// sockaddr is the system's form of an address. Link-local IPv6 addresses get the
// interface's number as their scope.
func sockaddr(a netip.AddrPort, index int) unix.Sockaddr {
	if a.Addr().Is4() {
		return &unix.SockaddrInet4{Port: int(a.Port()), Addr: a.Addr().As4()}
	}
	sa := &unix.SockaddrInet6{Port: int(a.Port()), Addr: a.Addr().As16()}
	if ip := a.Addr(); ip.IsLinkLocalUnicast() || ip.IsLinkLocalMulticast() || ip.IsInterfaceLocalMulticast() {
		sa.ZoneId = uint32(index)
	}
	return sa
}

// udpSendText is the original's line for a failed send.
func udpSendText(s Spec, dest string) func(int, error) string {
	return func(size int, err error) string {
		return fmt.Sprintf("glib: %s_write: Unable to send HBcomm packet %s%s len=%d [-1]: %v", s.Kind, s.Interface, dest, size, wording.Strerror(err))
	}
}
