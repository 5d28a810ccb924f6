package check

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
)

// clientLinks warns, once, about a virtual IP that stays on a node whose cable to the clients is pulled.
// A monitor with another action than failover is the operator's decision, and gets no warning.
func (k *checker) clientLinks() {
	ha := k.c.HA
	if ha == nil || k.env.InterfaceOf == nil || len(ha.Nodes) < 2 {
		return
	}
	if k.failed(k.c.Resources.File) { // What cannot start at all comes first.
		return
	}
	for _, path := range k.unmonitoredPaths() {
		if found := k.env.InterfaceOf(path.ip); path.iface == "" && found != "lo" {
			path.iface = found
		}
		remedy := `add "monitor all" to haext.cf`
		if ipfailActs(ha) {
			if k.mayPingThrough(path.iface) {
				continue
			}
			remedy += ", or a ping node on that network to ha.cf"
		}
		if ha.AutoFailback == config.FailbackLegacy {
			remedy += ", and auto_failback on or off to ha.cf"
		}
		k.warn(config.Pos{}, fmt.Sprintf("%s: there is no failover when %s loses carrier, because neither a monitor nor ping with ipfail reacts to that",
			path.subject, cmp.Or(path.iface, "its interface")), remedy)
		return
	}
}

// clientPath is a way in which clients reach a group. Its interface is empty if the routing table decides.
type clientPath struct {
	subject, iface string
	ip             netip.Addr
}

// unmonitoredPaths lists the virtual IPs without a monitor, and the other announced addresses of groups without any monitor.
func (k *checker) unmonitoredPaths() (paths []clientPath) {
	monitored, hasMonitor := map[[2]int]bool{}, map[int]bool{}
	for _, m := range k.c.Monitors {
		monitored[[2]int{m.Group, m.Resource}], hasMonitor[m.Group] = true, true
	}
	judged := map[netip.Addr]bool{}
	for g, group := range k.c.Resources.Groups {
		for i, r := range group.Resources {
			v := r.Spec().VIP
			if !v.IP.IsValid() || v.Interface == "lo" && !monitored[[2]int{g, i}] { // On lo, it matters only if it is announced.
				continue
			}
			if judged[v.IP] = true; !monitored[[2]int{g, i}] {
				paths = append(paths, clientPath{"virtual IP " + v.IP.String(), v.Interface, v.IP})
			}
		}
	}
	for _, a := range k.c.Announcements {
		for _, t := range a.Targets {
			if (t.VirtualIP || !hasMonitor[a.GroupIndex]) && !judged[t.Address] && (t.Node == "" || t.Node == k.c.HA.Node) {
				paths = append(paths, clientPath{"announce " + a.Subject(), "", t.Address})
			}
		}
	}
	return paths
}

// mayPingThrough is false only if all ping nodes are known to be on the networks of other interfaces. The names can
// differ for the same cable (a VLAN, an alternative name), so an interface without an address of its own is not judged.
func (k *checker) mayPingThrough(iface string) bool {
	nic, ok := k.env.NIC(iface)
	if !ok || len(nic.Addrs) == 0 {
		return true
	}
	through := func(addr netip.Addr) bool {
		return !addr.IsValid() || k.env.InterfaceOf(addr) == "" || slices.ContainsFunc(nic.Addrs, func(p netip.Prefix) bool { return p.Contains(addr) })
	}
	return slices.ContainsFunc(k.c.HA.Media, func(m config.MediaSpec) bool {
		if m.Kind == "ping_group" { // It stays up while any member answers.
			return !slices.ContainsFunc(m.Members, func(p config.PingMember) bool { return !through(p.Addr) })
		}
		return strings.HasPrefix(m.Kind, "ping") && through(m.Addr)
	})
}

// ipfailActs reports whether ipfail moves the groups of a node that loses its ping nodes.
func ipfailActs(ha *config.HA) bool {
	pings := slices.ContainsFunc(ha.Media, func(m config.MediaSpec) bool { return strings.HasPrefix(m.Kind, "ping") })
	ipfail := slices.ContainsFunc(ha.Respawn, func(r config.RespawnSpec) bool { return r.Builtin == "ipfail" })
	return pings && ipfail && len(ha.Nodes) == 2 && ha.AutoFailback != config.FailbackLegacy
}
