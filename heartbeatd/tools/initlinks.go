package tools

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/vishvananda/netlink"

	"example.org/classicha.git/heartbeatd/convert"
	"example.org/classicha.git/heartbeatd/internal/admin/provision"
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

// addManagementLinks adds the networks of the fence devices and the witness to the heartbeat links, so that a failed data
// switch is not taken for a dead peer. It leaves out a link that does not work, which would make the setup fail.
func (i *initializing) addManagementLinks(a *setup.Answers) {
	c := &provision.Cluster{Job: a.Job(), Session: i.session}
	if a.HasMedia() || !i.isFirst(c.Job) {
		return
	}
	links := slices.DeleteFunc(linksTo(i.ctx, a.ManagementHosts()), func(link string) bool { return slices.Contains(a.Links, link) })
	if len(links) == 0 || i.reach(c) != nil { // The preflight reports an unreachable peer.
		return
	}
	for _, link := range links {
		if err := c.CheckLink(i.ctx, link, a.HeartbeatPort()); err != nil {
			i.say("Note: heartbeats do not use the management network on %s, because %v.", link, err)
			continue
		}
		a.Links = append(a.Links, link)
		i.say("Note: heartbeats also use the management network on %s.", link)
	}
}

// linksTo returns the usable interfaces through which this machine reaches the hosts.
func linksTo(ctx context.Context, hosts []string) (links []string) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	var routes []netlink.Route
	for _, host := range hosts {
		if ips, err := net.DefaultResolver.LookupIP(ctx, "ip", host); err == nil {
			found, _ := netlink.RouteGet(ips[0]) // A later step reports a host that cannot be reached.
			routes = append(routes, found...)
		}
	}
	for _, link := range usableLinks() {
		nic, err := net.InterfaceByName(link.Name)
		if err == nil && slices.ContainsFunc(routes, func(r netlink.Route) bool { return r.LinkIndex == nic.Index }) {
			links = append(links, link.Name)
		}
	}
	return links
}
