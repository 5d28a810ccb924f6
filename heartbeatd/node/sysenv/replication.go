package sysenv

import (
	"net/netip"

	drbd "example.org/classicha.git/drbdd/config"
)

// Replication is the connection of one DRBD resource.
type Replication struct {
	Resource    string
	Local, Peer netip.Addr
}

// Replications lists the connections that drbd.conf defines for this host.
func Replications(dir string) (list []Replication) {
	for _, m := range Mirrors(dir).List {
		if m.Local.IsValid() {
			list = append(list, Replication{m.Name, m.Local, m.Peer})
		}
	}
	return list
}

func endpoints(r *drbd.Resource) (local, peer netip.Addr) {
	if r.Me != nil && r.Peer != nil && r.Me.Address != nil && r.Peer.Address != nil {
		local, _ = netip.ParseAddr(r.Me.Address.IP)
		peer, _ = netip.ParseAddr(r.Peer.Address.IP)
	}
	if !local.IsValid() || !peer.IsValid() {
		return netip.Addr{}, netip.Addr{}
	}
	return local.WithZone(""), peer.WithZone("")
}
