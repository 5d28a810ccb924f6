package convert

import (
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/internal/filetext"
)

// crm reads what "crm configure show" prints.
type crm struct {
	intake
	templates []*Resource
	uses      map[*Resource]string // the template of a resource
}

// crmStatements are the words with which a statement begins.
var crmStatements = map[string]func(*crm, statement){
	"node": (*crm).nodeLine, "primitive": (*crm).primitive, "rsc_template": (*crm).primitive, "group": (*crm).group,
	"clone": (*crm).clone, "ms": (*crm).clone, "master": (*crm).clone, "location": (*crm).location,
	"colocation": (*crm).colocation, "collocation": (*crm).colocation, "order": (*crm).order, "monitor": (*crm).monitor,
	"property": (*crm).property, "rsc_defaults": (*crm).property, "op_defaults": (*crm).property,
	"fencing_topology": (*crm).topology, "fencing-topology": (*crm).topology, "alert": (*crm).alert,
}

// unknownThings are what no cluster of this size needs.
var unknownThings = map[string]string{
	"rsc_ticket": "tickets and multi-site failover are not supported, so the resources start without a ticket",
	"ticket":     "tickets and multi-site failover are not supported, so the resources start without a ticket",
	"tag":        "tags are not supported, so constraints that use the tag do not apply",
	"bundle":     "bundles are not supported, so the container is left out; run it from a Compose file or a systemd unit, and add that to haresources",
	"xml":        `inline XML is not converted; rewrite it in the syntax of "crm configure show"`,
	"role":       whoMay, "user": whoMay, "acl_target": whoMay, "acl_group": whoMay,
}

const noUtilization = "placement by CPU and memory is not supported, so the result ignores it"

const whoMay = "access control lists are not supported; root and the group haclient have full access"

func (r *crm) read(lines []filetext.Line) {
	r.uses = map[*Resource]string{}
	for _, s := range r.statements(lines) {
		s.words[0] = strings.ToLower(s.words[0])
		what := strings.Join(s.words[:min(2, len(s.words))], " ")
		switch read := crmStatements[s.words[0]]; {
		case read == nil && unknownThings[s.words[0]] != "":
			r.leave(s.line, what, unknownThings[s.words[0]])
		case read == nil:
			name, _, _ := strings.Cut(s.words[0], "=") // The rest of a wrapped line may begin with a password.
			r.leave(s.line, name, "this is not a crm statement, so the result ignores it")
		case len(s.words) < 2:
			r.leave(s.line, what, "its name is missing")
		default:
			r.account(s.line, guarded(what, s.words), s.words[1:], func() { read(r, s) })
		}
	}
	for _, x := range r.c.Resources {
		r.fromTemplate(x)
	}
}

// fromTemplate adds what a resource has from its template. What it says itself counts.
func (r *crm) fromTemplate(x *Resource) {
	name := r.uses[x]
	if name == "" {
		return
	}
	i := slices.IndexFunc(r.templates, func(t *Resource) bool { return t.ID == name })
	if i < 0 {
		r.refuse(x.At.Line, x.What, "the input does not define the template "+name)
		return
	}
	t := r.templates[i]
	x.Class, x.Provider, x.Type = t.Class, t.Provider, t.Type
	add := func(own *Settings, more Settings) {
		for _, s := range more {
			if _, has := own.Find(s.Name); !has {
				*own = append(*own, s)
			}
		}
	}
	add(&x.Params, t.Params)
	add(&x.Meta, t.Meta)
	for _, op := range t.Operations {
		if !slices.ContainsFunc(x.Operations, func(o Operation) bool { return o.Name == op.Name }) {
			x.Operations = append(x.Operations, op)
		}
	}
}

func (r *crm) nodeLine(s statement) {
	words := s.words[1:]
	if strings.HasPrefix(words[0], "$id=") || strings.HasSuffix(words[0], ":") {
		r.take(words[0])
		words = words[1:]
	}
	if len(words) == 0 {
		r.refuse(s.line, "node", "its name is missing")
		return
	}
	name, kind, _ := strings.Cut(words[0], ":")
	if kind == "remote" {
		r.refuse(s.line, "node "+name, "remote nodes are not supported; every node must run heartbeatd")
		return
	}
	r.node(name, s.line)
	r.take(words[0], "attributes")
	r.stateOfNode(name, r.keep(r.settings(words, s.line)...))
}

