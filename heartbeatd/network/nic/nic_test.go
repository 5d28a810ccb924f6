package nic

import (
	"maps"
	"net"
	"testing"

	"example.org/classicha.git/heartbeatd/network/netaddr/nstest"

	"github.com/vishvananda/netlink"
)

func TestNamesFollowTheirInterface(t *testing.T) {
	t.Setenv(envName, "")
	a, b := nstest.Pair(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	tracker := &Tracker{}
	tracker.KeepAcrossExec()
	expect := func(name, want string) {
		t.Helper()
		var got string
		must(a.Do(func() error { got = tracker.Name(name); return nil }))
		if got != want {
			t.Errorf("%s stands for %s, want %s", name, got, want)
		}
	}
	link, err := a.Netlink().LinkByName("eth0")
	must(err)
	for _, alt := range []string{"enp5s0", "a-name-beyond-15-bytes"} {
		must(a.Netlink().LinkAddAltName(link, alt))
		expect(alt, "eth0")
		must(a.Do(func() error { _, err := ByName(alt); return err }))
	}
	expect("eth0", "eth0")
	a.Down(t, "eth0")
	must(a.Netlink().LinkSetName(link, "lan0"))
	expect("eth0:1", "lan0:1")
	expect("eth9", "eth9")

	tracker = &Tracker{} // as after a restart in place
	tracker.KeepAcrossExec()
	expect("eth0", "lan0")
	nstest.Cable(t, a, "eth0", b, "eth1")
	expect("eth0", "eth0")
}

func TestCarrierOfStackedInterfaces(t *testing.T) {
	attrs := func(index, master, parent int, carrier bool) netlink.LinkAttrs {
		a := netlink.LinkAttrs{Index: index, MasterIndex: master, ParentIndex: parent, NetNsID: -1, Flags: net.FlagUp}
		if carrier {
			a.Flags |= net.FlagRunning
		}
		return a
	}
	for _, uplink := range []bool{true, false} {
		all := []netlink.Link{
			&netlink.Vlan{LinkAttrs: attrs(1, 0, 2, true)},
			&netlink.Bridge{LinkAttrs: attrs(2, 0, 0, true)}, // The guest keeps it running.
			&netlink.Bond{LinkAttrs: attrs(3, 2, 0, uplink)},
			&netlink.Tuntap{LinkAttrs: attrs(4, 2, 0, true)},
		}
		for _, l := range all[:3] {
			if got := HasCarrier(l, all); got != uplink {
				t.Errorf("%s: carrier is %v, but that of the uplink is %v", l.Type(), got, uplink)
			}
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add("eth0 2 eth1 x eth2 -1 odd")
	f.Fuzz(func(t *testing.T, text string) {
		if first := decode(text); !maps.Equal(first, decode(encode(first))) {
			t.Errorf("%v changes when it is written and read", first)
		}
	})
}
