package addresses

import (
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/network/netaddr"
	"example.org/classicha.git/heartbeatd/node/resource"
)

func TestCarrierOfAnnouncedAddresses(t *testing.T) {
	const dns, route = config.AnnounceDNS, config.AnnounceRoute
	for _, c := range []struct {
		name, word                  string
		method, node                string
		address, uplinks, cut, want string
	}{
		{"the node's address", "Svc", dns, "", "192.0.2.1", "eth1", "eth0", "-1 eth0"},
		{"the peer's address", "Svc", dns, "", "192.0.2.2", "eth0", "eth0", ""},
		{"a translated address", "Svc", dns, "a", "203.0.113.9", "eth1", "eth1", "-1 eth1"},
		{"the peer's translated address", "Svc", dns, "b", "203.0.113.9", "eth0", "eth0", ""},
		{"loopback", "IPaddr2::203.0.113.9/32/lo", route, "", "203.0.113.9", "eth1", "eth1", "0 eth1"},
		{"dummy", "IPaddr2::203.0.113.9/32/dummy", route, "", "203.0.113.9", "eth0", "eth0", "0 eth0"},
		{"one of two uplinks", "IPaddr2::203.0.113.9/32/lo", route, "", "203.0.113.9", "eth0 eth1", "eth0", ""},
		{"no default route", "IPaddr2::203.0.113.9/32/lo", route, "", "203.0.113.9", "", "eth0", "0 eth0"},
		{"only the heartbeat link", "IPaddr2::203.0.113.9/32/lo", route, "", "203.0.113.9", "", "eth1", ""},
		{"an ordinary virtual IP", "IPaddr2::203.0.113.9/32/eth0", route, "", "203.0.113.9", "eth0", "eth0", "0 eth0"},
	} {
		const up = net.FlagUp | net.FlagRunning
		m := netaddr.Machine{Interfaces: map[string]net.Flags{"lo": up | net.FlagLoopback, "dummy": up, "eth0": up, "eth1": up}, Addresses: []netaddr.Address{
			{Interface: "eth0", Prefix: netip.MustParsePrefix("192.0.2.1/24")}, {Interface: "eth1", Prefix: netip.MustParsePrefix("198.51.100.1/24")}}}
		a := config.Announcement{Targets: []config.AnnounceTarget{{Address: netip.MustParseAddr(c.address), Node: c.node}}}
		a.Method = c.method
		w := newCarrierWatch(Options{Node: "a", Groups: []resource.Group{groupOf(c.word)}, Links: []string{"eth1"}, Mirrors: func() config.Mirrors { return config.Mirrors{} },
			Announcements: []config.Announcement{a}})
		w.linkType = func(name string) string { return name }
		w.defaultRoute = func(netip.Addr) []string { return strings.Fields(c.uplinks) }
		if ev, _ := w.check(m); len(ev.Lost) > 0 {
			t.Errorf("%s: %+v is lost before the cut", c.name, ev.Lost)
		}
		m.Interfaces[c.cut], m.Addresses, c.uplinks = 0, nil, ""
		ev, _ := w.check(m)
		var got []string
		for _, l := range ev.Lost {
			got = append(got, fmt.Sprint(l.Resource, " ", l.Interface))
		}
		if strings.Join(got, ", ") != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestTheNodesOwnAddressIsAClientPath(t *testing.T) {
	const up = net.FlagUp | net.FlagRunning
	own := []netaddr.Address{{Interface: "eth0", Prefix: netip.MustParsePrefix("192.0.2.1/24")}}
	w := newCarrierWatch(Options{Groups: []resource.Group{groupOf("Other"), groupOf("Svc")}, AtNode: []string{"Svc"}, Links: []string{"eth0", "eth1"},
		OwnAddress: own[0].IP, Mirrors: func() config.Mirrors { return config.Mirrors{} }})
	for i, c := range []struct {
		eth0, eth1 net.Flags
		addresses  []netaddr.Address
		lost       bool
	}{{up, up, own, false}, {up, 0, own, false}, {net.FlagUp, up, own, true}, {up, up, nil, true}, {up, up, own, false}} {
		ev, _ := w.check(netaddr.Machine{Interfaces: map[string]net.Flags{"eth0": c.eth0, "eth1": c.eth1}, Addresses: c.addresses})
		if got := fmt.Sprint(ev.Lost); c.lost && got != "[{1 -1 192.0.2.1 eth0}]" || !c.lost && got != "[]" {
			t.Errorf("step %d: %s is lost", i, got)
		}
	}
}
