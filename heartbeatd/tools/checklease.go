package tools

import (
	"fmt"
	"net"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/network/netaddr"
	"example.org/classicha.git/heartbeatd/node/sysenv"
)

const addressesTopic = "addresses"

// leaseFindings mentions the addresses with a finite lifetime on which the heartbeats or a mirror depend: those that the
// files name, and those of a heartbeat link without a static IPv4 address. Other autoconfigured addresses do no harm.
func leaseFindings(c *config.Config, dir string) (found config.Findings) {
	var named []netip.Addr
	for _, m := range sysenv.Mirrors(dir).List {
		named = append(named, m.Local)
	}
	links := map[int]bool{}
	for _, m := range c.HA.Media {
		named = append(named, m.Addr)
		if link, err := net.InterfaceByName(m.Link); err == nil && slices.Contains([]string{"bcast", "mcast", "ucast"}, m.Kind) {
			links[link.Index] = true
		}
	}
	virtual := virtualIPs(c)
	own, _ := netaddr.Entries(unix.AF_UNSPEC, func(e netaddr.Entry) bool { return !virtual[e.IP] }) // Advice may be incomplete.
	for _, e := range own {
		if e.IP.Is4() && e.Flags&unix.IFA_F_PERMANENT != 0 {
			delete(links, e.Index)
		}
	}
	for _, e := range own {
		if e.Flags&unix.IFA_F_PERMANENT == 0 && (slices.Contains(named, e.IP) || e.IP.Is4() && links[e.Index]) {
			found = append(found, pairFinding(config.Info, addressesTopic,
				fmt.Sprintf("the address %s of %s has a lease: if it expires or changes, the heartbeats or the replication over it stop", e.IP, c.HA.Node),
				"configure a static address in place of DHCP or autoconfiguration")...)
		}
	}
	return found
}

func virtualIPs(c *config.Config) map[netip.Addr]bool {
	all := map[netip.Addr]bool{}
	if c.Resources == nil {
		return all
	}
	for _, g := range c.Resources.Groups {
		for _, r := range g.Resources {
			if ip, is, err := r.Address(); is && err == nil {
				all[ip.Addr] = true
			}
		}
	}
	return all
}
