package host

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"syscall"
	"time"

	"golang.org/x/net/icmp"
	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
)

// PortState is what ProbeTCP has found.
type PortState int

// These are the states of a port.
const (
	PortFree PortState = iota // The peer answers, or the local address is missing.
	PortInUse
	PortBlocked
)

func (l *local) ProbeTCP(ctx context.Context, from netip.Addr, to netip.AddrPort) PortState {
	dialer := net.Dialer{Timeout: 5 * time.Second, LocalAddr: net.TCPAddrFromAddrPort(netip.AddrPortFrom(from, 0))}
	conn, err := dialer.DialContext(ctx, "tcp", to.String())
	switch {
	case err == nil:
		_ = conn.Close()
		return PortInUse
	case errors.Is(err, syscall.ECONNREFUSED), errors.Is(err, syscall.EADDRNOTAVAIL):
		return PortFree
	}
	return PortBlocked
}

func (l *local) AnswersPing(host netip.Addr) bool {
	network, local, echo, reply := "ip4:icmp", "0.0.0.0", icmp.Type(ipv4.ICMPTypeEcho), byte(ipv4.ICMPTypeEchoReply)
	if host.Is6() {
		network, local, echo, reply = "ip6:ipv6-icmp", "::", ipv6.ICMPTypeEchoRequest, byte(ipv6.ICMPTypeEchoReply)
	}
	conn, err := icmp.ListenPacket(network, local)
	if err != nil {
		return false
	}
	defer func() { _ = conn.Close() }()
	to, buf := &net.IPAddr{IP: host.AsSlice()}, make([]byte, 1500)
	for seq := range 3 {
		request, _ := (&icmp.Message{Type: echo, Body: &icmp.Echo{ID: os.Getpid() & 0xffff, Seq: seq}}).Marshal(nil)
		if _, err := conn.WriteTo(request, to); err != nil {
			return false
		}
		_ = conn.SetReadDeadline(time.Now().Add(time.Second))
		for {
			n, from, err := conn.ReadFrom(buf)
			if err != nil {
				break
			}
			if n > 0 && buf[0] == reply && from.String() == to.String() {
				return true
			}
		}
	}
	return false
}
