package addresses

import (
	"net/netip"
	"reflect"
	"slices"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/network/netaddr"
	"example.org/classicha.git/heartbeatd/node/drbd"
	"example.org/classicha.git/heartbeatd/node/resource"
)

// carrierWatch finds the interfaces without carrier among those of all virtual IPs and heartbeat links, whether their
// groups run here or not. After the start only the goroutine of the address watch uses it.
type carrierWatch struct {
	groups   []resource.Group
	vips     []*watchedVIP
	links    []string
	mirrors  func() config.Mirrors
	reported *cluster.Carriers

	own ownPath

	announced    []*announced
	rerouting    bool // An announced address lacks carrier, and a new route may end that.
	linkType     func(name string) string
	defaultRoute func(netip.Addr) []string
}

type watchedVIP struct {
	catalog.VIP
	group, resource int
	last            string // the interface on which it was last located
}

func newCarrierWatch(o Options) *carrierWatch {
	w := &carrierWatch{groups: o.Groups, links: o.Links, mirrors: o.Mirrors, linkType: linkType, defaultRoute: defaultRoute}
	if o.Unmanaged {
		return w
	}
	for g, group := range w.groups {
		for r, res := range group.Resources {
			if v := res.Spec().VIP; v.IP.IsValid() {
				w.vips = append(w.vips, &watchedVIP{VIP: v, group: g, resource: r})
			}
		}
	}
	w.own = newOwnPath(o)
	for _, a := range o.Announcements {
		w.addAnnounced(o.Node, a)
	}
	return w
}

// check returns the event for the core, if anything has changed since the last one.
func (w *carrierWatch) check(m netaddr.Machine) (ev cluster.Carriers, changed bool) {
	for _, v := range w.vips {
		name := v.locate(m)
		if slices.Contains(w.links, name) && !slices.Contains(ev.ClientLinks, name) {
			ev.ClientLinks = append(ev.ClientLinks, name)
		}
		if !m.HasCarrier(name) {
			ev.Lost = append(ev.Lost, model.LostCarrier{Group: v.group, Resource: v.resource, Address: v.IP.String(), Interface: name})
		}
	}
	w.own.check(m, &ev)
	lost := w.lostAnnounced(m)
	ev.Lost, w.rerouting = append(ev.Lost, lost...), len(lost) > 0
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
	if len(drbd.Uses(w.groups...)) == 0 {
		return nil
	}
	broken := slices.DeleteFunc(w.mirrors().List, func(r config.Mirror) bool { return !r.Local.IsValid() || m.Connects(r.Local, r.Peer) })
	for g, group := range w.groups {
		affected := slices.ContainsFunc(drbd.Uses(group), func(u drbd.Use) bool {
			return slices.ContainsFunc(broken, func(r config.Mirror) bool { return u.Covers(r.Name) })
		})
		if affected {
			groups = append(groups, g)
		}
	}
	return groups
}
