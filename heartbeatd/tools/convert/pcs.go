package convert

import (
	"slices"
	"strings"

	"example.org/classicha.git/internal/filetext"
)

// pcs reads what "pcs config" and its like print, in the layouts of pcs 0.9 to 0.12, and lines of commands.
//
// What is printed is a tree, by indentation. Up to 0.10 the settings stand behind their heading, later below it; a
// terminal may have wrapped long lines. So both places are read, whatever the release was.
type pcs struct {
	intake
	top *entry
}

// entry is a line with those below it.
type entry struct {
	line, indent int
	text         string
	below        []*entry
	used         bool // it is converted or reported
}

func (r *pcs) read(lines []filetext.Line) {
	if slices.ContainsFunc(lines, func(l filetext.Line) bool { return isCommand(strings.Fields(l.Text)) }) {
		(&pcsCommands{r.intake}).read(lines)
		return
	}
	r.top = tree(lines)
	for _, e := range r.top.below {
		r.section(e)
	}
	r.leftOverEntries(r.top)
}

// wrapped is how much further in a line goes on that was too long for the terminal. What is below a line is nearer.
const wrapped = 4

// unwrap puts the parts of a line together again. It was cut at a blank, or behind a hyphen in a word.
func unwrap(a, b string) string {
	if n := len(a); n > 1 && a[n-1] == '-' && a[n-2] != ' ' && a[n-2] != '-' {
		return a + b
	}
	return a + " " + b
}

func tree(lines []filetext.Line) *entry {
	top := &entry{indent: -1}
	path := []*entry{top}
	for _, l := range lines {
		text := strings.TrimSpace(l.Text)
		if text == "" {
			continue
		}
		e := &entry{line: l.Num, text: text, indent: len(l.Text) - len(strings.TrimLeft(l.Text, blanks))}
		if last := path[len(path)-1]; e.indent == last.indent+wrapped && last != top && !strings.HasSuffix(last.text, ":") {
			last.text = unwrap(last.text, text)
			continue
		}
		for path[len(path)-1].indent >= e.indent {
			path = path[:len(path)-1]
		}
		up := path[len(path)-1]
		up.below = append(up.below, e)
		path = append(path, e)
	}
	return top
}

// head is what stands before the colon, and behind it.
func (e *entry) head() (name, rest string) {
	if name, ok := strings.CutSuffix(e.text, ":"); ok {
		return name, ""
	}
	name, rest, _ = strings.Cut(e.text, ": ")
	return name, strings.TrimSpace(rest)
}

// all is the text behind the heading and of everything below it.
func (e *entry) all() string {
	_, text := e.head()
	for _, b := range e.below {
		text += " " + b.text + " " + b.deeper()
	}
	return strings.TrimSpace(text)
}

func (e *entry) deeper() (text string) {
	for _, b := range e.below {
		text += b.text + " " + b.deeper()
	}
	return text
}

// colons are settings as NAME: VALUE, one on a line.
func (r *pcs) colons(e *entry) (out Settings) {
	for _, b := range e.below {
		if name, value := b.head(); value != "" && !strings.HasPrefix(name, "Meta Att") {
			b.used = true
			out = append(out, Setting{Name: name, Value: value, At: r.at(b.line)})
		}
	}
	return out
}

