package config

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// Values that the original takes although nobody means them: a blank or a comma at
// the wrong place gave them another sense. We take them, too, and say so.

// sameMedium reports whether two media are one. Several groups on one interface are
// several; a serial line may have several names.
func (p *haParser) sameMedium(a, b MediaSpec) bool {
	switch a.Kind {
	case "mcast", "mcast6":
		return false
	case "serial":
		return b.Kind == "serial" && p.env.realPath(a.Link) == p.env.realPath(b.Link)
	}
	return a.Kind == b.Kind && a.Link == b.Link && a.Host == b.Host
}

// twice warns about a medium that is there already.
func (p *haParser) twice(a token, m MediaSpec) {
	if i := slices.IndexFunc(p.ha.Media, func(o MediaSpec) bool { return p.sameMedium(o, m) }); i >= 0 {
		p.warn(a, fmt.Sprintf("%s %s is already defined in line %d", m.Kind, m.Link, p.ha.Media[i].Pos.Line), "remove the duplicate, or correct it if you meant another link")
	}
}

// serialOnce leaves out serial lines that are there already: none can be opened twice.
func (p *haParser) serialOnce() {
	var media []MediaSpec
	for _, m := range p.ha.Media {
		if m.Kind != "serial" || !slices.ContainsFunc(media, func(o MediaSpec) bool { return p.sameMedium(o, m) }) {
			media = append(media, m)
		}
	}
	p.ha.Media = media
}

// noHost warns about an address below 1.0.0.0, as a piece of an address is read.
func (p *haParser) noHost(a token, kind string, addr netip.Addr) {
	if addr.Is4() && addr.As4()[0] == 0 {
		p.warn(a, fmt.Sprintf("%s: %s was read as %s, which is not a valid host address", kind, a.text, addr), "write all four numbers of the address, without spaces")
	}
}

// groupName warns about a ping group that is called like one of its hosts.
func (p *haParser) groupName(a token) {
	if _, err := netip.ParseAddr(a.text); err == nil || strings.ContainsAny(strings.TrimRight(a.text, ",:=;"), ",:=;") {
		p.warn(a, fmt.Sprintf("ping_group: %s was read as the name of the group", a.text), "write ping_group NAME HOST..., separated by spaces")
	}
}

// clientName warns about the name of a client that has a list of users in it.
func (p *haParser) clientName(a token) {
	if i := strings.Index(a.text, "id="); i > 1 {
		name := strings.TrimRight(a.text[:i-1], ",:=;")
		p.warn(a, fmt.Sprintf("apiauth: %s was read as the name of a client", a.text), fmt.Sprintf("write apiauth %s %s", name, a.text[i-1:]))
	}
}

// stonithHosts warns about devices for a host that is none of the nodes: no node
// will use them.
func (p *haParser) stonithHosts() {
	defer func() { p.line = 0 }()
	for _, st := range p.ha.Statements {
		if st.Name != "stonith_host" || len(p.ha.Nodes) == 0 {
			continue
		}
		host, _, _ := strings.Cut(strings.ReplaceAll(st.Args[0], "\t", " "), " ")
		if host == "" || host == "*" || slices.Contains(p.ha.Nodes, strings.ToLower(host)) {
			continue
		}
		p.line = st.Pos.Line
		p.warn(token{col: st.Pos.Col}, fmt.Sprintf("stonith_host: there is no node named %s, so no node uses this device", host),
			"write * or one of "+strings.Join(p.ha.Nodes, ", ")+" after stonith_host")
	}
}
