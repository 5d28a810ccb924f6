// Package icmpecho sends a single ping. It needs root.
package icmpecho

import (
	"net"
	"net/netip"
	"os"
	"time"

	"golang.org/x/net/icmp"
	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
)

// Answers reports whether an echo reply of the host arrives within the limit.
func Answers(host netip.Addr, limit time.Duration) bool {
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
	request, _ := (&icmp.Message{Type: echo, Body: &icmp.Echo{ID: os.Getpid() & 0xffff}}).Marshal(nil)
	if _, err := conn.WriteTo(request, to); err != nil {
		return false
	}
	_ = conn.SetReadDeadline(time.Now().Add(limit))
	for {
		n, from, err := conn.ReadFrom(buf)
		if err != nil || n > 0 && buf[0] == reply && from.String() == to.String() {
			return err == nil
		}
	}
}
