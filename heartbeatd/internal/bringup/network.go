package bringup

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"syscall"
	"time"

	"golang.org/x/net/icmp"
	"golang.org/x/net/ipv4"

	"example.org/classicha.git/heartbeatd/internal/admin/storage"
)

// probeNetwork tries the gateway and the replication link from this node.
func (c *Cluster) probeNetwork(ctx context.Context, facts []storage.Facts) {
	if gw := c.Job.Gateway; gw.IsValid() && !AnswersPing(gw) {
		facts[0].Unreachable = append(facts[0].Unreachable, fmt.Sprintf("the gateway %s does not answer ping; correct --gateway, or use --gateway=none", gw))
	}
	if c.Job.Disk == "" || len(facts) < 2 || !c.Job.Nodes[1].Replication.IsValid() {
		return
	}
	from, to := c.Job.Nodes[0].Replication, netip.AddrPortFrom(c.Job.Nodes[1].Replication, uint16(c.Job.Port()))
	dialer := net.Dialer{Timeout: 5 * time.Second, LocalAddr: net.TCPAddrFromAddrPort(netip.AddrPortFrom(from, 0))}
	if facts[1].Mirror.Up { // DRBD would take the probe for its peer.
		return
	}
	conn, err := dialer.DialContext(ctx, "tcp", to.String())
	switch {
	case err == nil:
		_ = conn.Close()
		facts[1].Unreachable = append(facts[1].Unreachable, fmt.Sprintf("another program listens on %s, which DRBD needs; stop that program", to))
	case errors.Is(err, syscall.ECONNREFUSED), errors.Is(err, syscall.EADDRNOTAVAIL): // The peer answers, or the preflight reports our address.
	default:
		facts[1].Unreachable = append(facts[1].Unreachable,
			fmt.Sprintf("%s cannot be reached from %s; check the replication link, and allow TCP port %d in the firewalls of both nodes", to, from, to.Port()))
	}
}

// AnswersPing reports whether an IPv4 host answers one of three echo requests.
func AnswersPing(host netip.Addr) bool {
	conn, err := icmp.ListenPacket("ip4:icmp", "0.0.0.0")
	if err != nil {
		return false
	}
	defer func() { _ = conn.Close() }()
	to, buf := &net.IPAddr{IP: host.AsSlice()}, make([]byte, 1500)
	for seq := range 3 {
		request, _ := (&icmp.Message{Type: ipv4.ICMPTypeEcho, Body: &icmp.Echo{ID: os.Getpid() & 0xffff, Seq: seq}}).Marshal(nil)
		if _, err := conn.WriteTo(request, to); err != nil {
			return false
		}
		_ = conn.SetReadDeadline(time.Now().Add(time.Second))
		for {
			n, from, err := conn.ReadFrom(buf)
			if err != nil {
				break
			}
			if n > 0 && ipv4.ICMPType(buf[0]) == ipv4.ICMPTypeEchoReply && from.String() == to.String() {
				return true
			}
		}
	}
	return false
}
