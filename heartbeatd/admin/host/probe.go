package host

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"syscall"
	"time"

	"example.org/classicha.git/heartbeatd/network/icmpecho"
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
	for range 3 {
		if icmpecho.Answers(host, time.Second) {
			return true
		}
	}
	return false
}
