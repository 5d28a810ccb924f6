package host

import (
	"context"
	"net/netip"
	"strconv"
	"strings"
)

// Links finds out whether a network can carry heartbeats.
type Links interface {
	// LinkTo returns the interface through which the host reaches a name or an address. It returns "" if there is no
	// route, or if that interface cannot broadcast.
	LinkTo(ctx context.Context, target string) (string, error)
	// PortIsClosed reports whether another host answers that nothing listens on a UDP port. That shows that no firewall
	// is in the way, because most of them send another answer, or none.
	PortIsClosed(ctx context.Context, target netip.AddrPort) (bool, error)
}

func (m *machine) LinkTo(ctx context.Context, target string) (string, error) {
	out, err := m.read(ctx, "links.link_to", target)
	return strings.TrimSpace(out), err
}

func (m *machine) PortIsClosed(ctx context.Context, target netip.AddrPort) (bool, error) {
	out, err := m.read(ctx, "links.port_is_closed", target.Addr().String(), strconv.Itoa(int(target.Port())))
	return err == nil && out != "", err
}
