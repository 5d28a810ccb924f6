package convert

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/config"
)

// network writes ha.cf but for the devices: nodes, links, times, and whether the network is asked.
func (w *writer) network() {
	var all []line
	add := func(text, note string, at Place) {
		all = append(all, line{text: text, note: note, what: cmp.Or(note, text), at: at})
	}
	ours := func(name, otherwise string) {
		s, ok := w.c.Ours.Find(name)
		if !ok {
			s.Value = otherwise
		}
		if s.Value != "" {
			add(name+" "+s.Value, s.What, s.At)
		}
	}
	if s, ok := w.c.Properties.Find("cluster-name"); ok && isPlain(s.Value) {
		add("cluster "+s.Value, "", s.At)
	}
	ours("logfacility", "local0")
	ours("logfile", "")
	add("keepalive "+w.keepalive(), "", Place{})
	ours("deadtime", "10")
	add("initdead 60", "how long to wait for the peer at startup", Place{})
	all = append(all, w.links()...)
	add("node "+strings.Join(w.c.Nodes, " "), "", Place{})
	w.ha = append(append(all, w.back), w.ha...)
	w.reach()
	if slices.ContainsFunc(w.units, func(u *unit) bool { return u.mirror }) {
		w.ha = append(w.ha, line{text: "respawn hacluster " + config.BinDir + "/dopd", note: `in drbd.conf, replace Pacemaker's handlers with: fence-peer "` + config.BinDir + `/drbd-peer-outdater -t 30"`})
	}
}

// keepalive is short enough for the deadtime.
func (w *writer) keepalive() string {
	if s, ok := w.c.Ours.Find("keepalive"); ok {
		return s.Value
	}
	s, _ := w.c.Ours.Find("deadtime")
	if t, ok := span(s.Value); ok && t < 4*time.Second {
		return seconds(t / 4)
	}
	return "1"
}

// seconds writes a time as ha.cf has it.
func seconds(t time.Duration) string {
	return strconv.FormatFloat(max(t, time.Millisecond).Round(time.Millisecond).Seconds(), 'f', -1, 64)
}

// links are the media.
func (w *writer) links() (out []line) {
	guess := false
	for n, l := range w.c.Links {
		name := l.Interface
		for _, a := range append(slices.Clone(l.Addrs), strings.Split(l.Net, "/")[0]) {
			if name == "" {
				name = w.machine.interfaceOf(a)
			}
		}
		if name == "" {
			name, guess = "eth"+strconv.Itoa(n), true
		}
		if len(l.Addrs) == 0 {
			out = append(out, line{text: "bcast " + name, note: l.What, what: l.What, at: l.At})
		}
		for _, a := range l.Addrs {
			kind := "ucast"
			if strings.Contains(a, ":") {
				kind = "ucast6"
			}
			out = append(out, line{text: kind + " " + name + " " + a, note: l.What, what: l.What, at: l.At})
		}
	}
	if len(out) == 0 && slices.Contains(w.c.Nodes, strings.ToLower(w.machine.Name)) {
		for _, i := range w.machine.Links {
			out = append(out, line{text: "bcast " + i.Name, what: "bcast"})
		}
	}
	if len(out) == 0 {
		return []line{w.guess()}
	}
	if guess {
		w.guess()
	}
	return out
}

// guess is a medium that somebody has to correct.
func (w *writer) guess() line {
	w.leave(Place{len(w.c.Sources), 0}, "the interfaces",
		"the heartbeat links in ha.cf are a guess; correct them, or run hb convert on a node and pass its corosync.conf too")
	return line{text: "bcast eth0", note: "a guess", what: "bcast"}
}

// interfaceOf is the network card whose network has an address.
func (m *Machine) interfaceOf(addr string) string {
	a, err := netip.ParseAddr(addr)
	if err != nil {
		return ""
	}
	for _, i := range m.Links {
		if slices.ContainsFunc(i.Nets, func(p netip.Prefix) bool { return p.Contains(a) }) {
			return i.Name
		}
	}
	return ""
}

// reach has heartbeat ask the hosts that a resource ping asked: where a node reaches fewer of them, its groups move.
func (w *writer) reach() {
	asked := map[string]bool{}
	for _, r := range w.pings {
		hosts := strings.Fields(strings.ReplaceAll(r.Params.Get("host_list"), ",", " "))
		name := cmp.Or(r.Params.Get("name"), "pingd")
		asked[name] = true
		switch {
		case len(hosts) == 0:
			w.leave(r.At, r.What, "it has no host_list, so no ping node is configured")
		case len(w.c.Nodes) > 2:
			w.leave(r.At, r.What, "ipfail works only with two nodes, so a lost gateway causes no failover")
		case len(hosts) == 1:
			w.ha = append(w.ha, line{text: "ping " + hosts[0], note: r.What, what: r.What, at: r.At})
		default:
			w.ha = append(w.ha, line{text: "ping_group " + plain(r.ID) + " " + strings.Join(hosts, " "), note: r.What, what: r.What, at: r.At})
		}
		if len(hosts) > 0 && len(w.c.Nodes) == 2 {
			w.pingRules(r, name, len(hosts))
		}
	}
	if slices.ContainsFunc(w.ha, func(l line) bool { return strings.HasPrefix(l.text, "ping") }) {
		w.ha = append(w.ha, line{text: "respawn hacluster " + config.BinDir + "/ipfail", note: "groups fail over to the node that reaches more ping nodes; they keep running if no node reaches any", what: "ping"})
	}
	for _, l := range w.c.Locations {
		if l.Attribute != "" && !asked[l.Attribute] {
			w.leave(l.At, l.What, fmt.Sprintf("node attributes such as %s are not supported; set the preferred node at the start of the group's line in haresources", plain(l.Attribute)))
		}
	}
}
