package tickle

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/network/sockets"
)

// This file lists and closes TCP sockets through sock_diag(7). The functions of package netlink would keep all sockets of
// the host in memory, and close only IPv4 sockets.

// These are sets of TCP states.
const (
	inUse     = 1<<unix.BPF_TCP_ESTABLISHED | 1<<unix.BPF_TCP_CLOSE_WAIT
	awaited   = inUse | 1<<unix.BPF_TCP_FIN_WAIT1 | 1<<unix.BPF_TCP_LAST_ACK // The client has not acknowledged a FIN.
	listening = 1 << unix.BPF_TCP_LISTEN
)

// socket is the beginning of struct inet_diag_msg: the family, three more bytes, and struct inet_diag_sockid.
type socket [52]byte

func (s *socket) connection() connection {
	size := 4
	if s[0] == unix.AF_INET6 {
		size = 16
	}
	local, _ := netip.AddrFromSlice(s[8 : 8+size])
	remote, _ := netip.AddrFromSlice(s[24 : 24+size])
	return connection{endpointOf(local, s[4:]), endpointOf(remote, s[6:])}
}

func eachSocket(states uint32, visit func(s *socket)) error {
	return sockets.EachTCP(states, func(m *sockets.DiagMessage) { visit((*socket)(m[:])) })
}

// Close resets the connections of an address that is about to be removed, and returns how many there were.
func Close(ip netip.Addr) (closed int, err error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return 0, fmt.Errorf("sock_diag: %w", err)
	}
	defer func() { _ = unix.Close(fd) }()
	for range 3 { // Clients may reconnect while the service still runs.
		var list []socket
		err := eachSocket(inUse, func(s *socket) {
			if s.connection().local.ip() == ip && len(list) < maxConnections {
				list = append(list, *s)
			}
		})
		if err != nil || len(list) == 0 {
			return closed, err
		}
		for i := range list {
			if err := list[i].destroy(fd); err == nil {
				closed++
			} else if !errors.Is(err, unix.ENOENT) && !errors.Is(err, unix.ESTALE) {
				return closed, fmt.Errorf("SOCK_DESTROY, which needs a kernel with CONFIG_INET_DIAG_DESTROY: %w", err)
			}
		}
	}
	return closed, nil
}

// destroy names the socket with its cookie, so it cannot hit a listener or a later connection.
func (s *socket) destroy(fd int) error {
	request := nl.NewNetlinkRequest(nl.SOCK_DESTROY, unix.NLM_F_ACK)
	request.AddRawData(append([]byte{s[0], unix.IPPROTO_TCP, 7: 0}, s[4:]...)) // struct inet_diag_req_v2
	if _, err := unix.Write(fd, request.Serialize()); err != nil {
		return err
	}
	var answer [unix.SizeofNlMsghdr + 4]byte // The kernel has answered when the write returns.
	if _, err := unix.Read(fd, answer[:]); err != nil {
		return err
	}
	if code := -binary.NativeEndian.Uint32(answer[unix.SizeofNlMsghdr:]); code != 0 {
		return unix.Errno(code)
	}
	return nil
}
