package backend

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/network/announce"
)

// routeProtocol marks our routes, so that no other route is ever changed. Neither Linux nor iproute2 assigns this number.
const routeProtocol = 72

// Route is a host route that a routing daemon passes on.
type Route struct {
	Address netip.Addr
	Table   uint32
	Metric  uint32 // 0 is the kernel's default
}

func (r Route) String() string { return fmt.Sprintf("routing table %d", r.Table) }

// Get reports whether the route exists.
func (r Route) Get(context.Context) (announce.Reading, error) {
	routes, err := ownRoutes()
	return announce.Reading{Here: slices.ContainsFunc(routes, r.matches)}, err
}

// Set adds the route on the interface that has the address. The kernel removes it when that interface goes down.
func (r Route) Set(context.Context) error {
	nic, err := interfaceWith(r.Address)
	if err != nil {
		return err
	}
	if nic == nil {
		return fmt.Errorf("no interface has the address %s", r.Address)
	}
	route := r.netlink()
	route.LinkIndex = nic.Index
	// Appending leaves a route of another origin alone, such as the one that BIRD has learned from the peer.
	if err := netlink.RouteAppend(route); err != nil {
		return fmt.Errorf("add the route on %s to %v: %w", nic.Name, r, err)
	}
	return nil
}

// Withdraw removes the route if it exists.
func (r Route) Withdraw(context.Context) error {
	if err := netlink.RouteDel(r.netlink()); err != nil && !errors.Is(err, unix.ESRCH) {
		return fmt.Errorf("delete the route from %v: %w", r, err)
	}
	return nil
}

// RemoveOtherRoutes removes the routes of announce lines that no longer exist, and returns them.
func RemoveOtherRoutes(configured []Route) (removed []Route, err error) {
	routes, err := ownRoutes()
	for _, found := range routes {
		if slices.ContainsFunc(configured, func(r Route) bool { return r.matches(found) }) {
			continue
		}
		if failed := found.Withdraw(context.Background()); failed != nil {
			err = failed
		} else {
			removed = append(removed, found)
		}
	}
	return removed, err
}

// matches reports whether a route of the kernel is this one.
func (r Route) matches(found Route) bool {
	const defaultIPv6Metric = 1024
	if r.Address.Is6() && r.Metric == 0 {
		r.Metric = defaultIPv6Metric
	}
	return r == found
}

func (r Route) netlink() *netlink.Route {
	bits := r.Address.BitLen()
	return &netlink.Route{
		Dst:   &net.IPNet{IP: r.Address.AsSlice(), Mask: net.CIDRMask(bits, bits)},
		Table: int(r.Table), Priority: int(r.Metric), Protocol: routeProtocol, Scope: netlink.SCOPE_LINK,
	}
}

// ownRoutes lists our routes in all tables. The library's functions would fetch every route, and a router can have a
// million. With strict checking the kernel applies the filter; one before Linux 4.20 sends them all.
func ownRoutes() (routes []Route, err error) {
	socket, err := nl.Subscribe(unix.NETLINK_ROUTE)
	if err != nil {
		return nil, fmt.Errorf("read the routing tables: %w", err)
	}
	defer socket.Close()
	_ = unix.SetsockoptInt(socket.GetFd(), unix.SOL_NETLINK, unix.NETLINK_GET_STRICT_CHK, 1)
	for _, family := range []uint8{unix.AF_INET, unix.AF_INET6} {
		request := nl.NewNetlinkRequest(unix.RTM_GETROUTE, unix.NLM_F_DUMP)
		request.Sockets = map[int]*nl.SocketHandle{unix.NETLINK_ROUTE: {Socket: socket}}
		request.AddData(&nl.RtMsg{RtMsg: unix.RtMsg{Family: family, Protocol: routeProtocol}})
		err := request.ExecuteIter(unix.NETLINK_ROUTE, unix.RTM_NEWROUTE, func(message []byte) bool {
			if r, ok := parseOwnRoute(message, family); ok {
				routes = append(routes, r)
			}
			return true
		})
		if err != nil && !errors.Is(err, nl.ErrDumpInterrupted) { // The next read makes up for a route that was missed.
			return nil, fmt.Errorf("read the routing tables: %w", err)
		}
	}
	return routes, nil
}

func parseOwnRoute(message []byte, family uint8) (r Route, ok bool) {
	header := nl.DeserializeRtMsg(message)
	if header.Protocol != routeProtocol || header.Family != family {
		return r, false
	}
	attributes, _ := nl.ParseRouteAttr(message[header.Len():])
	for _, a := range attributes {
		switch a.Attr.Type {
		case unix.RTA_DST:
			r.Address, _ = netip.AddrFromSlice(a.Value)
		case unix.RTA_TABLE:
			r.Table = nl.NativeEndian().Uint32(a.Value)
		case unix.RTA_PRIORITY:
			r.Metric = nl.NativeEndian().Uint32(a.Value)
		}
	}
	return r, r.Address.IsValid() && r.Address.BitLen() == int(header.Dst_len)
}
