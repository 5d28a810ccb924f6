package addresses

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/network/netaddr"
	"example.org/classicha.git/internal/pace"
)

// This file reports virtual IPs of this node for which another machine answers too.

const (
	contestPoll  = 2 * time.Second  // new and contested addresses are probed this often
	contestEvery = 10 * time.Second // all others this often
)

// watchContested probes the virtual IPs of the groups that run here, until the daemon ends.
func (w *Watch) watchContested() {
	var probed []netip.Addr
	var probedAt time.Time
	var reported []problem.Trouble
	for pace.Sleep(w.ctx, pace.Aligned(contestPoll)) {
		ips := w.servedAddresses()
		if len(reported) == 0 && slices.Equal(ips, probed) && time.Since(probedAt) < contestEvery {
			continue
		}
		probed, probedAt = ips, time.Now()
		found := contested(w.ctx, ips)
		var list []problem.Trouble
		for _, ip := range w.servedAddresses() { // after a switchover during the probe, the peer is right to answer
			if hw := found[ip]; hw != nil {
				list = append(list, problem.Trouble{Kind: "address_contested", Subject: ip.String(), Critical: true,
					Text: fmt.Sprintf("another machine also answers for virtual IP %s of %s (MAC address %s): clients may reach either; remove the address from that machine", ip, w.o.Node, hw)})
			}
		}
		if !slices.Equal(list, reported) {
			reported = list
			w.o.Post(cluster.HostTroubles{Source: "contested", List: list})
		}
	}
}

func (w *Watch) servedAddresses() (ips []netip.Addr) {
	for i := range w.o.Groups {
		if g := w.group(i); g != nil && w.o.Serves(i) {
			ips = append(ips, Of(g.started)...)
		}
	}
	return ips
}

// contested returns the hardware address of the other machine for each of ips that is configured here and answered there.
func contested(ctx context.Context, ips []netip.Addr) map[netip.Addr]net.HardwareAddr {
	found := map[netip.Addr]net.HardwareAddr{}
	if len(ips) == 0 {
		return found
	}
	list, _ := netaddr.List() // The next probe tries again.
	byInterface := map[string][]netip.Addr{}
	for _, a := range list {
		byInterface[a.Interface] = append(byInterface[a.Interface], a.IP())
	}
	for name, all := range byInterface {
		virtual := slices.DeleteFunc(slices.Clone(all), func(ip netip.Addr) bool { return !slices.Contains(ips, ip) })
		if len(virtual) == 0 {
			continue
		}
		// An interface that cannot be probed, such as a tunnel, has no neighbours that could answer.
		answers, _ := netaddr.WhoHas(ctx, name, virtual, netaddr.ProbeTime)
		if len(answers) == 0 {
			continue
		}
		fixed := slices.DeleteFunc(all, func(ip netip.Addr) bool { return slices.Contains(ips, ip) || ip.IsLinkLocalUnicast() })
		proxies, _ := netaddr.WhoHas(ctx, name, fixed, netaddr.ProbeTime)
		maps.Copy(found, withoutProxies(answers, proxies))
	}
	return found
}

// withoutProxies drops the answers of a machine that also answers for this node's fixed addresses. That is proxy ARP,
// as in cloud networks, and says nothing about the virtual IP.
func withoutProxies(answers, proxies map[netip.Addr]net.HardwareAddr) map[netip.Addr]net.HardwareAddr {
	for _, proxy := range proxies {
		maps.DeleteFunc(answers, func(_ netip.Addr, hw net.HardwareAddr) bool { return slices.Equal(hw, proxy) })
	}
	return answers
}
