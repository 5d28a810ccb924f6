package evidence

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/network/nic"
	"example.org/classicha.git/heartbeatd/network/tickle"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/status/proof"
)

// ownAddress returns this node's permanent address for the clients of a group, with the network in which a peer's must be.
func (h *Host) ownAddress(group int) netip.Prefix {
	g := h.plan.Groups[group]
	if !g.AtNode {
		all, _ := net.InterfaceAddrs() // Without an address, the firewalls are not compared.
		return permanent(h.groups, all, func(own netip.Prefix) bool { return own.Contains(g.VIPs[0]) })
	}
	return netip.PrefixFrom(ClusterAddress(h.Media, h.groups), 0) // A router may lie between the nodes.
}

// ClusterAddress returns this node's permanent address on its first heartbeat link that has one. Of several, it takes the
// one to which the peer sends.
func ClusterAddress(media []config.MediaSpec, groups []resource.Group) netip.Addr {
	for _, m := range media {
		link, err := net.InterfaceByName(nic.Default.Name(m.Link))
		if err != nil || !strings.Contains(m.Kind, "cast") {
			continue
		}
		all, _ := link.Addrs()
		listed := permanent(groups, all, func(own netip.Prefix) bool {
			return slices.ContainsFunc(media, func(other config.MediaSpec) bool { return other.Addr == own.Addr() })
		})
		first := permanent(groups, all, func(own netip.Prefix) bool { return own.Addr().Is6() == strings.HasSuffix(m.Kind, "6") })
		if own := cmp.Or(listed, first); own.IsValid() {
			return own.Addr()
		}
	}
	return netip.Addr{}
}

// permanent returns the first address that fits and is no virtual IP.
func permanent(groups []resource.Group, all []net.Addr, fits func(netip.Prefix) bool) netip.Prefix {
	for _, a := range all {
		own, _ := netip.ParsePrefix(a.String())
		moves := func(g resource.Group) bool {
			return slices.ContainsFunc(g.Resources, func(r resource.Resource) bool { return r.Spec().VIP.IP == own.Addr() })
		}
		if fits(own) && (own.Addr().Is4() || !own.Addr().IsLinkLocalUnicast()) && !slices.ContainsFunc(groups, moves) {
			return own
		}
	}
	return netip.Prefix{}
}

func (h *Host) firewall(ctx context.Context, t proof.Target) proof.Firewall {
	own := h.ownAddress(t.Group)
	if !own.Contains(t.Peer) {
		return proof.Firewall{Admits: true} // Nothing is known against the peer, and it gets no address to try.
	}
	err := tickle.Knock(ctx, netip.AddrPortFrom(t.Peer, t.Port.Port()))
	reset := errors.Is(err, tickle.ErrReset)
	result := proof.Firewall{Admits: err == nil || reset, Reset: reset, Own: own.Addr()}
	if err == nil && t.Expects > 0 {
		result.Missed = errors.Is(tickle.AwaitKnock(ctx, netip.AddrPortFrom(own.Addr(), t.Port.Port()), t.Expects), os.ErrDeadlineExceeded)
	}
	return result
}
