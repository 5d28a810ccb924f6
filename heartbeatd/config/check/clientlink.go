package check

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/internal/vip"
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
	monitored := map[[2]int]bool{}
	for _, m := range k.c.Monitors {
		monitored[[2]int{m.Group, m.Resource}] = true
	}
	for g, group := range k.c.Resources.Groups {
		for i, r := range group.Resources {
			v, isVIP := vip.Parse(r.Raw)
			if !isVIP || v.Interface == "lo" || monitored[[2]int{g, i}] {
				continue
			}
			iface := cmp.Or(v.Interface, k.env.InterfaceOf(v.IP))
			remedy := `add "monitor all" to haext.cf`
			if ipfailActs(ha) {
				if k.mayPingThrough(iface) {
					continue
				}
				remedy += ", or a ping node on that network to ha.cf"
			}
			if ha.AutoFailback == config.FailbackLegacy {
				remedy += ", and auto_failback on or off to ha.cf"
			}
			iface = cmp.Or(iface, "its interface")
			k.warn(config.Pos{}, fmt.Sprintf("virtual IP %s: there is no failover when %s loses carrier, because neither a monitor nor ping with ipfail reacts to that", v.IP, iface), remedy)
			return
		}
	}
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
