package proofs

import (
	"net"
	"strings"
	"testing"

	"github.com/vishvananda/netlink"
)

func TestDeadPortsOfABond(t *testing.T) {
	const up = net.FlagUp | net.FlagRunning
	port := func(name string, bond int, flags net.Flags, state netlink.BondSlaveMiiStatus) netlink.Link {
		return &netlink.Device{LinkAttrs: netlink.LinkAttrs{Name: name, MasterIndex: bond, Flags: flags, Slave: &netlink.BondSlave{MiiStatus: state}}}
	}
	links := []netlink.Link{
		&netlink.Bond{LinkAttrs: netlink.LinkAttrs{Name: "bond0", Index: 1, Flags: up}},
		port("eth0", 1, up, netlink.BondLinkUp), port("eth1", 1, up, netlink.BondLinkDown), port("eth2", 1, net.FlagUp, netlink.BondLinkUp),
		&netlink.Bond{LinkAttrs: netlink.LinkAttrs{Name: "unused", Index: 2}}, port("eth3", 2, 0, netlink.BondLinkDown),
	}
	for exclude, want := range map[string]string{"": "eth1 eth2", "bond:eth1": "eth2", "bond:bond0": ""} {
		var ports []string
		for _, trouble := range bondTroubles("a", links, []string{exclude}) {
			ports = append(ports, trouble.Subject)
		}
		if got := strings.Join(ports, " "); got != want {
			t.Errorf("without %q, the dead ports are %q, want %q", exclude, got, want)
		}
	}
}
