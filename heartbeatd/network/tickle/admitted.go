package tickle

import (
	"context"
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// AwaitKnock returns when a TCP segment for a local port has passed this host's firewall, or with os.ErrDeadlineExceeded.
// The sender cannot distinguish a firewall's reset from that of a closed port, but a raw socket gets only what was admitted.
// The port stays free for its service.
func AwaitKnock(ctx context.Context, at netip.AddrPort, timeout time.Duration) error {
	skipHeader := unix.SockFilter{Code: unix.BPF_LDX | unix.BPF_IMM} // With IPv6, the filter sees no IP header.
	if at.Addr().Is4() {
		skipHeader.Code = unix.BPF_LDX | unix.BPF_B | unix.BPF_MSH
	}
	onlyThePort := []unix.SockFilter{
		skipHeader,
		{Code: unix.BPF_LD | unix.BPF_H | unix.BPF_IND, K: 2},
		{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: uint32(at.Port()), Jf: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: 128},
		{Code: unix.BPF_RET | unix.BPF_K},
	}
	config := net.ListenConfig{Control: func(_, _ string, c syscall.RawConn) error {
		var attachErr error
		err := c.Control(func(fd uintptr) {
			attachErr = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: uint16(len(onlyThePort)), Filter: &onlyThePort[0]})
		})
		return errors.Join(err, attachErr)
	}}
	raw, err := config.ListenPacket(ctx, "ip:6", at.Addr().String())
	if err != nil {
		return err
	}
	defer func() { _ = raw.Close() }()
	_ = raw.SetDeadline(time.Now().Add(timeout))
	defer context.AfterFunc(ctx, func() { _ = raw.Close() })()
	for packet := make([]byte, 128); ; { // Other segments may have arrived before the filter was attached.
		if n, _, err := raw.ReadFrom(packet); err != nil || n >= headerSize && binary.BigEndian.Uint16(packet[2:]) == at.Port() {
			return err
		}
	}
}