func (r *pcs) section(e *entry) {
	name, rest := e.head()
	e.used = true
	switch name {
	case "Resources", "Stonith Devices":
		r.leftOver(e.line, name, strings.Fields(rest))
		for _, b := range e.below {
			r.section(b)
		}
	case "Resource", "Group", "Clone", "Master", "Bundle", "Template":
		r.thing(e)
	case "Cluster Name":
		if rest != "" {
			r.c.Properties = append(r.c.Properties, Setting{Name: "cluster-name", Value: rest, At: r.at(e.line)})
		}
	case "Corosync Nodes", "Pacemaker Nodes":
		e.useAll()
		for _, n := range strings.Fields(e.all()) {
			r.node(n, e.line)
		}
	case "Cluster Properties":
		r.c.Properties = slices.Concat(r.c.Properties, r.colons(e), r.pairs(e))
	case "Resources Defaults":
		r.c.Defaults = slices.Concat(r.c.Defaults, r.colons(e), r.pairs(e))
	case "Operations Defaults":
		r.c.Operations = slices.Concat(r.c.Operations, r.colons(e), r.pairs(e))
	case "Fencing Levels":
		r.levels(e)
	case "Quorum":
		r.quorum(e)
	case "Alerts":
		r.alerts(e)
	case "Location Constraints", "Location Set Constraints", "Ordering Constraints", "Order Constraints", "Order Set Constraints",
		"Colocation Constraints", "Colocation Set Constraints", "Ticket Constraints", "Ticket Set Constraints":
		r.constraints(name, e)
	case "Node Attributes":
		for _, b := range e.below {
			name, _ := b.head()
			r.stateOfNode(name, r.pairs(b))
		}
	case "Tags":
		if len(e.below) > 0 && !pcsNotice.MatchString(e.below[0].text) {
			r.leave(e.line, "Tags", unknownThings["tag"])
			e.useAll()
		}
	default:
		e.used = false
	}
}

// thing reads a resource, a group or a clone with all that it has. It returns its name.
func (r *pcs) thing(e *entry) string {
	kind, rest := e.head()
	id, agent, _ := strings.Cut(rest, " ")
	what := strings.ToLower(kind) + " " + id
	e.used = true
	var meta, params Settings
	var operations []Operation
	var members, hidden []string
	for _, b := range e.below {
		switch name, _ := b.head(); name {
		case "Attributes":
			params = append(params, r.pairs(b)...)
			for _, s := range b.below {
				if name, _ := s.head(); strings.HasPrefix(name, "Secret ") {
					s.useAll()
					hidden = append(hidden, strings.Fields(s.deeper())...)
				}
			}
		case "Meta Attrs", "Meta Attributes":
			meta = append(meta, r.pairs(b)...)
		case "Utilization":
			b.useAll()
			r.leave(b.line, what+" utilization", noUtilization)
		case "Operations":
			operations = append(operations, r.operations(b)...)
		case "Resource", "Group":
			if kind == "Bundle" {
				continue
			}
			members = append(members, r.thing(b))
		}
	}
	at := r.at(e.line)
	switch kind {
	case "Resource":
		x := &Resource{ID: id, Params: params, Meta: meta, Hidden: hidden, Operations: operations, What: what, At: at}
		about := r.settings(strings.Fields(strings.Trim(agent, "()")), e.line)
		r.account(e.line, what, strings.Fields(strings.Trim(agent, "()")), func() {
			r.keep(find("class", about), find("provider", about), find("type", about))
		})
		agent = ""
		x.Class, x.Provider, x.Type = about.Get("class"), about.Get("provider"), about.Get("type")
		r.resource(x)
	case "Group":
		r.c.Groups = append(r.c.Groups, &Group{ID: id, Members: members, Meta: meta, What: what, At: at})
	case "Clone", "Master":
		if len(members) > 0 {
			r.c.Clones = append(r.c.Clones, &Clone{ID: id, Of: members[0], Meta: meta, Promoted: kind == "Master" || meta.Is("promotable"), What: what, At: at})
		}
	default:
		r.leave(e.line, what, unknownThings["bundle"])
		e.useAll()
	}
	r.leftOver(e.line, what, strings.Fields(agent))
	return id
}

// operations reads "monitor interval=10s (ID)", one behind the other, or "monitor: ID" with the options below.
func (r *pcs) operations(e *entry) (out []Operation) {
	add := func(words []string, line int) {
		for _, w := range words {
			s, ok := r.setting(w, line)
			switch {
			case ok && len(out) > 0:
				out[len(out)-1].Options = append(out[len(out)-1].Options, s)
			case ok:
				r.leftOver(line, "Operations", []string{w})
			case !strings.HasPrefix(w, "(") && !strings.HasSuffix(w, ")"):
				name := strings.TrimSuffix(w, ":")
				out = append(out, Operation{Name: name, What: "op " + name, At: r.at(line)})
			}
		}
	}
	e.useAll()
	_, rest := e.head()
	add(strings.Fields(rest), e.line)
	for _, b := range e.below {
		if name, _, named := strings.Cut(b.text, ": "); named { // the name of the operation itself follows
			add([]string{name}, b.line)
		} else {
			add(strings.Fields(b.text), b.line)
		}
		add(strings.Fields(b.deeper()), b.line)
	}
	return out
}

