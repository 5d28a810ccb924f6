package daemon

import (
	"net"
	"net/netip"
	"slices"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/internal/tickle"
	"example.org/classicha.git/heartbeatd/resource"
)

// virtualIPWatch finds the virtual IPs of all groups on this host, whichever node owns them. It runs no script.
type virtualIPWatch struct {
	ips         []virtualIP
	reported    *cluster.VirtualIPs
	connections *tickle.Tracker // It may be nil.
}

type virtualIP struct {
	at cluster.ResourceAt
	ip netip.Addr
}

func (d *Daemon) newVirtualIPWatch() (w virtualIPWatch) {
	w.connections = d.connections
	for g, group := range d.groups {
		for i, r := range group.Resources {
			if ip, _, ok := resource.Address(r); ok && !slices.Contains(d.conf.RunsEverywhere, r.Word) {
				w.ips = append(w.ips, virtualIP{cluster.ResourceAt{Group: g, Resource: i}, ip})
			}
		}
	}
	return w
}

// check posts the virtual IPs that are present if they have changed. One on the loopback interface or on an interface
// that is down answers no ARP request of a client, and does not count.
func (w *virtualIPWatch) check(post func(cluster.Event)) {
	if len(w.ips) == 0 {
		return
	}
	nics, err := net.Interfaces()
	if err != nil {
		return // The next tick looks again.
	}
	present := map[netip.Addr]bool{}
	for i := range nics {
		if nics[i].Flags&(net.FlagUp|net.FlagLoopback) == net.FlagUp {
			for _, ip := range addressesOf(&nics[i]) {
				present[ip] = true
			}
		}
	}
	var ev cluster.VirtualIPs
	var local []netip.Addr
	for _, v := range w.ips {
		if present[v.ip] {
			ev.Present, local = append(ev.Present, v.at), append(local, v.ip)
		}
	}
	if w.reported == nil || !slices.Equal(ev.Present, w.reported.Present) {
		w.reported = &ev
		post(ev)
		if w.connections != nil {
			w.connections.SetLocal(local)
		}
	}
}
