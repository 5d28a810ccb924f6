package rehearse

import (
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// This file simulates the cable of one interface of one node: it carries virtual IPs, heartbeats, or both.

// cable is an interface of a node.
type cable struct {
	node  int
	iface string
}

func (s Setting) specOf(group, index int, word string) catalog.Spec {
	if s.Resources == nil {
		return catalog.DescribeWord(word)
	}
	return s.Resources.Groups[group].Resources[index].Spec()
}

// virtualIPs lists those of all groups. The interface is empty where it is unknown.
func (s Setting) virtualIPs() (list []model.LostCarrier) {
	for g, group := range s.Config.Groups {
		for r, word := range group.Resources {
			v := s.specOf(g, r, word).VIP
			if !v.IP.IsValid() {
				continue
			}
			if v.Interface == "" && s.InterfaceOf != nil {
				v.Interface = s.InterfaceOf(v.IP)
			}
			list = append(list, model.LostCarrier{Group: g, Resource: r, Address: v.IP.String(), Interface: v.Interface})
		}
	}
	return list
}

// isLink reports whether a name is a heartbeat link or the interface of a virtual IP.
func (w *World) isLink(name string) bool {
	return slices.Contains(w.s.Config.Links, name) || w.carriesVIP(name)
}

func (w *World) carriesVIP(iface string) bool {
	return slices.ContainsFunc(w.vips, func(v model.LostCarrier) bool { return v.Interface == iface })
}

// onActiveNode completes the cut of an interface that carries a virtual IP: unless the operator names a node, it is the
// cable of the node that has the virtual IP.
func (w *World) onActiveNode(e Event) Event {
	if e.verb != "cut" || e.node >= 0 {
		return e
	}
	for _, v := range w.vips {
		if v.Interface == e.subject && e.node < 0 {
			e.node = slices.IndexFunc(w.nodes, func(m *machine) bool { return m.has[v.Group] > 0 })
		}
	}
	return e
}

// linkEvent cuts or repairs a link between all nodes, or the cable of one node.
func (w *World) linkEvent(e Event) {
	cut, concerns := e.verb == "cut", func(link string) bool { return e.subject == link || e.subject == "all links" }
	verb, where := "is", ""
	if strings.HasPrefix(e.subject, "all ") {
		verb = "are"
	}
	if e.node >= 0 {
		where = " on " + w.nodes[e.node].name
	}
	w.tell(nil, false, "%s %s %s%s", e.subject, verb, e.verb, where)
	for _, link := range append(slices.Clone(w.s.Config.Links), e.subject) {
		if !concerns(link) {
			continue
		}
		if e.node < 0 {
			w.cutLinks[link] = cut
		}
		for i := range w.nodes {
			if i == e.node || e.node < 0 && !cut {
				w.pulled[cable{i, link}] = cut
			}
		}
	}
	for i, m := range w.nodes {
		if e.subject == "all cables" && (e.node < 0 || e.node == i) {
			m.isolated = cut
		}
	}
	w.applyCuts()
	if cut {
		w.warnOfCut(e)
	}
}

// connects reports whether a link works between two nodes.
func (w *World) connects(link string, i, j int) bool {
	return !w.cutLinks[link] && w.nodes[i].hasCarrier(link) && w.nodes[j].hasCarrier(link)
}

func (m *machine) hasCarrier(iface string) bool { return !m.isolated && !m.w.pulled[cable{m.i, iface}] }

// reaches reports whether any heartbeat link works between two machines.
func (m *machine) reaches(peer *machine) bool {
	return slices.ContainsFunc(m.w.s.Config.Links, func(link string) bool { return m.w.connects(link, m.i, peer.i) })
}

func (w *World) applyCuts() {
	for _, link := range w.s.Config.Links {
		for i := range w.nodes {
			for j := range w.nodes {
				w.net.Path(link, i, j).Cut = i != j && !w.connects(link, i, j)
			}
		}
	}
	for _, m := range w.nodes {
		was := m.unplugged
		m.unplugged = slices.DeleteFunc(slices.Clone(w.vips), func(v model.LostCarrier) bool { return m.hasCarrier(v.Interface) })
		if slices.Equal(was, m.unplugged) {
			continue
		}
		for _, v := range slices.Concat(was, m.unplugged) {
			if m.has[v.Group] > 0 {
				w.changed(v.Group)
			}
		}
		m.event(cluster.Carriers{Lost: m.unplugged})
	}
}

// warnOfCut names the virtual IPs whose loss nothing reacts to, or that the cut may affect without our knowing.
func (w *World) warnOfCut(e Event) {
	ipfail := w.s.Config.Ipfail && len(w.s.Config.Ping) > 0
	for _, v := range w.vips {
		monitored := slices.ContainsFunc(w.s.Config.Monitors, func(m model.Monitor) bool { return m.Group == v.Group && m.Resource == v.Resource })
		switch {
		case v.Interface == "" && w.s.InterfaceOf != nil && !strings.HasPrefix(e.subject, "all ") && !strings.HasPrefix(e.subject, "/"):
			w.tell(nil, true, "not simulated: clients lose %s if it is on %s; name its interface in haresources", v.Address, e.subject)
		case v.Interface == e.subject && e.node >= 0 && w.nodes[e.node].has[v.Group] > 0 && !monitored && !ipfail:
			w.tell(nil, true, "no failover: haext.cf has no monitor for the virtual IP %s; write \"monitor all\"", v.Address)
		}
	}
}

// unreachable reports whether clients cannot reach a virtual IP of a group on this machine.
func (m *machine) unreachable(g int) bool {
	return slices.ContainsFunc(m.unplugged, func(v model.LostCarrier) bool { return v.Group == g })
}
