package convert

import (
	"slices"
	"strings"
)

// This file compares the keepalived.conf files of the nodes. They may differ, but haext.cf and haresources may not.

// counterpart is an instance with the machine that has it.
type counterpart struct {
	*vrrpInstance
	machine *vrrpMachine
}

// counterparts returns, for each machine, the first instance that has the same first virtual IP as the given one.
func (k *keepalived) counterparts(of *vrrpInstance) (all []counterpart) {
	for _, m := range k.machines {
		if i := m.byAddress[of.addresses[0].Get("ip")]; i != nil {
			all = append(all, counterpart{i, m})
		}
	}
	return all
}

// preferred returns the counterpart with the highest priority. Only its nopreempt and preempt_delay decide about failback.
func (k *keepalived) preferred(of *vrrpInstance) counterpart {
	return slices.MaxFunc(k.counterparts(of), func(a, b counterpart) int { return a.priority - b.priority })
}

// preempts reports whether an instance takes the virtual IP from a node with a lower priority. keepalived ignores
// nopreempt in an instance with state MASTER.
func (i *vrrpInstance) preempts() bool { return !i.noPreempt || i.state == "MASTER" }

// tracksOf returns the checks of an instance and of its sync groups.
func (m *vrrpMachine) tracksOf(i *vrrpInstance) []tracked {
	all := slices.Clone(i.tracks)
	for _, t := range m.together {
		if slices.Contains(t.Refs, Ref{ID: i.name}) {
			all = append(all, m.tracked[t.ID]...)
		}
	}
	return all
}

// onOneNode reports a check that the peer does not run. A monitor runs on whichever node is active.
func (k *keepalived) onOneNode(m *vrrpMachine, i *vrrpInstance, t tracked, op Operation) {
	for _, peer := range k.counterparts(i) {
		same := func(o tracked) bool {
			return o.name == t.name || questionOf(peer.machine.checks[o.name]) == questionOf(op)
		}
		if peer.machine != m && !slices.ContainsFunc(peer.machine.tracksOf(peer.vrrpInstance), same) {
			m.leave(t.line, op.What, "the peer's file does not track this check, but the monitor runs on whichever node is active; make sure that it passes on the peer too")
		}
	}
}

// differences reports the settings of an instance that the result takes from another machine.
func (k *keepalived) differences(m *vrrpMachine, i *vrrpInstance) {
	first := k.counterparts(i)[0]
	text := func(a Settings) string {
		return strings.Join([]string{a.Get("cidr_netmask"), a.Get("nic"), a.Get("label"), a.Get("broadcast")}, " ")
	}
	for _, a := range i.addresses {
		n := slices.IndexFunc(first.addresses, func(o Settings) bool { return addressID(o) == addressID(a) })
		if n >= 0 && first.machine != m && text(first.addresses[n]) != text(a) {
			m.leave(a[0].At.Line, addressID(a), "the peer's file has another prefix length, interface or label for it, and both nodes now use those; check haresources")
		}
	}
}

// oneSidedUnicast reports a link on which only one node would get heartbeats, because no file has the peer's address.
func (k *keepalived) oneSidedUnicast(c *Cluster) {
	for _, l := range c.Links {
		if l.Interface != "" && len(l.Addrs) > 0 && len(l.Addrs) < len(c.Nodes) {
			c.Left = append(c.Left, Left{At: l.At, What: "unicast_peer on " + l.Interface,
				Why: "ha.cf lacks the address of a node, which therefore gets no heartbeats; add a ucast line for it, or pass the files of all nodes"})
		}
	}
}
