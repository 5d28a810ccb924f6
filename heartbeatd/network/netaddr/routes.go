package netaddr

import (
	"errors"
	"fmt"
	"net/netip"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// SourceRoutes are the routes that have one IPv4 address as their source. The kernel deletes
// them together with that address. IPv6 routes only lose their source.
type SourceRoutes struct{ list []netlink.Route }

// Update reads the routes of ip from all tables. If there are none, perhaps because ip has
// just been removed, it keeps the previous ones.
func (s *SourceRoutes) Update(ip netip.Addr) {
	if !ip.Is4() {
		return
	}
	all, _ := dump(func() ([]netlink.Route, error) {
		filter := &netlink.Route{Src: ip.AsSlice(), Table: unix.RT_TABLE_UNSPEC}
		return netlink.RouteListFiltered(netlink.FAMILY_V4, filter, netlink.RT_FILTER_SRC|netlink.RT_FILTER_TABLE)
	})
	var list []netlink.Route
	for _, r := range all {
		if r.Protocol == unix.RTPROT_KERNEL { // It returns with the address.
			continue
		}
		r.Flags &= unix.RTNH_F_ONLINK // The other flags are states, which the kernel refuses.
		for _, hop := range r.MultiPath {
			hop.Flags &= unix.RTNH_F_ONLINK
		}
		list = append(list, r)
	}
	if len(list) > 0 {
		s.list = list
	}
}

// Restore adds the routes again, unless another route has taken their place.
func (s *SourceRoutes) Restore() error {
	var errs []error
	for _, r := range s.list {
		err := netlink.RouteAdd(&r)
		if errors.Is(err, unix.ENODEV) && r.Gw != nil { // The interface was created again; the gateway finds the new one.
			r.LinkIndex = 0
			err = netlink.RouteAdd(&r)
		}
		if err != nil && !errors.Is(err, unix.EEXIST) {
			errs = append(errs, fmt.Errorf("restore the route to %v with source %v: %w", r.Dst, r.Src, err))
		}
	}
	return errors.Join(errs...)
}
