package netaddr

import (
	"net"
	"net/netip"
	"testing"
)

func TestSight(t *testing.T) {
	const up = net.FlagUp | net.FlagRunning
	vip := netip.MustParseAddr("10.0.0.3")
	machine := func(eth0 net.Flags, prefixes ...string) Machine {
		m := Machine{Interfaces: map[string]net.Flags{"eth0": eth0, "eth1": up}}
		for _, p := range prefixes {
			m.Addresses = append(m.Addresses, Address{Prefix: netip.MustParsePrefix(p), Interface: "eth0"})
		}
		return m
	}
	others := map[netip.Addr]bool{vip: true, netip.MustParseAddr("10.0.0.4"): true}
	for _, c := range []struct {
		what        string
		before, now Machine
		want        Sight
	}{
		{"as it was", machine(up, "10.0.0.1/24", "10.0.0.3/24"), machine(up, "10.0.0.1/24", "10.0.0.3/24"), Here},
		{"only it is gone", machine(up, "10.0.0.1/24", "10.0.0.3/24"), machine(up, "10.0.0.1/24"), Ready},
		{"flushed", machine(up, "10.0.0.1/24", "10.0.0.3/24"), machine(up), Bare},
		{"flushed, another service address is back", machine(up, "10.0.0.1/24", "10.0.0.3/24"), machine(up, "10.0.0.4/24"), Bare},
		{"flushed, a new lease", machine(up, "10.0.0.1/24", "10.0.0.3/24"), machine(up, "10.0.0.77/24"), Ready},
		{"flushed, IPv6 is up first", machine(up, "10.0.0.1/24", "10.0.0.3/24"), machine(up, "fd00::1/64", "fe80::1/64"), Bare},
		{"an interface with service addresses only", machine(up, "10.0.0.3/24", "10.0.0.4/24"), machine(up), Ready},
		{"down", machine(up, "10.0.0.1/24", "10.0.0.3/24"), machine(0, "10.0.0.1/24", "10.0.0.3/24"), Down},
		{"no cable", machine(up, "10.0.0.1/24", "10.0.0.3/24"), machine(net.FlagUp, "10.0.0.1/24", "10.0.0.3/24"), Down},
		{"never seen, the interface is down", Machine{}, machine(0), Down},
		{"never seen, the interface is up", Machine{}, machine(up), Ready},
		{"interface gone", machine(up, "10.0.0.1/24", "10.0.0.3/24"), Machine{}, Down},
	} {
		s := Service{IP: vip, Interface: "eth0", Missing: len(c.before.Addresses) == 0}
		if s.Known() != s.Missing {
			t.Fatal("known before it was seen")
		}
		s.Sight(c.before, others)
		if got := s.Sight(c.now, others); got != c.want || !s.Known() {
			t.Errorf("%s: %d, want %d", c.what, got, c.want)
		}
	}
}
