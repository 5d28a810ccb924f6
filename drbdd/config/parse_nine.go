package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// nineWords are the blocks of DRBD 9 in a resource, until it is complete.
type nineWords struct {
	meshes      []nineMesh
	connections []*nineConnection
	net, disk   []Option // of the connection: they win over those of the resource, wherever those stand
}

type nineMesh struct {
	found int // index of its finding
	hosts []string
}

type nineConnection struct {
	found int // index of its finding
	hosts []nineHost
	paths int
}

// nineHost is "host NAME address ADDR" or "host NAME port N".
type nineHost struct {
	at      token
	name    string
	address *Address
	port    string
}

// accept9 records a construct of DRBD 9, which stops the 8.4 tools, and returns
// the index of the finding: what follows may show that it must be refused.
func (p *parser) accept9(w wanted, t token, text string) int {
	p.slip(w, t, text, "the DRBD 8.4 tools refuse this file")
	return len(p.found) - 1
}

// refuse9 makes a finding of accept9 an error: the construct has no meaning with
// one peer and the 8.4 protocol (drbd-config 9).
func (p *parser) refuse9(at int, word, remedy string) {
	f := p.found[at]
	f.Level, f.Ours, f.Remedy = Error, true, remedy
	f.Text = fmt.Sprintf("'%s' is a DRBD 9 feature, not supported with the 8.4 protocol", word)
	p.found[at] = f
}

// nineOption reads an option of DRBD 9 in any section.
func (p *parser) nineOption(s Section, t token, w wanted) bool {
	if t.kind != tokWord {
		return false
	}
	if s == SectionNet && t.text == "fencing" {
		d := Lookup(SectionDisk, "fencing")
		p.accept9(w, t, "fencing in net { } is DRBD 9 syntax and is read as disk { fencing }")
		p.optionValue(t, d, s, false, &p.cur.Disk)
		return true
	}
	word, ok := lookup9(s, t.text)
	if !ok {
		return false
	}
	at := p.accept9(w, t, "")
	if strings.HasPrefix(t.text, moduleVersion) { // 9.1.0 is no word of 8.4
		p.refuse9(at, t.text, word.Instead)
		p.skipStatement()
		return true
	}
	var values []string
	v := p.next()
	for ; v.kind == tokWord || v.kind == tokString || v.kind == tokInt; v = p.next() {
		values = append(values, v.text)
	}
	if !v.is(';') {
		p.fatal(wantPunct(';'), v, "")
	}
	value := strings.Join(values, " ")
	p.found[at].Text = fmt.Sprintf("'%s' is a DRBD 9 feature; %s has no effect here and is ignored", t.text, strings.TrimSpace(t.text+" "+value))
	switch instead := cmp.Or(word.Instead, "remove it"); {
	case word.harmless(value):
	case word.Ignored:
		p.found[at].Text, p.found[at].Remedy = fmt.Sprintf("'%s' is a DRBD 9 feature and is ignored", t.text), instead
	default:
		p.refuse9(at, t.text, instead)
	}
	return true
}

// nineResource reads a statement of DRBD 9 in a resource.
func (p *parser) nineResource(r *Resource, t token) bool {
	switch {
	case t.word("connection-mesh"):
		p.mesh(t)
	case t.word("connection"):
		p.connection(r, t)
	default:
		return p.nineOption(SectionResource, t, wantResource)
	}
	return true
}

// mesh reads "connection-mesh { hosts A B; [net { }] }".
func (p *parser) mesh(t token) {
	m := nineMesh{found: p.accept9(wantResource, t, "connection-mesh is DRBD 9 syntax and is not needed for two hosts")}
	p.expect('{')
	for {
		in := p.next()
		switch {
		case in.is('}'):
			p.nine.meshes = append(p.nine.meshes, m)
			return
		case in.word("hosts"):
			m.hosts = append(m.hosts, p.hosts()...)
		case in.word("net"):
			p.peerOptions(p.cur, SectionNet)
		default:
			p.fatal(wanted{"hosts | net", false}, in, "")
		}
	}
}

// connection reads "connection [NAME] { host ...; host ...; }", with one path.
func (p *parser) connection(r *Resource, t token) {
	c := &nineConnection{found: p.accept9(wantResource, t, "connection is DRBD 9 syntax; its addresses and options are applied to the two hosts")}
	p.nine.connections = append(p.nine.connections, c)
	if n := p.next(); !n.isString() {
		p.unread(n)
	}
	p.expect('{')
	for {
		in := p.next()
		switch {
		case in.is('}'):
			return
		case in.word("host"):
			c.hosts = append(c.hosts, p.nineHost(in))
		case in.word("path"):
			p.path(c)
		case in.word("net"):
			p.peerOptions(r, SectionNet)
		case in.word("disk"):
			p.peerOptions(r, SectionDisk)
		case in.word("skip"):
			p.skip(in)
		case in.word("volume"):
			p.refuse9(p.accept9(wantResource, in, ""), "connection { volume }", "move its disk { } section into that volume of each host")
			p.skipStatement()
		default:
			if p.nineOption(SectionResource, in, wantResource) {
				continue
			}
			p.refuse9(p.accept9(wantResource, in, ""), "connection { "+in.text+" }", "write host A address ...; host B address ...;")
			if in.kind == tokEOF || in.is(';') || in.is('{') {
				panic(stop{})
			}
			p.skipStatement()
		}
	}
}

