package traffic

import (
	"context"
	"encoding/binary"
	"net"
	"net/netip"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/tests/kit/testkit"
)

const syn, reset, ack = 0x02, 0x04, 0x10

// packet returns an IP header of this version, and a TCP header.
func packet(version, protocol, port, flags byte, acknowledged uint32) []byte {
	header := make([]byte, 20)
	header[0], header[9] = 0x45, protocol
	if version == 6 {
		header = make([]byte, 40)
		header[0], header[6] = 0x60, protocol
	}
	segment := make([]byte, 20)
	segment[1], segment[13] = port, flags
	binary.BigEndian.PutUint32(segment[8:], acknowledged)
	return append(header, segment...)
}

func TestWhatShowsAClient(t *testing.T) {
	for _, version := range []byte{4, 6} {
		tcp := func(port, flags byte, n uint32) []byte { return packet(version, unix.IPPROTO_TCP, port, flags, n) }
		for name, c := range map[string]struct {
			packets [][]byte
			want    bool
		}{
			"new data is acknowledged": {[][]byte{tcp(1, ack, 7), tcp(1, ack, 9)}, true},
			"a datagram":               {[][]byte{packet(version, unix.IPPROTO_UDP, 1, 0, 0)}, true},
			"connection attempts":      {[][]byte{tcp(1, syn, 0), tcp(1, syn, 1)}, false},
			"retransmissions":          {[][]byte{tcp(1, ack, 7), tcp(2, ack, 9), tcp(1, ack, 7)}, false},
			"a reset":                  {[][]byte{tcp(1, ack, 7), tcp(1, ack|reset, 9)}, false},
			"pings":                    {[][]byte{packet(version, unix.IPPROTO_ICMP, 1, ack, 7), packet(version, unix.IPPROTO_ICMP, 1, ack, 9)}, false},
		} {
			seen, got := flows{}, false
			for _, p := range c.packets {
				got = seen.showsClient(p) || got
			}
			if got != c.want {
				t.Errorf("IPv%d, %s: got %v", version, name, got)
			}
		}
	}
}

func TestALocalCheckIsNoClient(t *testing.T) {
	testkit.NeedRoot(t)
	server, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = server.Close() }()
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	go func() {
		for ; ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
			_, _ = server.WriteTo([]byte("check"), server.LocalAddr())
		}
	}()
	if err := AwaitClient(ctx, netip.MustParseAddr("127.0.0.1")); err == nil || ctx.Err() == nil {
		t.Errorf("the wait has ended early with %v", err)
	}
}

func FuzzPacket(f *testing.F) {
	f.Add(packet(4, unix.IPPROTO_TCP, 1, ack, 7))
	f.Add(packet(6, unix.IPPROTO_TCP, 1, ack, 7))
	f.Fuzz(func(t *testing.T, p []byte) {
		seen := flows{}
		if seen.showsClient(p) != seen.showsClient(p) { //nolint:staticcheck // The first call changes seen.
			t.Error("a repeated packet counts as progress")
		}
	})
}
