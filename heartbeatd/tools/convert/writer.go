package convert

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/config"
)

// Machine is the one on which the files are made. It may be one of the nodes.
type Machine struct {
	Name  string
	Links []Interface // on which another node can be heard
}

// Interface is a network card with its networks.
type Interface struct {
	Name string
	Nets []netip.Prefix
}

// File is one that is to be written. What is Private has secrets.
type File struct {
	Name, Text string
	Private    bool
}

// writer makes the files of a Cluster.
type writer struct {
	c          *Cluster
	machine    Machine
	left       []Left
	units      []*unit
	rows       []*row
	named      map[string]*unit // by what constraints call them
	unitOf     map[*Resource]*unit
	apart      []together // they avoid each other
	near       []together // they would rather run on one node
	ordered    []order
	everywhere map[string]bool // what runs on all nodes, without us
	pings      []*Resource
	devices    bool // there is something that resets a node
	back       line // auto_failback

	ha, resources, ext []line
	monitors           []watched
	more               []File // parameters of agents
}

// line is one of a file, with a remark behind it. what and at are for the remark in its place, should it be refused.
type line struct {
	text, note, what string
	at               Place
	row              *row // in haresources
}

func (w *writer) leave(at Place, what, why string) {
	w.left = append(w.left, Left{what, why, at})
}

// Files makes the files of heartbeat. left is how many things have no counterpart: they are remarks at the end.
func (c *Cluster) Files(m Machine) (files []File, left int) {
	if len(c.Nodes) == 0 {
		c.unnamed(2)
	}
	w := &writer{c: c, machine: m, left: slices.Clone(c.Left), everywhere: map[string]bool{}, named: map[string]*unit{}, unitOf: map[*Resource]*unit{}}
	w.oldDefaults()
	w.collect()
	w.join()
	w.homes()
	w.properties()
	w.network()
	w.encryption()
	w.fencing()
	w.haresources()
	w.name()
	w.separateFailover()
	w.dependences()
	w.alerts()
	w.audit()
	w.settle()
	w.tidy()
	return w.print(), len(w.left)
}

// haresources writes the lines of resources, and what haext.cf says of them.
func (w *writer) haresources() {
	for _, r := range w.rows {
		words, monitored := []string{r.home}, []*Resource{nil}
		var notes, off, unmanaged []string
		for _, u := range r.units {
			notes = append(notes, u.what)
		}
		for _, x := range r.members {
			u := w.unitOf[x]
			if strings.EqualFold(find("target-role", x.Meta, u.meta, w.c.Defaults).Value, "stopped") {
				off = append(off, x.What)
			}
			if w.unmanaged(x, u) {
				unmanaged = append(unmanaged, x.What)
			}
			if word, ok := w.word(x); ok {
				words, monitored = append(words, word), append(monitored, x)
			}
		}
		w.keepChecks(r, monitored[1:])
		first := r.units[0]
		l := line{text: strings.Join(words, " "), note: strings.Join(slices.Compact(append(notes, r.reasons...)), "; "), what: first.what, at: first.at, row: r}
		switch {
		case len(words) == 1:
			continue // each of them was left
		case len(unmanaged) > 0:
			w.leave(first.at, strings.Join(unmanaged, ", "), "it is unmanaged in the input, and heartbeatd would start and stop it, so its group is left out; to manage it, write: "+l.text)
			continue
		case len(off) > 0:
			w.leave(first.at, strings.Join(slices.Compact(append([]string{first.what}, off...)), ", "), "it is stopped in the input, and heartbeatd would start it, so its group is left out; to run it, write: "+l.text)
			continue
		}
		w.resources = append(w.resources, l)
		w.watch(r, monitored)
		if r.order != nil || r.only {
			text := strings.Join(append([]string{"prefer", r.home + "/" + words[1]}, r.order...), " ")
			if r.only {
				text += " only"
			}
			w.ext = append(w.ext, line{text: text, note: strings.Join(r.reasons, "; "), what: first.what, at: first.at})
		}
	}
}

func (w *writer) alerts() {
	for _, a := range w.c.Alerts {
		text := a.Address
		if text == "" {
			text = config.CheckText(monitor.Check{Kind: monitor.Program, Target: a.Program, Args: a.Args})
		}
		if !slices.ContainsFunc(w.ext, func(l line) bool { return l.text == "alert "+text }) { // The files of both nodes may have it.
			w.ext = append(w.ext, line{text: "alert " + text, note: a.What, what: a.What, at: a.At})
		}
	}
}

