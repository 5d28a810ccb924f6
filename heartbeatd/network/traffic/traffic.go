// Package traffic notices that a client uses an address of this host.
//
// A packet that merely arrives proves little: a node that cannot send still gets connection attempts and retransmissions.
// A TCP client therefore counts only when it acknowledges new data. UDP has no such sign, so any datagram counts.
package traffic

import (
	"context"
	"encoding/binary"
	"net/netip"
	"os"

	"golang.org/x/sys/unix"
)

const (
	snapshot = 80 // This holds the largest IPv4 header and a TCP header.
	maxFlows = 4096
)

// AwaitClient returns nil when another host uses the address, which need not be on an interface yet. It reads the packets
// before they are routed, so it also sees those that are forwarded to a container.
func AwaitClient(ctx context.Context, ip netip.Addr) error {
	f, err := open(ip)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	defer context.AfterFunc(ctx, func() { _ = f.Close() })()
	seen := flows{}
	for packet := make([]byte, snapshot); ; {
		n, err := f.Read(packet)
		if err != nil || seen.showsClient(packet[:n]) {
			return err
		}
	}
}

func open(ip netip.Addr) (*os.File, error) {
	// These offsets are SKF_AD_PKTTYPE and SKF_AD_HATYPE of linux/filter.h.
	const packetType, hardwareType = 0xfffff004, 0xfffff01c
	protocol, offset := uint16(unix.ETH_P_IP), uint32(16)
	if ip.Is6() {
		protocol, offset = unix.ETH_P_IPV6, 24
	}
	var filter []unix.SockFilter
	require := func(at, value uint32, equal, different uint8) {
		filter = append(filter, unix.SockFilter{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: at},
			unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: value, Jt: equal, Jf: different},
			unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K})
	}
	for rest := ip.AsSlice(); len(rest) > 0; rest, offset = rest[4:], offset+4 {
		require(offset, binary.BigEndian.Uint32(rest), 1, 0)
	}
	require(packetType, unix.PACKET_HOST, 1, 0)
	require(hardwareType, unix.ARPHRD_LOOPBACK, 0, 1) // The checks of this node are no clients.
	filter = append(filter, unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: snapshot})

	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0) // It receives nothing before the bind.
	if err != nil {
		return nil, os.NewSyscallError("socket", err)
	}
	program := &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]} //nolint:gosec // The filter has at most 19 instructions.
	if err = unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, program); err == nil {
		err = unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, protocol))})
	}
	if err != nil {
		_ = unix.Close(fd)
		return nil, err
	}
	return os.NewFile(uintptr(fd), "packets for "+ip.String()), nil //nolint:gosec // A descriptor is not negative.
}

// flows has the first acknowledgement number of each TCP connection, by its source address and its ports.
type flows map[string]uint32

// showsClient takes the beginning of an IP packet.
func (seen flows) showsClient(p []byte) bool {
	const ackFlag, resetFlag = 0x10, 0x04
	var protocol byte
	var source, segment []byte
	switch {
	case len(p) >= 40 && p[0]>>4 == 6:
		protocol, source, segment = p[6], p[8:24], p[40:]
	case len(p) >= 20 && p[0]>>4 == 4 && binary.BigEndian.Uint16(p[6:])&0x1fff == 0: // Only the first fragment has a header.
		protocol, source, segment = p[9], p[12:16], p[min(4*int(p[0]&0xf), len(p)):]
	}
	if protocol != unix.IPPROTO_TCP || len(segment) < 14 || segment[13]&(ackFlag|resetFlag) != ackFlag {
		return protocol == unix.IPPROTO_UDP || protocol == unix.IPPROTO_SCTP
	}
	flow, ack := string(source)+string(segment[:4]), binary.BigEndian.Uint32(segment[8:])
	first, known := seen[flow]
	if !known && len(seen) >= maxFlows {
		clear(seen)
	}
	if !known {
		seen[flow] = ack
	}
	return known && ack != first
}
