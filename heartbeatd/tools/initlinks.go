package tools

import (
	"net"
	"net/netip"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/convert"
	"example.org/classicha.git/heartbeatd/setup"
)

// inner are interfaces of containers and virtual machines: the other node is not behind them.
var inner = []string{"docker", "veth", "virbr", "br-", "cni", "flannel", "cali", "tun", "tap", "wg"}

// usableLinks are the interfaces that are up and on which others can be heard, with their addresses.
func usableLinks() (links []convert.Interface) {
	all, _ := net.Interfaces()
	for _, i := range all {
		const up = net.FlagUp | net.FlagRunning | net.FlagBroadcast
		if i.Flags&up != up || i.Flags&net.FlagLoopback != 0 || slices.ContainsFunc(inner, func(p string) bool { return strings.HasPrefix(i.Name, p) }) {
			continue
		}
		link, ipv4 := convert.Interface{Name: i.Name}, false
		addrs, _ := i.Addrs()
		for _, a := range addrs {
			if p, err := netip.ParsePrefix(a.String()); err == nil {
				link.Nets = append(link.Nets, p)
				ipv4 = ipv4 || p.Addr().Is4()
			}
		}
		if ipv4 {
			links = append(links, link)
		}
	}
	return links
}

// linksOf returns the interfaces for the heartbeats: those with this machine's addresses, and without a replication
// address also the others that are up. It returns none if this machine is not one of the nodes.
func linksOf(nodes []setup.Node) (links []string) {
	var others []string
	for _, i := range usableLinks() {
		if slices.ContainsFunc(i.Nets, func(p netip.Prefix) bool {
			return slices.ContainsFunc(nodes, func(n setup.Node) bool { return n.Addr == p.Addr() || n.Replication == p.Addr() })
		}) {
			links = append(links, i.Name)
		} else {
			others = append(others, i.Name)
		}
	}
	if len(links) != 1 && (len(links) == 0 || nodes[0].Replication.IsValid()) {
		return links
	}
	return append(links, others...)
}
