package sysenv

import (
	"net/netip"

	drbdenv "example.org/classicha.git/drbdd/config/sysenv"
)

// Replication is the connection of one DRBD resource.
type Replication struct {
	Resource    string
	Local, Peer netip.Addr
}

// Replications lists the connections that drbd.conf defines for this host.
func Replications(dir string) (list []Replication) {
	name, found := drbdConf(dir)
	if !found {
		return nil
	}
	env := drbdenv.System()
	env.Hostname = uname(dir)
	conf, _ := drbdenv.Load(name, nil, env)
	if conf == nil {
		return nil
	}
	for _, r := range conf.Resources {
		if r.Me == nil || r.Peer == nil || r.Me.Address == nil || r.Peer.Address == nil {
			continue
		}
		local, _ := netip.ParseAddr(r.Me.Address.IP)
		peer, _ := netip.ParseAddr(r.Peer.Address.IP)
		if local.IsValid() && peer.IsValid() {
			list = append(list, Replication{r.Name, local.WithZone(""), peer.WithZone("")})
		}
	}
	return list
}
