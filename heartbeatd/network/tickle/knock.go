package tickle

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

const knockLimit = 2 * time.Second

// ErrReset means that the SYN has passed all firewalls, and that nothing listens on the port.
var ErrReset = errors.New("connection refused")

var errNoAnswer = errors.New("there is no answer")

// Knock finds out whether a TCP port accepts connections, without completing one. It sends a SYN, and the local kernel
// resets the answer. The service notices nothing, whereas MySQL or fail2ban would block a host that connects and leaves.
func Knock(ctx context.Context, to netip.AddrPort) error {
	err := knock(ctx, to)
	if errno, ok := errors.AsType[unix.Errno](err); ok {
		return errno
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return errNoAnswer
	}
	return err
}

func knock(ctx context.Context, to netip.AddrPort) error {
	raw, err := net.DialIP("ip:6", nil, &net.IPAddr{IP: to.Addr().AsSlice()})
	if err != nil {
		return err
	}
	defer func() { _ = raw.Close() }()
	_ = raw.SetDeadline(time.Now().Add(knockLimit))
	defer context.AfterFunc(ctx, func() { _ = raw.Close() })()
	from, err := netip.ParseAddr(raw.LocalAddr().String())
	if err != nil {
		return err
	}
	fd, port, err := reservePort(from)
	if err != nil {
		return err
	}
	defer func() { _ = unix.Close(fd) }()
	c := connection{endpointOf(from, binary.BigEndian.AppendUint16(nil, port)), endpointOf(to.Addr(), binary.BigEndian.AppendUint16(nil, to.Port()))}
	sequence := rand.Uint32() //nolint:gosec // It only matches the answer to the request.
	if _, err := raw.Write(c.segment(flagSYN, sequence)); err != nil {
		return err
	}
	for packet := make([]byte, 128); ; { // The deadline ends the loop.
		n, _, err := raw.ReadFrom(packet)
		switch {
		case err != nil:
			return err
		case n < headerSize, !bytes.Equal(packet[2:4], c.local[16:]), binary.BigEndian.Uint32(packet[8:]) != sequence+1:
		case packet[13]&flagSYN != 0:
			return nil
		default:
			return ErrReset
		}
	}
}

// reservePort binds a socket, so that no real connection has the same port. It uses the wildcard address, because a
// link-local one would need its interface.
func reservePort(ip netip.Addr) (fd int, port uint16, err error) {
	wildcard := netip.IPv6Unspecified()
	if ip.Is4() {
		wildcard = netip.IPv4Unspecified()
	}
	family, address := sockaddr(wildcard)
	fd, err = unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return 0, 0, err
	}
	if err := unix.Bind(fd, address); err != nil {
		return 0, 0, errors.Join(err, unix.Close(fd))
	}
	switch bound, _ := unix.Getsockname(fd); a := bound.(type) {
	case *unix.SockaddrInet4:
		port = uint16(a.Port) //nolint:gosec // A port has 16 bits.
	case *unix.SockaddrInet6:
		port = uint16(a.Port) //nolint:gosec // A port has 16 bits.
	}
	return fd, port, nil
}