// stateOfNode tells what to type for a node that rests.
func (in *intake) stateOfNode(name string, attributes Settings) {
	for _, a := range attributes {
		switch {
		case withoutEffect.has(a.Name, a.Value):
		case a.Name == "standby":
			in.leave(a.At.Line, "node "+name+" standby", "the node will run services, because standby is not a configuration setting; run hb standby and then \"hb maint on\" on that node")
		case a.Name == "maintenance":
			in.leave(a.At.Line, "node "+name+" maintenance", "the node will manage its services, because maintenance mode is not a configuration setting; run \"hb maint on\" on that node")
		default:
			in.leave(a.At.Line, "node "+name+" "+plain(a.Name), "nodes have no attributes, so no rule or agent can read it")
		}
	}
}

// crmSections are the words that say what the settings behind them belong to.
var crmSections = []string{"params", "meta", "utilization", "operations", "op", "op_params", "op_meta", "attributes"}

// agentName takes CLASS:PROVIDER:TYPE apart. Without a class it is an OCF agent of those that have it.
func (x *Resource) agentName(s string) {
	part := strings.SplitN(s, ":", 3)
	switch len(part) {
	case 1:
		x.Class, x.Provider, x.Type = "ocf", "heartbeat", part[0]
		if slices.Contains([]string{"ping", "pingd", "controld", "ClusterMon", "SysInfo", "HealthCPU", "HealthSMART", "Stateful", "remote", "o2cb"}, part[0]) {
			x.Provider = "pacemaker"
		} else if part[0] == "drbd" {
			x.Provider = "linbit"
		}
	case 2:
		x.Class, x.Type = part[0], part[1]
		if part[0] == "ocf" {
			x.Provider = "heartbeat"
		}
	default:
		x.Class, x.Provider, x.Type = part[0], part[1], part[2]
	}
}

func (r *crm) primitive(s statement) {
	x := &Resource{ID: s.words[1], What: s.words[0] + " " + s.words[1], At: r.at(s.line)}
	if len(s.words) < 3 {
		r.refuse(s.line, x.What, "its type is missing")
		return
	}
	if name, ok := strings.CutPrefix(s.words[2], "@"); ok {
		r.uses[x] = name
	} else {
		x.agentName(s.words[2])
	}
	r.take(s.words[1:3]...)
	section, ruled := "params", false
	for i := 3; i < len(s.words); i++ {
		w := s.words[i]
		if low := strings.ToLower(w); slices.Contains(crmSections, low) {
			section, ruled = low, false
			if r.take(w); low == "op" && i+1 < len(s.words) {
				i++
				r.take(s.words[i])
				x.Operations = append(x.Operations, Operation{Name: s.words[i], What: "op " + s.words[i], At: x.At})
			}
			continue
		}
		if w == "rule" && !ruled {
			ruled = true
			r.leave(s.line, x.What+" "+section+" rule", "rules are not supported, so these values are left out; add the one that should always apply to the resource in haresources")
		}
		set, ok := r.setting(w, s.line)
		if ruled {
			r.take(w)
		}
		if !ok || ruled || strings.HasPrefix(w, "$") || set.Name == "description" {
			continue
		}
		switch section {
		case "params":
			x.Params = append(x.Params, r.keep(set)...)
		case "meta":
			x.Meta = append(x.Meta, r.keep(set)...)
		case "op", "op_params", "op_meta":
			if n := len(x.Operations); n > 0 {
				x.Operations[n-1].Options = append(x.Operations[n-1].Options, r.keep(set)...)
			}
		case "utilization":
			r.leave(s.line, x.What+" utilization", noUtilization)
			r.take(w)
			ruled = true
		}
	}
	if s.words[0] == "rsc_template" {
		r.templates = append(r.templates, x)
	} else {
		r.resource(x)
	}
}

// resource adds one, if its name is free.
func (in *intake) resource(x *Resource) {
	if slices.ContainsFunc(in.c.Resources, func(o *Resource) bool { return o.ID == x.ID }) {
		in.refuse(x.At.Line, x.What, "an earlier object has the same name, so this one is left out")
		return
	}
	x.hide()
	in.c.Resources = append(in.c.Resources, x)
}

// hide takes out values that the source shows as asterisks.
func (x *Resource) hide() {
	x.Params = slices.DeleteFunc(x.Params, func(s Setting) bool {
		hidden := len(s.Value) > 2 && strings.Trim(s.Value, "*") == ""
		if hidden {
			x.Hidden = append(x.Hidden, s.Name)
		}
		return hidden
	})
}

// metaOf are the settings behind "meta"; old files have them there without the word.
func (r *crm) metaOf(words []string, line int) Settings {
	if i := slices.Index(words, "meta"); i >= 0 {
		words = words[i+1:]
	}
	r.take("meta")
	return r.keep(slices.DeleteFunc(r.settings(words, line), func(s Setting) bool { return strings.HasPrefix(s.Name, "$") })...)
}

