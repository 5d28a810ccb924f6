package scripts

import (
	"encoding/binary"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/mdlayher/packet"
)

const etherARP = 0x0806

// With the project's own send_arp: the neighbour at the other end of the cable hears
// of the address while start is hardly over.
func TestAnnouncementIsHeard(t *testing.T) {
	ownPrograms(t, "send_arp", "send_ua")
	wire, err := net.InterfaceByName("wire")
	if err != nil {
		t.Fatal(err)
	}
	conn, err := packet.Listen(wire, packet.Raw, etherARP, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	begin := time.Now()
	run(t, "IPaddr2", "10.88.0.50/24/eth0", "start").ok(t)
	defer run(t, "IPaddr2", "10.88.0.50/24/eth0", "stop")
	conn.SetReadDeadline(time.Now().Add(5 * time.Second))
	var request, reply bool
	buf := make([]byte, 2048)
	for !request || !reply {
		n, _, err := conn.ReadFrom(buf)
		if err != nil {
			t.Fatalf("heard request %v, reply %v: %v", request, reply, err)
		}
		if n < 42 || netip.AddrFrom4([4]byte(buf[28:32])) != netip.MustParseAddr("10.88.0.50") {
			continue
		}
		if !request && !reply {
			t.Logf("first announcement after %s", time.Since(begin))
		}
		switch binary.BigEndian.Uint16(buf[20:22]) {
		case 1:
			request = true
		case 2:
			reply = true
		}
	}
}
