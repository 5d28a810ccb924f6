package addresses

import (
	"context"
	"net"
	"net/netip"
	"reflect"
	"slices"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/network/netaddr"
	"example.org/classicha.git/heartbeatd/node/resource"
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
	w := New(t.Context(), Options{Runner: &fakeRunner{running: true}})
	w.look = func() (netaddr.Machine, error) { return m, nil }
	hears := func(remind bool, want ...cluster.Event) {
		t.Helper()
		if got := w.check(remind); !reflect.DeepEqual(got, want) {
			t.Errorf("the core hears %+v, want %+v", got, want)
		}
	}
	gone := func(p model.Place) cluster.Event {
		return cluster.Addresses{Group: 1, Missing: []string{"203.0.113.3"}, Place: p}
	}
	set(true, "203.0.113.1/24", "203.0.113.3/24")
	hears(true)
	w.Begin(1, groupOf("203.0.113.3", "203.0.113.9"))
	hears(false)
	set(true)
	hears(false, gone(model.PlaceBare))
	hears(false)
	set(false)
	hears(false, gone(model.PlaceDown))
	hears(true, gone(model.PlaceDown)) // it may have missed it
	set(true, "203.0.113.1/24")
	hears(false, gone(model.PlaceReady))
	if got := w.lost(1); len(got) != 1 {
		t.Errorf("lost: %v", got)
	}
	w.Again([]int{1, 2})
	hears(false, gone(model.PlaceReady))
	set(true, "203.0.113.1/24", "203.0.113.3/24")
	hears(false, cluster.Addresses{Group: 1})
	w.End(1)
	set(true, "203.0.113.1/24")
	hears(true)
}

func TestProxyARPContestsNoAddress(t *testing.T) {
	ip := netip.MustParseAddr
	router, rival := net.HardwareAddr{2, 0, 0, 0, 0, 1}, net.HardwareAddr{2, 0, 0, 0, 0, 2}
	got := withoutProxies(map[netip.Addr]net.HardwareAddr{ip("10.0.0.100"): router, ip("10.0.0.101"): rival},
		map[netip.Addr]net.HardwareAddr{ip("10.0.0.1"): router})
	if len(got) != 1 || got[ip("10.0.0.101")] == nil {
		t.Errorf("got %v, want only 10.0.0.101", got)
	}
}

func groupOf(words ...string) (g resource.Group) {
	for _, word := range words {
		g.Resources = append(g.Resources, resource.ParseWord(word))
	}
	return g
}

type fakeRunner struct {
	running bool
	started []string
}

func (f *fakeRunner) Status(context.Context, resource.Resource) (bool, string, error) {
	return f.running, "", nil
}

func (f *fakeRunner) StartAgain(_ context.Context, r resource.Resource, _ resource.GroupOptions) error {
	f.started = append(f.started, r.Word)
	return nil
}

func TestOnlyStartedResourcesAreRestoredInAnySpelling(t *testing.T) {
	for _, words := range [][]string{
		{"IPaddr2::203.0.113.3/24", "IPsrcaddr::203.0.113.3"},
		{"OCF::heartbeat:IPaddr2::vip::ip=203.0.113.3", "OCF::Route::r::destination=default"},
	} {
		runner, line := &fakeRunner{}, groupOf(words[0], words[1], "Route::own", "203.0.113.4")
		w := New(t.Context(), Options{Runner: runner, Groups: []resource.Group{line}, Serves: func(int) bool { return true }})
		w.Begin(0, resource.Group{Resources: line.Resources[:3]})
		if got := w.servedAddresses(); len(got) != 1 {
			t.Errorf("%s: the probed addresses are %v", words, got)
		}
		for range 2 { // The second time, the group has ended.
			if err := w.Restore(t.Context(), 0, nil); err != nil || !slices.Equal(runner.started, words) {
				t.Errorf("started %q (%v), want %q", runner.started, err, words)
			}
			w.End(0)
		}
	}
}

func TestStartDoesNotUndoALaterEnd(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	var spawned []func()
	w := New(ctx, Options{Runner: &fakeRunner{}, Warnf: t.Logf, Spawn: func(f func()) { spawned = append(spawned, f) }})
	w.Start(map[int]resource.Group{0: groupOf("203.0.113.3"), 1: groupOf("203.0.113.4")})
	w.End(0)
	cancel()
	for _, f := range spawned {
		f()
	}
	if len(w.lost(0)) != 0 || len(w.lost(1)) != 1 {
		t.Errorf("the stopped group has lost %v, and the running one %v", w.lost(0), w.lost(1))
	}
}
