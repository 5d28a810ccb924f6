package addresses

import (
	"net"
	"net/netip"
	"slices"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/network/netaddr"
	"example.org/classicha.git/heartbeatd/node/resource"
)

// virtualIPWatch finds the virtual IPs of all groups on this host, whichever node owns them. It runs no script.
type virtualIPWatch struct {
	ips      []virtualIP
	reported *cluster.VirtualIPs
	post     func(cluster.Event)
	setLocal func([]netip.Addr)
}

type virtualIP struct {
	at model.ResourceAt
	ip netip.Addr
}

func newVirtualIPWatch(o Options) (w virtualIPWatch) {
	w.post, w.setLocal = o.Post, o.SetLocal
	for g, group := range o.Groups {
		for i, r := range group.Resources {
			if ip := r.Spec().VIP.IP; ip.IsValid() && !slices.Contains(o.RunsEverywhere, r.Word) {
				w.ips = append(w.ips, virtualIP{model.ResourceAt{Group: g, Resource: i}, ip})
			}
		}
	}
	return w
}

// check posts the virtual IPs that are present if they have changed. One on the loopback interface or on an interface
// that is down answers no ARP request of a client, and does not count.
func (w *virtualIPWatch) check(m netaddr.Machine) {
	if len(w.ips) == 0 {
		return
	}
	present := map[netip.Addr]bool{}
	for _, a := range m.Addresses {
		if m.Interfaces[a.Interface]&(net.FlagUp|net.FlagLoopback) == net.FlagUp {
			present[a.IP()] = true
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
		w.post(ev)
		w.setLocal(local)
	}
}

// Exclusive returns the virtual IPs of the groups that only one node may have.
func Exclusive(groups []resource.Group, runsEverywhere []string) (ips []netip.Addr) {
	for _, v := range newVirtualIPWatch(Options{Groups: groups, RunsEverywhere: runsEverywhere}).ips {
		ips = append(ips, v.ip)
	}
	return ips
}
