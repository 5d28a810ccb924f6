package convert

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/config"
)

// merge makes one cluster of what the machines read. A group of addresses is the same on all of them if its first
// address is.
func (k *keepalived) merge(c *Cluster) {
	if len(k.machines) == 0 {
		return
	}
	nodes := k.nodes(c)
	first := k.machines[0]
	for n, m := range k.machines {
		for _, i := range m.instances {
			if len(i.addresses) == 0 {
				m.leave(i.line, "vrrp_instance "+i.name, "it has no virtual IP, so it is left out")
				continue
			}
			g := k.group(m, i)
			k.watch(m, i, g)
			k.score(m, i, g, nodes, n)
			k.link(m, i)
			k.differences(m, i)
			m.times(i)
		}
		for _, t := range m.together {
			k.together(m, t)
		}
		if n > 0 && m.source == first.source {
			continue // alerts are told once, whoever reads the line
		}
		c.Alerts = append(c.Alerts, m.alerts...)
		if m.mailsAlerts() {
			c.Alerts = append(c.Alerts, m.mails...)
		}
	}
	k.oneSidedUnicast(c)
	c.failbackNote = "the preferred node preempts in keepalived"
	if slices.ContainsFunc(k.machines, func(m *vrrpMachine) bool { return len(m.checks) > 0 }) {
		c.failbackNote += "; unlike in keepalived, a group that left after a failed check does not return as soon as the check passes; use hb standby"
	}
}

// nodes are the names of the machines, in their order. A file that is for one machine only does not name the other.
func (k *keepalived) nodes(c *Cluster) []string {
	names := lower(k.options.Nodes)
	if len(names) == 0 {
		names = slices.Clone(c.Nodes) // another source has them
	}
	if len(names) == 0 && len(k.machines) > 1 {
		for _, m := range k.machines {
			if config.IsNodeName(m.name) && !slices.Contains(names, strings.ToLower(m.name)) {
				names = append(names, strings.ToLower(m.name))
			}
		}
	}
	if len(names) < max(2, len(k.machines)) {
		return c.unnamed(max(2, len(k.machines)))
	}
	c.Nodes = names
	return names
}

// unnamed gives the nodes names that somebody has to correct.
func (c *Cluster) unnamed(n int) []string {
	c.Nodes = nil
	for i := range n {
		c.Nodes = append(c.Nodes, "serv-"+string(rune('a'+i%26))+strings.Repeat("x", i/26))
	}
	c.Left = append(c.Left, Left{What: "the names of the nodes", At: Place{len(c.Sources), 0},
		Why: fmt.Sprintf("the result uses the placeholders %s; give the real names, as uname -n prints them, with --node=NAME", strings.Join(c.Nodes, " and "))})
	return c.Nodes
}

// group is the group of an instance, made when the first machine has it.
func (k *keepalived) group(m *vrrpMachine, i *vrrpInstance) *Group {
	id := i.addresses[0].Get("ip")
	for _, g := range m.c.Groups {
		if g.ID == id {
			for _, a := range i.addresses {
				if !slices.Contains(g.Members, addressID(a)) && !m.claimed(a) {
					m.leave(a[0].At.Line, addressID(a), "the peer's file does not have it in the same instance as "+id+", so it is left out; add it after that virtual IP in haresources")
				}
			}
			return g
		}
	}
	g := &Group{ID: id, name: i.name, What: "vrrp_instance " + i.name, At: m.at(i.line)}
	m.c.Groups = append(m.c.Groups, g)
	for _, a := range i.addresses {
		if m.claimed(a) {
			continue
		}
		x := &Resource{ID: addressID(a), Class: "ocf", Provider: "heartbeat", Type: "IPaddr2", What: "virtual_ipaddress", At: a[0].At, Params: a}
		link, same := i.link, k.everywhere(id, i.link)
		if _, given := a.Find("nic"); !given && link != "" && same {
			x.Params = append(x.Params, Setting{Name: "nic", Value: link})
		}
		if _, given := a.Find("cidr_netmask"); !given && same { // that is what keepalived takes
			bits := "32"
			if strings.Contains(a.Get("ip"), ":") {
				bits = "128"
			}
			x.Params = append(x.Params, Setting{Name: "cidr_netmask", Value: bits})
		}
		if top := k.preferred(i); len(g.Members) == 0 {
			if !top.preempts() {
				g.Meta = append(g.Meta, Setting{Name: "resource-stickiness", Value: "INFINITY", What: "nopreempt", At: g.At})
			} else if top.delay.Name != "" {
				m.ours("failback_delay", top.delay.Value, top.delay.What, top.delay.At)
			}
		}
		m.resource(x)
		g.Members = append(g.Members, x.ID)
	}
	return g
}

