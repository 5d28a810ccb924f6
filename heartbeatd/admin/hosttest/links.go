package hosttest

import (
	"context"
	"net/netip"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/linktrial"
	"example.org/classicha.git/heartbeatd/config"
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

// firstDynamicPort is above the heartbeat port of every simulated daemon.
const firstDynamicPort = 49152

func (h *twin) TryLinks(ctx context.Context, trials []host.LinkTrial) ([]linktrial.Result, error) {
	return get(ctx, h, "TryLinks", func() (results []linktrial.Result, _ error) {
		for _, to := range trials {
			result := linktrial.Result{InUse: h.Nodes[to.Plan.Node].Daemon != nil && slices.ContainsFunc(to.Plan.Media, func(m config.MediaSpec) bool {
				return m.Port < firstDynamicPort
			})}
			for _, from := range trials {
				for _, open := range to.Plan.Media {
					if slices.ContainsFunc(from.Plan.Media, func(m config.MediaSpec) bool {
						return h.carries(h.Nodes[from.Plan.Node], m, h.Nodes[to.Plan.Node], open.Link)
					}) {
						result.Arrivals = append(result.Arrivals, linktrial.Arrival{From: from.Plan.Node, Link: open.Link})
					}
				}
			}
			results = append(results, result)
		}
		return results, nil
	})
}

// carries reports whether what one node sends through a medium arrives on a link of another.
func (w *World) carries(from *Node, m config.MediaSpec, to *Node, link string) bool {
	return from != to && !slices.Contains(to.Filtered, link) && slices.ContainsFunc(to.Links[link], func(p netip.Prefix) bool {
		if strings.HasPrefix(m.Kind, "ucast") {
			return p.Addr() == m.Addr
		}
		return !w.NoBroadcasts && slices.ContainsFunc(from.Links[m.Link], p.Overlaps)
	})
}
