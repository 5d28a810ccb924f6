package config

import (
	"fmt"
	"net/netip"
	"slices"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// Gap is what a cluster lacks when its nodes lose contact.
type Gap uint8

// These are the gaps. A cluster whose operator has written no_quorum ignore has none.
const (
	NoGap      Gap = iota
	NoFailover     // Two nodes wait for the operator.
	NoProof        // Two nodes with a mirror take silence for proof.
	NoMajority     // Three or more nodes do not use their majority.
)

// Gap returns the gap that follows from the files.
func (c *Config) Gap() Gap {
	switch nodes, fenced := len(c.HA.Nodes), c.HA.FencingConfigured(); {
	case c.Ext.ManualFailover && !fenced:
		return NoFailover
	case c.Ext.Has("no_quorum"), c.Ext.Quorum.Policy != quorum.Ignore, c.HA.AutoFailback == FailbackLegacy:
	case nodes > 2:
		return NoMajority
	case nodes == 2 && !fenced && slices.ContainsFunc(c.specs(), func(s catalog.Spec) bool { return s.Kind == catalog.Mirror }):
		return NoProof
	}
	return NoGap
}

func (c *Config) specs() (list []catalog.Spec) {
	if c.Resources == nil {
		return nil
	}
	for _, g := range c.Resources.Groups {
		for _, r := range g.Resources {
			list = append(list, r.Spec())
		}
	}
	return list
}

// WitnessOnNode returns why the witness would fail together with a node, or "". nodes has further addresses of the nodes.
func (c *Config) WitnessOnNode(env Env, nodes ...netip.Addr) string {
	q := &c.Ext.Quorum
	if q.Witness == "" || q.HasBucket() {
		return ""
	}
	for _, name := range c.HA.Nodes {
		nodes = append(nodes, env.addressesOf(name)...)
	}
	for _, m := range c.HA.Media {
		if nic, ok := env.NIC(m.Link); ok {
			for _, p := range nic.Addrs {
				nodes = append(nodes, p.Addr())
			}
		}
	}
	for _, s := range c.specs() {
		nodes = append(nodes, s.VIP.IP)
	}
	for _, a := range env.addressesOf(q.Witness) {
		if a.IsLoopback() || a.IsUnspecified() || slices.Contains(nodes, a) {
			return fmt.Sprintf("the witness %s is on a node of the cluster, so its vote would be lost when that node fails", q.Witness)
		}
	}
	return ""
}

func (e *Env) addressesOf(host string) (list []netip.Addr) {
	if a, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{a.Unmap().WithZone("")}
	}
	if host == "localhost" {
		return []netip.Addr{netip.IPv6Loopback()}
	}
	for _, network := range []string{"ip4", "ip6"} {
		if e.Resolve == nil {
			break
		}
		if a, err := e.Resolve(network, host); err == nil {
			list = append(list, a)
		}
	}
	return list
}