func (r *crm) group(s statement) {
	g := &Group{ID: s.words[1], What: "group " + s.words[1], At: r.at(s.line)}
	for _, w := range s.words[2:] {
		if strings.Contains(w, "=") || w == "meta" || w == "params" {
			break
		}
		g.Members = append(g.Members, w)
	}
	r.take(g.ID)
	r.take(g.Members...)
	g.Meta = r.metaOf(s.words[2:], s.line)
	r.c.Groups = append(r.c.Groups, g)
}

func (r *crm) clone(s statement) {
	if len(s.words) < 3 {
		r.refuse(s.line, s.words[0]+" "+s.words[1], "its resource is missing")
		return
	}
	c := &Clone{ID: s.words[1], Of: s.words[2], Promoted: s.words[0] != "clone", What: s.words[0] + " " + s.words[1], At: r.at(s.line)}
	r.take(c.ID, c.Of)
	c.Meta = r.metaOf(s.words[3:], s.line)
	c.Promoted = c.Promoted || c.Meta.Is("promotable")
	r.c.Clones = append(r.c.Clones, c)
}

// monitor is an operation with a line of its own: monitor RESOURCE[:ROLE] INTERVAL[:TIMEOUT].
func (r *crm) monitor(s statement) {
	id, role, _ := strings.Cut(s.words[1], ":")
	i := slices.IndexFunc(r.c.Resources, func(x *Resource) bool { return x.ID == id })
	if i < 0 || len(s.words) < 3 {
		r.refuse(s.line, "monitor "+id, "the resource is not defined or the interval is missing, so this monitor is left out")
		return
	}
	r.take(s.words[1:3]...)
	op := Operation{Name: "monitor", What: "monitor", At: r.at(s.line)}
	interval, timeout, _ := strings.Cut(s.words[2], ":")
	for _, o := range []Setting{{Name: "interval", Value: interval}, {Name: "timeout", Value: timeout}, {Name: "role", Value: role}} {
		if o.Value != "" {
			op.Options = append(op.Options, o)
		}
	}
	r.c.Resources[i].Operations = append(r.c.Resources[i].Operations, op)
}

func (r *crm) property(s statement) {
	to := map[string]*Settings{"property": &r.c.Properties, "rsc_defaults": &r.c.Defaults, "op_defaults": &r.c.Operations}[s.words[0]]
	if slices.Contains(s.words, "rule") {
		r.refuse(s.line, s.words[0]+" rule", "rules are not supported, so the settings under this rule are left out")
		return
	}
	if strings.HasSuffix(s.words[1], ":") { // the name of the set
		r.take(s.words[1])
	}
	for _, set := range r.settings(s.words[1:], s.line) {
		if !strings.HasPrefix(set.Name, "$") {
			*to = append(*to, r.keep(set)...)
		}
	}
}

// topology reads [NODE:] DEVICES... with a level for each word, and the devices of one level between commas.
func (r *crm) topology(s statement) {
	index := 0
	r.take(s.words[1:]...)
	for _, w := range s.words[1:] {
		if strings.HasSuffix(w, ":") || strings.HasPrefix(w, "attr:") || strings.HasPrefix(w, "pattern:") {
			index = 0
			continue
		}
		index++
		r.c.Levels = append(r.c.Levels, Level{index, strings.Split(w, ","), r.at(s.line)})
	}
}

// alert reads ID PATH ... to RECIPIENT; the recipient becomes the first argument, as agents of Pacemaker get it.
func (r *crm) alert(s statement) {
	if len(s.words) < 3 {
		r.refuse(s.line, "alert "+s.words[1], "its program is missing")
		return
	}
	a := Alert{Program: s.words[2], What: "alert " + s.words[1], At: r.at(s.line)}
	r.take(s.words[1:3]...)
	none := true
	for i, w := range s.words {
		if w != "to" || i+1 == len(s.words) {
			continue
		}
		if i++; s.words[i] == "{" && i+1 < len(s.words) {
			i++
			r.take("{", "}")
		}
		r.take(w, s.words[i])
		to := a
		to.Args = []string{s.words[i]}
		r.c.Alerts, none = append(r.c.Alerts, to), false
	}
	if none {
		r.c.Alerts = append(r.c.Alerts, a)
	}
	if i := slices.IndexFunc(s.words, func(w string) bool { return w == "attributes" || w == "select" }); i > 0 {
		r.refuse(s.line, fmt.Sprintf("alert %s %s", s.words[1], s.words[i]), "an alert program receives all events, in HA_alert_* variables; to filter events or pass attributes, wrap it in a script")
	}
}