// boards are agents for the board of one machine. The others have plugs, and can list them.
var boards = []string{"fence_ipmilan", "fence_idrac", "fence_ilo", "fence_imm", "fence_rsa", "fence_rsb", "fence_redfish"}

func ability(name string) fence.Ability {
	plugs := !slices.ContainsFunc(boards, func(b string) bool { return strings.HasPrefix(name, b) })
	return fence.Ability{Plugs: plugs, Lists: plugs}
}

// settle turns lines that our own parser refuses into remarks, with its reason: what is written can be read on each node.
func (w *writer) settle() {
	files := map[string]*[]line{config.HACfName: &w.ha, config.HaresourcesName: &w.resources, config.ExtName: &w.ext}
	for again := true; again; {
		again = false
		for _, node := range w.c.Nodes {
			_, found := config.Load(config.Files{HA: file(config.HACfName, w.ha), Haresources: file(config.HaresourcesName, w.resources), Ext: file(config.ExtName, w.ext),
				Authkeys: config.File{Name: config.AuthkeysName, Data: []byte("auth 1\n1 sha1 x\n"), Mode: 0o600}}, config.Env{Hostname: node, FenceAgent: ability})
			for name, lines := range files {
				for i := len(*lines) - 1; i >= 0; i-- {
					n := slices.IndexFunc(found, func(f config.Finding) bool { return f.Refuse && f.Pos.File == name && f.Pos.Line == i+1 })
					if n < 0 {
						continue
					}
					l := (*lines)[i]
					w.leave(l.at, l.what, found[n].Text+"; "+found[n].Remedy)
					*lines = slices.Delete(*lines, i, i+1)
					again = true
				}
			}
			if !slices.ContainsFunc(w.ha, func(l line) bool { return strings.HasPrefix(l.text, "bcast ") || strings.HasPrefix(l.text, "ucast") }) {
				w.ha, again = append(w.ha, w.guess()), true
			}
		}
	}
}

// tidy takes out what has lost its sense when lines of devices were refused.
func (w *writer) tidy() {
	begins := func(word string) func(line) bool {
		return func(l line) bool { return strings.HasPrefix(l.text, word) }
	}
	if !slices.ContainsFunc(w.ha, begins("stonith_host ")) {
		w.ext, w.devices = slices.DeleteFunc(w.ext, begins("stonith_")), false
	}
}

func file(name string, lines []line) config.File {
	var b strings.Builder
	for _, l := range lines {
		b.WriteString(l.text + "\n")
	}
	return config.File{Name: name, Data: []byte(b.String()), Mode: 0o600}
}

// noteColumn is where remarks begin.
const noteColumn = 55

// print writes the files. The remarks of what was left are at the end of the last one.
func (w *writer) print() []File {
	out := []File{{Name: config.HaresourcesName}, {Name: config.HACfName, Private: w.devices}, {Name: config.ExtName}}
	for i, lines := range [][]line{w.resources, w.ha, w.ext} {
		var b strings.Builder
		for _, l := range lines {
			if l.note == "" {
				b.WriteString(l.text + "\n")
			} else {
				fmt.Fprintf(&b, "%-*s# %s\n", noteColumn, l.text+" ", remark(l.note))
			}
		}
		out[i].Text = b.String()
	}
	slices.SortStableFunc(w.left, func(a, b Left) int {
		return cmp.Or(cmp.Compare(a.At.Source, b.At.Source), cmp.Compare(a.At.Line, b.At.Line))
	})
	w.left = slices.Compact(w.left)
	for _, l := range w.left {
		place := ""
		switch {
		case l.At.Line > 0 && len(w.c.Sources) > 1:
			place = fmt.Sprintf("%s:%d: ", w.c.Sources[l.At.Source], l.At.Line)
		case l.At.Line > 0:
			place = fmt.Sprintf("line %d: ", l.At.Line)
		}
		out[2].Text += "# NOT CONVERTED: " + remark(place+l.What+": "+l.Why) + "\n"
	}
	for i, f := range out {
		out[i].Private = f.Private || config.HasSecrets(f.Name, f.Text)
	}
	return append(out, w.more...)
}

// remark is a text that ends with its line, for every reader of the file.
func remark(s string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f || r == '\\' || r == '\ufffd' || r >= 0x80 && r < 0xa0 || r == '\u2028' || r == '\u2029' {
			return '?'
		}
		return r
	}, s)
}
