package daemon

import (
	"net"
	"net/netip"
	"reflect"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/netaddr"
)

// What the core hears of a restart of the network: each change once, and the end.
func TestAddressWatch(t *testing.T) {
	var m netaddr.Machine
	set := func(up bool, prefixes ...string) {
		m = netaddr.Machine{Interfaces: map[string]net.Flags{"eth0": 0}}
		if up {
			m.Interfaces["eth0"] = net.FlagUp | net.FlagRunning
		}
		for _, p := range prefixes {
			m.Addresses = append(m.Addresses, netaddr.Address{Prefix: netip.MustParsePrefix(p), Interface: "eth0"})
		}
	}
	w := newAddressWatch(nil)
	w.look = func() (netaddr.Machine, error) { return m, nil }
	hears := func(remind bool, want ...cluster.Event) {
		t.Helper()
		if got := w.check(remind); !reflect.DeepEqual(got, want) {
			t.Errorf("the core hears %+v, want %+v", got, want)
		}
	}
	gone := func(p cluster.Place) cluster.Event {
		return cluster.Addresses{Group: 1, Missing: []string{"10.0.0.3"}, Place: p}
	}
	set(true, "10.0.0.1/24", "10.0.0.3/24")
	hears(true)
	w.begin(1, nil, &netaddr.Service{IP: netip.MustParseAddr("10.0.0.3")}, &netaddr.Service{IP: netip.MustParseAddr("10.0.0.9")})
	hears(false)
	set(true)
	hears(false, gone(cluster.PlaceBare))
	hears(false)
	set(false)
	hears(false, gone(cluster.PlaceDown))
	hears(true, gone(cluster.PlaceDown)) // it may have missed it
	set(true, "10.0.0.1/24")
	hears(false, gone(cluster.PlaceReady))
	if got := w.lost(1); len(got) != 1 {
		t.Errorf("lost: %v", got)
	}
	w.again([]int{1, 2})
	hears(false, gone(cluster.PlaceReady))
	set(true, "10.0.0.1/24", "10.0.0.3/24")
	hears(false, cluster.Addresses{Group: 1})
	w.end(1)
	set(true, "10.0.0.1/24")
	hears(true)
}