func addressID(a Settings) string { return "virtual_ipaddress " + a.Get("ip") }

// claimed tells that another instance has the address.
func (m *vrrpMachine) claimed(a Settings) bool {
	for _, g := range m.c.Groups {
		if slices.Contains(g.Members, addressID(a)) {
			m.leave(a[0].At.Line, addressID(a), g.What+" already has this virtual IP, and a virtual IP can be in only one group")
			return true
		}
	}
	return false
}

// everywhere: each machine has the address on an interface of this name.
func (k *keepalived) everywhere(address, link string) bool {
	for _, m := range k.machines {
		for _, i := range m.instances {
			if len(i.addresses) > 0 && i.addresses[0].Get("ip") == address && i.link != link {
				return false
			}
		}
	}
	return true
}

// watch adds the checks of an instance and of its sync groups to its first address: when one fails, the group moves.
func (k *keepalived) watch(m *vrrpMachine, i *vrrpInstance, g *Group) {
	if len(g.Members) == 0 {
		for _, t := range i.tracks {
			m.leave(t.line, "track_script "+t.name, noAddressToCheck)
		}
		return
	}
	x := m.c.resource(g.Members[0])
	x.checksGroup = true
	tracks := slices.Clone(i.tracks)
	for _, t := range m.together {
		first := slices.IndexFunc(t.Refs, func(r Ref) bool {
			return slices.ContainsFunc(m.instances, func(i *vrrpInstance) bool { return i.name == r.ID && len(i.addresses) > 0 })
		})
		if first >= 0 && t.Refs[first].ID == i.name { // once for all
			tracks = append(tracks, m.tracked[t.ID]...)
		}
	}
	for _, t := range tracks {
		op, ok := m.checks[t.name]
		if ok && watchesKeepalived(op.Check) {
			m.leave(t.line, op.What, "it tests keepalived itself and would always fail after the migration, so it is not run")
			continue
		}
		if ok {
			if op, ok = k.weigh(m, i, t, op); !ok {
				continue
			}
			k.onOneNode(m, i, t, op)
		}
		if slices.ContainsFunc(x.Operations, func(o Operation) bool {
			return o.What == op.What && config.CheckText(o.Check) != config.CheckText(op.Check)
		}) {
			m.leave(t.line, op.What, "the peer's file has a different program under this name, and the result uses that one; correct haext.cf on this node")
			continue
		}
		asked := slices.ContainsFunc(x.Operations, func(o Operation) bool { return config.CheckText(o.Check) == config.CheckText(op.Check) })
		if ok && asked && !slices.ContainsFunc(x.Operations, func(o Operation) bool { return questionOf(o) == questionOf(op) && slices.Equal(o.Options, op.Options) }) {
			m.leave(t.line, op.What, "the same check also occurs with other times or another weight, and the monitor line has those")
		}
		if ok && !asked { // the other machine may ask the same
			x.Operations = append(x.Operations, op)
		} else if !ok && !slices.ContainsFunc(m.c.Left, func(l Left) bool { return strings.HasSuffix(l.What, " "+t.name) }) {
			m.leave(t.line, "track_script "+t.name, "the input does not define this vrrp_script, so the check is not run")
		}
	}
	actsOnFailure := slices.ContainsFunc(x.Operations, func(o Operation) bool { return o.Options.Get("on-fail") == "" })
	switch {
	case !i.ignoresCarrier && !actsOnFailure: // Any monitor of a virtual IP also watches its carrier.
		x.Operations = append(x.Operations, Operation{Name: "monitor", What: "keepalived fails over when the interface loses carrier", At: x.At})
	case i.ignoresCarrier && actsOnFailure:
		m.leave(i.line, "vrrp_instance "+i.name+" dont_track_primary", "a monitored virtual IP fails over when its interface loses carrier")
	}
}

