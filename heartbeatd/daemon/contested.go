package daemon

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/netaddr"
	"example.org/classicha.git/internal/pace"
)

// This file reports virtual IPs of this node for which another machine answers too.

const (
	contestPoll  = 2 * time.Second  // new and contested addresses are probed this often
	contestEvery = 10 * time.Second // all others this often
)

// watchContested probes the virtual IPs of the groups that run here, until the daemon ends.
func (d *Daemon) watchContested() {
	var probed []netip.Addr
	var probedAt time.Time
	var reported []cluster.Trouble
	for pace.Sleep(d.ctx, contestPoll) {
		ips := d.servedAddresses()
		if len(reported) == 0 && slices.Equal(ips, probed) && time.Since(probedAt) < contestEvery {
			continue
		}
		probed, probedAt = ips, time.Now()
		found := contested(d.ctx, ips)
		var list []cluster.Trouble
		for _, ip := range d.servedAddresses() { // after a switchover during the probe, the peer is right to answer
			if hw := found[ip]; hw != nil {
				list = append(list, cluster.Trouble{Kind: "address_contested", Subject: ip.String(), Critical: true,
					Text: fmt.Sprintf("another machine also answers for virtual IP %s of %s (MAC address %s): clients may reach either; remove the address from that machine", ip, d.conf.HA.Node, hw)})
			}
		}
		if !slices.Equal(list, reported) {
			reported = list
			d.post(cluster.HostTroubles{Source: "contested", List: list})
		}
	}
}

func (d *Daemon) servedAddresses() (ips []netip.Addr) {
	v := d.view.Load()
	if v == nil || v.Maintenance {
		return nil
	}
	for i, g := range v.Groups {
		if g.Owner == v.Node && g.State == cluster.GroupRunning.String() {
			ips = append(ips, addresses(d.groups[i])...)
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
	nics, _ := net.Interfaces()
	for i := range nics {
		all := addressesOf(&nics[i])
		virtual := slices.DeleteFunc(slices.Clone(all), func(ip netip.Addr) bool { return !slices.Contains(ips, ip) })
		if len(virtual) == 0 {
			continue
		}
		// An interface that cannot be probed, such as a tunnel, has no neighbours that could answer.
		answers, _ := netaddr.WhoHas(ctx, nics[i].Name, virtual, netaddr.ProbeTime)
		if len(answers) == 0 {
			continue
		}
		fixed := slices.DeleteFunc(all, func(ip netip.Addr) bool { return slices.Contains(ips, ip) || ip.IsLinkLocalUnicast() })
		proxies, _ := netaddr.WhoHas(ctx, nics[i].Name, fixed, netaddr.ProbeTime)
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