// levels reads "Level 1: DEVICES", or "Level 1 - DEVICES", below each target.
func (r *pcs) levels(e *entry) {
	for _, target := range e.below {
		for _, b := range target.below {
			words := strings.FieldsFunc(b.text, func(c rune) bool { return strings.ContainsRune(" ,:", c) })
			if len(words) > 2 && words[0] == "Level" {
				target.used, b.used = true, true
				index, _ := score(words[1])
				r.c.Levels = append(r.c.Levels, Level{index, slices.DeleteFunc(words[2:], func(w string) bool { return w == "-" }), r.at(b.line)})
			}
		}
	}
}

func (r *pcs) quorum(e *entry) {
	for _, b := range e.below {
		name, _ := b.head()
		if b.used = name == "Options" || name == "Device"; !b.used {
			continue
		}
		for _, s := range r.colons(b) {
			if name == "Options" {
				r.quorumOption(s)
			}
			if name == "Device" && s.Name == "Model" {
				i := slices.IndexFunc(b.below, func(m *entry) bool { return m.line == s.At.Line })
				r.quorumDevice(s.Value, r.colons(b.below[i]), s.At.Line)
			} else if name == "Device" {
				r.unknownSettings("quorum device", Settings{s}, corosyncKnown["quorum.device"])
			}
		}
	}
}

// quorumOption takes an option of votequorum.
func (in *intake) quorumOption(s Setting) {
	if s.Name == "wait_for_all" && s.On() {
		in.c.Ours = append(in.c.Ours, Setting{Name: "wait_for_peer", Value: "forever", What: "wait_for_all", At: s.At})
	}
	in.unknownSettings("quorum", Settings{s}, valueTable{"wait_for_all": "", "provider": "", "two_node": "", "expected_votes": "",
		"auto_tie_breaker": no, "last_man_standing": no})
}

// quorumDevice takes the third machine that has a vote.
func (in *intake) quorumDevice(model string, options Settings, line int) {
	if host, ok := options.Find("host"); ok && model == "net" {
		in.c.Ours = append(in.c.Ours, Setting{Name: "witness", Value: host.Value, What: "quorum device; run heartbeatd --witness on that host", At: in.at(line)})
		in.unknownSettings("quorum device", options, valueTable{"host": "", "algorithm": "ffsplit", "tls": yes + " required " + no})
		if tls, _ := options.Find("tls"); tls.On() || tls.Value == "required" {
			in.encrypted("tls of the quorum device", in.at(line))
		}
		return
	}
	in.leave(line, "quorum device "+model, "this model is not supported; use a witness, which is a host that runs heartbeatd --witness")
}

// alerts reads "Alert: ID" with a path and recipients below; up to 0.10 both stand in brackets behind the names.
func (r *pcs) alerts(e *entry) {
	for _, b := range e.below {
		name, rest := b.head()
		if name != "Alert" {
			continue
		}
		b.used = true
		id, more, _ := strings.Cut(rest, " ")
		a := Alert{Program: strings.TrimSuffix(strings.TrimPrefix(more, "(path="), ")"), What: "alert " + id, At: r.at(b.line)}
		var to []string
		for _, p := range b.below {
			name, value := p.head()
			if p.used = name == "Path" || name == "Recipients"; name == "Path" {
				a.Program = value
			}
			for _, recipient := range p.below {
				name, rest := recipient.head()
				recipient.used = name == "Recipient"
				if _, value, ok := strings.Cut(rest, " (value="); ok {
					to = append(to, strings.TrimSuffix(value, ")"))
				}
				for _, v := range recipient.below {
					if name, value := v.head(); name == "Value" {
						to, v.used = append(to, value), true
					}
				}
			}
		}
		r.recipients(a, to)
	}
}

// recipients adds an alert for each of them.
func (in *intake) recipients(a Alert, to []string) {
	if len(to) == 0 {
		in.c.Alerts = append(in.c.Alerts, a)
	}
	for _, t := range to {
		a.Args = []string{t}
		in.c.Alerts = append(in.c.Alerts, a)
	}
}