// score says how gladly a machine has the group. One file alone only tells whether its own machine comes first.
func (k *keepalived) score(m *vrrpMachine, i *vrrpInstance, g *Group, nodes []string, n int) {
	l := Location{ID: i.name, Resource: g.ID, Node: nodes[n], Score: i.priority, What: "priority " + strconv.Itoa(i.priority), At: m.at(i.line)}
	if len(k.machines) == 1 && i.state != "MASTER" {
		l.What = "the preferred node is a guess from " + l.What + ", without the peer's file"
		if m.seemsBackup(i) {
			l.Node = nodes[1]
		}
	}
	m.c.Locations = append(m.c.Locations, l)
}

// seemsBackup guesses whether the peer has the higher priority for an instance. A file with different priorities shares
// the instances between the nodes, and has the highest priority for its own.
func (m *vrrpMachine) seemsBackup(i *vrrpInstance) bool {
	if slices.ContainsFunc(m.instances, func(o *vrrpInstance) bool { return o.priority != i.priority }) {
		return slices.ContainsFunc(m.instances, func(o *vrrpInstance) bool { return o.priority > i.priority })
	}
	return i.priority < 100 || i.priority == 100 && i.state != ""
}

// times are those of the advertisements: after three that are missing the other machine takes over.
func (m *vrrpMachine) times(i *vrrpInstance) {
	every := time.Second
	if n, err := strconv.ParseFloat(i.advert.Value, 64); err == nil && n > 0 && n <= 255 {
		every = time.Duration(n * float64(time.Second))
	}
	what := "advert_int " + seconds(every)
	m.ours("keepalive", seconds(every), what, i.advert.At)
	m.ours("deadtime", seconds(4*every), what+", missed three times", i.advert.At)
}

// link adds the way on which the machines hear each other.
func (k *keepalived) link(m *vrrpMachine, i *vrrpInstance) {
	if i.link == "" {
		return
	}
	if first := k.machines[0]; m != first && !k.everywhere(i.addresses[0].Get("ip"), i.link) {
		m.leave(i.line, "interface "+i.link, "the peer's interface has another name, and the result uses that one; correct ha.cf on this node")
		return
	}
	addrs := slices.Concat(i.own, i.peers)
	at := slices.IndexFunc(m.c.Links, func(l Link) bool { return l.Interface == i.link })
	if at < 0 {
		m.c.Links = append(m.c.Links, Link{Interface: i.link, What: "interface " + i.link, At: m.at(cmp.Or(i.peersLine, i.line))})
		at = len(m.c.Links) - 1
	}
	l := &m.c.Links[at]
	for _, a := range addrs {
		if !slices.Contains(l.Addrs, a) {
			l.Addrs = append(l.Addrs, a)
		}
	}
}

// together names the groups of a sync group.
func (k *keepalived) together(m *vrrpMachine, t Together) {
	var refs []Ref
	for _, r := range t.Refs {
		if !slices.ContainsFunc(m.instances, func(i *vrrpInstance) bool { return i.name == r.ID }) {
			m.leave(t.At.Line, t.What+" "+plain(r.ID), "the input does not define this vrrp_instance")
		}
		for _, i := range m.instances {
			if i.name == r.ID && len(i.addresses) > 0 {
				refs = append(refs, Ref{ID: i.addresses[0].Get("ip")})
			}
		}
	}
	t.Refs = refs
	if known := slices.ContainsFunc(m.c.Together, func(o Together) bool { return slices.Equal(o.Refs, refs) }); !known && len(refs) > 1 {
		m.c.Together = append(m.c.Together, t)
	}
}