// peerOptions reads a section of a connection, and puts its options aside until the resource is complete.
func (p *parser) peerOptions(r *Resource, s Section) {
	net, disk := len(r.Net), len(r.Disk)
	p.expect('{')
	p.options(s, r.section)
	p.nine.net, r.Net = append(p.nine.net, r.Net[net:]...), r.Net[:net]
	p.nine.disk, r.Disk = append(p.nine.disk, r.Disk[disk:]...), r.Disk[:disk]
}

func (p *parser) path(c *nineConnection) {
	c.paths++
	p.expect('{')
	for in := range p.statements {
		if !in.word("host") {
			p.fatal(wanted{"host", false}, in, "")
		}
		c.hosts = append(c.hosts, p.nineHost(in))
	}
}

func (p *parser) nineHost(t token) nineHost {
	h := nineHost{at: t, name: p.str().text}
	in := p.next()
	switch {
	case in.word("address"):
		h.address = p.addressTokens(in.pos)
		in = p.next()
	case in.word("port"):
		h.port = p.port(in.pos)
		in = p.next()
	}
	if in.word("via") {
		p.refuse9(p.accept9(wantResource, in, ""), "via", "write addresses at which the hosts reach each other directly, without DRBD Proxy or NAT")
		p.skipStatement()
	} else if !in.is(';') {
		p.fatal(wantPunct(';'), in, "write host NAME address A.B.C.D:PORT;")
	}
	return h
}

// settleNine turns the blocks into what the host sections would have said.
func (p *parser) settleNine(r *Resource) {
	nine := p.nine
	p.nine = nineWords{}
	r.Net, r.Disk = append(r.Net, nine.net...), append(r.Disk, nine.disk...)
	if at, word, remedy := p.beyondTwo(r, nine); word != "" {
		p.refuse9(at, word, remedy)
		for _, h := range r.Hosts { // or the one reason would be lost among these
			p.addressElsewhere(h)
		}
		return
	}
	for _, c := range nine.connections {
		for _, h := range c.hosts {
			p.connect(r, h)
		}
	}
}

// beyondTwo finds the first block that is not one path between two hosts.
func (p *parser) beyondTwo(r *Resource, nine nineWords) (found int, word, remedy string) {
	remedy = "it must name each of the resource's two hosts once"
	if len(r.Hosts) > 2 {
		remedy = "keep two hosts and their connection, and remove the other hosts, including diskless ones"
	}
	stranger := func(name string) bool { return p.hostOf(r, name) == nil }
	for _, m := range nine.meshes {
		if len(m.hosts) != 2 || len(r.Hosts) != 2 || m.hosts[0] == m.hosts[1] || slices.ContainsFunc(m.hosts, stranger) {
			return m.found, "connection-mesh", remedy
		}
	}
	for i, c := range nine.connections {
		if c.paths > 1 {
			return c.found, "connection", "keep one path; to use a second cable, bond the interfaces"
		}
		if i > 0 || len(c.hosts) != 0 && len(c.hosts) != 2 {
			return c.found, "connection", remedy
		}
	}
	return 0, "", ""
}

func (p *parser) hostOf(r *Resource, name string) *Host {
	for _, h := range r.Hosts {
		if h.Has(name) {
			return h
		}
	}
	return nil
}

// connect gives a host the address that a connection names.
func (p *parser) connect(r *Resource, c nineHost) {
	h := p.hostOf(r, c.name)
	if h == nil {
		p.refuse9(p.accept9(wantResource, c.at, ""), "host "+c.name, fmt.Sprintf("there is no section \"on %s\" in resource %s", c.name, r.Name))
		return
	}
	to := c.address
	if to == nil && c.port != "" && h.Address != nil {
		moved := *h.Address
		moved.Port, moved.Pos = c.port, c.at.pos
		to = &moved
	}
	switch {
	case to == nil:
	case h.Address != nil && h.Address.Setup() == to.Setup(): // the same end, said twice
	default:
		h.Address = to
		p.uniqueAddress(to, h.Names)
	}
	if h.Address != nil {
		p.addressElsewhere(h)
	}
}

// addressElsewhere takes back that a host section lacks its address.
func (p *parser) addressElsewhere(h *Host) {
	for _, m := range p.missingAddress {
		if m.host == h {
			f := &p.found[m.at]
			f.Level, f.Text, f.Remedy = Note, fmt.Sprintf("the address of host %s is taken from the connection section", h.Name()), ""
		}
	}
}
