package nic

import (
	"net"

	"github.com/vishvananda/netlink"
)

// Port is an interface in a bond.
type Port struct{ Bond, Name string }

// DeadPorts returns the ports without a link of those bonds that still have one. all lists the interfaces of the host.
// A bond without any link is either unused, or its failure shows elsewhere.
func DeadPorts(all []netlink.Link) (dead []Port) {
	for _, bond := range all {
		if bond.Type() != "bond" || !HasCarrier(bond, all) {
			continue
		}
		for _, link := range all {
			at := link.Attrs()
			port, ok := at.Slave.(*netlink.BondSlave)
			// The bond notices a failed ARP monitor. Without any monitor, only the port's own flags change.
			if ok && at.MasterIndex == bond.Attrs().Index && (port.MiiStatus == netlink.BondLinkDown || at.Flags&net.FlagRunning == 0) {
				dead = append(dead, Port{bond.Attrs().Name, at.Name})
			}
		}
	}
	return dead
}
