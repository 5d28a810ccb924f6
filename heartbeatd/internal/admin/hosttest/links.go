package hosttest

import (
	"context"
	"net/netip"
	"slices"
)

// LinkTo takes an address, or the name of a machine, which stands for the address of its eth0.
func (h *twin) LinkTo(ctx context.Context, target string) (string, error) {
	return get(ctx, h, "LinkTo", func() (string, error) {
		ip, _ := netip.ParseAddr(target)
		if n := h.Nodes[target]; n != nil && len(n.Links["eth0"]) > 0 {
			ip = n.Links["eth0"][0].Addr()
		}
		for name, addresses := range h.Links {
			if slices.ContainsFunc(addresses, func(p netip.Prefix) bool { return p.Contains(ip) }) {
				return name, nil
			}
		}
		return "", nil
	})
}

func (h *twin) PortIsClosed(ctx context.Context, target netip.AddrPort) (bool, error) {
	return get(ctx, h, "PortIsClosed", func() (bool, error) {
		for _, n := range h.Nodes {
			for name, addresses := range n.Links {
				if slices.ContainsFunc(addresses, func(p netip.Prefix) bool { return p.Addr() == target.Addr() }) {
					return !slices.Contains(n.Filtered, name), nil
				}
			}
		}
		return false, nil
	})
}
