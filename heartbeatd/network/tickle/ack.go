package tickle

import (
	"cmp"
	"context"
	"encoding/binary"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/pace"
)

// At most 25,000 ACKs are sent in a second.
const (
	acksInBatch = 100
	batchEvery  = 4 * time.Millisecond
	// sendBuffer holds the packets that wait for ARP. Clients that are gone must not use it up.
	sendBuffer = 16 << 20
)

// ack returns a TCP header with the flag ACK, whose sequence and acknowledgement numbers are 0.
func (c connection) ack() []byte { return c.segment(flagACK, 0) }

const headerSize, flagSYN, flagACK = 20, 0x02, 0x10

// segment returns a TCP header without options.
func (c connection) segment(flags byte, sequence uint32) []byte {
	header := slices.Concat(c.local[16:], c.remote[16:], []byte{8: headerSize / 4 << 4, flags, 4, 15: 0})
	binary.BigEndian.PutUint32(header[4:], sequence)
	sum := uint32(unix.IPPROTO_TCP + headerSize) // The prefix of an IPv4-mapped address adds nothing to the checksum.
	for word := range slices.Chunk(slices.Concat(c.local[:16], c.remote[:16], header), 2) {
		sum += uint32(binary.BigEndian.Uint16(word))
		sum = sum&0xffff + sum>>16
	}
	binary.BigEndian.PutUint16(header[16:], ^uint16(sum))
	return header
}

func sockaddr(ip netip.Addr) (family int, address unix.Sockaddr) {
	if ip.Is4() {
		return unix.AF_INET, &unix.SockaddrInet4{Addr: ip.As4()}
	}
	return unix.AF_INET6, &unix.SockaddrInet6{Addr: ip.As16()}
}

// sendACKs sends one ACK for each connection of the local address ip. It continues after an error, and returns the first.
func sendACKs(ctx context.Context, ip netip.Addr, list []connection) error {
	family, from := sockaddr(ip)
	fd, err := unix.Socket(family, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.IPPROTO_TCP)
	if err != nil {
		return err
	}
	defer func() { _ = unix.Close(fd) }()
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUF, 0) // The socket gets a copy of every TCP packet.
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_SNDBUFFORCE, sendBuffer)
	if err = unix.Bind(fd, from); err != nil {
		return err
	}
	for batch := range slices.Chunk(list, acksInBatch) {
		began := time.Now()
		for _, c := range batch {
			_, to := sockaddr(c.remote.ip())
			err = cmp.Or(err, unix.Sendto(fd, c.ack(), 0, to))
		}
		if !pace.Sleep(ctx, max(batchEvery-time.Since(began), batchEvery/4)) {
			break
		}
	}
	return err
}
