package daemon

import (
	"reflect"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config/sysenv"
	"example.org/classicha.git/heartbeatd/internal/vip"
	"example.org/classicha.git/heartbeatd/netaddr"
	"example.org/classicha.git/heartbeatd/resource"
)

// carrierWatch finds the interfaces without carrier among those of all virtual IPs and heartbeat links, whether their
// groups run here or not. After the start only the goroutine of the address watch uses it.
type carrierWatch struct {
	groups       []resource.Group
	vips         []*watchedVIP
	links        []string
	replications func() []sysenv.Replication
	reported     *cluster.Carriers
}

type watchedVIP struct {
	vip.VIP
	group, resource int
	last            string // the interface on which it was last located
}

func (d *Daemon) newCarrierWatch() *carrierWatch {
	w := &carrierWatch{groups: slices.Clone(d.groups), replications: func() []sysenv.Replication { return sysenv.Replications(d.paths.Conf) }}
	for g, group := range w.groups {
		for r, res := range group.Resources {
			if v, ok := vip.Parse(res.Word); ok && !d.opt.noManage {
				w.vips = append(w.vips, &watchedVIP{VIP: v, group: g, resource: r})
			}
		}
	}
	for _, way := range ways(d.conf.HA) {
		if way.Kind != "serial" && !slices.Contains(w.links, way.Link) {
			w.links = append(w.links, way.Link)
		}
	}
	return w
}

// check returns the event for the core, if anything has changed since the last one.
func (w *carrierWatch) check(m netaddr.Machine) (ev cluster.Carriers, changed bool) {
	for _, v := range w.vips {
		if name := v.locate(m); !m.HasCarrier(name) {
			ev.Lost = append(ev.Lost, cluster.LostCarrier{Group: v.group, Resource: v.resource, Address: v.IP.String(), Interface: name})
		}
	}
	for _, link := range w.links {
		if !m.HasCarrier(link) {
			ev.Links = append(ev.Links, link)
		}
	}
	if len(ev.Lost) > 0 {
		ev.Replication = w.unreplicated(m)
	}
	changed = w.reported == nil || !reflect.DeepEqual(ev, *w.reported)
	w.reported = &ev
	return ev, changed
}

func (v *watchedVIP) locate(m netaddr.Machine) string {
	if v.last = m.Locate(v.IP, v.Interface, v.last); v.last != "" {
		return v.last
	}
	q := netaddr.Query{IP: v.IP}
	if v.ByGateway {
		q.Bits = v.IP.BitLen() // With a mask, Find accepts the default route.
	}
	routed, _ := netaddr.Find(q)
	return routed.Interface
}

// unreplicated lists the groups with a DRBD resource that cannot reach its peer.
func (w *carrierWatch) unreplicated(m netaddr.Machine) (groups []int) {
	if len(mirrorUses(w.groups)) == 0 {
		return nil
	}
	broken := slices.DeleteFunc(w.replications(), func(r sysenv.Replication) bool { return m.Connects(r.Local, r.Peer) })
	for g := range w.groups {
		affected := slices.ContainsFunc(mirrorUses(w.groups[g:g+1]), func(u mirrorUse) bool {
			name, _, _ := strings.Cut(u.resource, "/")
			return slices.ContainsFunc(broken, func(r sysenv.Replication) bool { return name == "all" || name == r.Resource })
		})
		if affected {
			groups = append(groups, g)
		}
	}
	return groups
}
