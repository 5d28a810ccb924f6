package convert

import (
	"slices"
	"strconv"
	"strings"
)

// pcsCommands reads lines of "pcs resource create" and its like, as scripts have them, and as
// "pcs resource config --output-format=cmd" prints them.
type pcsCommands struct{ intake }

// call is a command line of pcs without the words that say what it does.
type call struct {
	line    int
	args    []string
	options map[string]string
	set     Settings // those of the arguments that are NAME=VALUE
}

// plain are the arguments without the settings.
func (c *call) plain() []string {
	return slices.DeleteFunc(slices.Clone(c.args), func(w string) bool { return strings.Contains(w, "=") })
}

// pcsVerb is a command that makes something, with the arguments that it needs.
type pcsVerb struct {
	words string
	needs int
	read  func(*pcsCommands, *call)
}

func (v pcsVerb) is(args []string) bool {
	words := strings.Fields(v.words)
	return len(args) >= len(words) && slices.Equal(args[:len(words)], words)
}

// Of pcsVerbs the first one that fits is taken.
var pcsVerbs = []pcsVerb{
	{"resource create", 2, func(r *pcsCommands, c *call) { r.create(c, "") }},
	{"stonith create", 2, func(r *pcsCommands, c *call) { r.create(c, "stonith") }},
	{"resource group add", 2, func(r *pcsCommands, c *call) { r.toGroup(c.args[0], (&call{args: c.args[1:]}).plain(), c) }},
	{"resource clone", 1, func(r *pcsCommands, c *call) { r.clone("clone", c.args[0], c.args[1:], c.line) }},
	{"resource promotable", 1, func(r *pcsCommands, c *call) { r.clone("promotable", c.args[0], c.args[1:], c.line) }},
	{"resource master", 1, (*pcsCommands).master},
	{"resource meta", 1, (*pcsCommands).meta},
	{"resource enable", 1, setMeta("target-role", "")},
	{"resource disable", 1, setMeta("target-role", "Stopped")},
	{"resource manage", 1, setMeta("is-managed", "")},
	{"resource unmanage", 1, setMeta("is-managed", "false")},
	{"resource defaults", 1, func(r *pcsCommands, c *call) { r.update(&r.c.Defaults, c) }},
	{"resource op defaults", 1, func(r *pcsCommands, c *call) { r.update(&r.c.Operations, c) }},
	{"resource bundle", 1, func(r *pcsCommands, c *call) { r.refuse(c.line, "resource bundle", unknownThings["bundle"]) }},
	{"property set", 1, func(r *pcsCommands, c *call) { r.update(&r.c.Properties, c) }},
	{"constraint location", 2, (*pcsCommands).location},
	{"constraint colocation set", 1, func(r *pcsCommands, c *call) { r.ofSets("colocation", c) }},
	{"constraint order set", 1, func(r *pcsCommands, c *call) { r.ofSets("order", c) }},
	{"constraint colocation add", 2, (*pcsCommands).colocation},
	{"constraint order", 3, (*pcsCommands).order},
	{"constraint ticket", 1, func(r *pcsCommands, c *call) { r.refuse(c.line, "constraint ticket", unknownThings["ticket"]) }},
	{"stonith level add", 3, (*pcsCommands).level},
	{"alert create", 1, func(r *pcsCommands, c *call) {
		r.keep(find("path", c.set))
		r.c.Alerts = append(r.c.Alerts, Alert{Program: c.set.Get("path"), What: named("alert", c.set.Get("id")), At: r.at(c.line)})
	}},
	{"alert recipient add", 1, (*pcsCommands).recipient},
	{"cluster setup", 1, (*pcsCommands).setup},
	{"quorum device add", 2, func(r *pcsCommands, c *call) {
		if i := slices.Index(c.args, "model"); i >= 0 && i+1 < len(c.args) {
			r.take(c.args[i : i+2]...)
			r.quorumDevice(c.args[i+1], r.keep(r.settings(c.args[i:], c.line)...), c.line)
		}
	}},
	{"quorum update", 1, func(r *pcsCommands, c *call) {
		for _, s := range r.keep(c.set...) {
			r.quorumOption(s)
		}
	}},
}

// create reads ID TYPE [NAME=VALUE...] [op ACTION ...] [meta ...] [clone|promotable|master ...].
func (r *pcsCommands) create(c *call, class string) {
	x := &Resource{ID: c.args[0], What: "resource " + c.args[0], At: r.at(c.line)}
	if x.agentName(c.args[1]); class != "" {
		x.Class, x.Provider, x.Type = class, "", c.args[1]
	}
	r.take(c.args[:2]...)
	section, group := "", c.options["--group"]
	var clone []string // its kind, its name if it has one, and its settings
	for i := 2; i < len(c.args); i++ {
		w := c.args[i]
		set, ok := r.setting(w, c.line)
		switch {
		case ok && section == "":
			x.Params = append(x.Params, set)
		case ok && section == "meta":
			x.Meta = append(x.Meta, set)
		case ok && section == "op" && len(x.Operations) > 0:
			last := &x.Operations[len(x.Operations)-1]
			last.Options = append(last.Options, set)
		case clone == nil && slices.Contains([]string{"clone", "promotable", "master"}, strings.TrimPrefix(w, "--")):
			section, clone = "clone", []string{strings.TrimPrefix(w, "--")}
		case section == "clone" && w != "op":
			clone = append(clone, w)
			continue
		case w == "group" && i+1 < len(c.args):
			i++
			group = c.args[i]
		case w == "bundle":
			r.refuse(c.line, x.What, unknownThings["bundle"])
			return
		case w == "op" || w == "meta":
			section = w
		case section == "op" && !ok:
			x.Operations = append(x.Operations, Operation{Name: w, What: "op " + w, At: x.At})
		default:
			continue
		}
		r.take(w)
	}
	if class == "" && !slices.ContainsFunc(x.Operations, func(op Operation) bool { return op.Name == "monitor" }) {
		// pcs gives every resource a monitor. The agent's metadata may name another interval, but is not at hand.
		x.Operations = append(x.Operations, Operation{Name: "monitor", What: "the monitor that pcs adds", At: x.At})
	}
	if _, bare := c.options["--no-default-ops"]; !bare {
		x.agentTimeouts = class == ""
	}
	if _, off := c.options["--disabled"]; off {
		r.take("--disabled")
		x.Meta = append(x.Meta, Setting{Name: "target-role", Value: "Stopped", At: x.At})
	}
	r.resource(x)
	if group != "" {
		r.toGroup(group, []string{x.ID}, c)
	}
	if clone != nil {
		r.clone(clone[0], x.ID, clone[1:], c.line)
	}
}

// toGroup adds resources to a group, which may be new.
func (r *pcsCommands) toGroup(id string, members []string, c *call) {
	r.take("--group", id)
	r.take(members...)
	r.ungroup(id, members)
	i := slices.IndexFunc(r.c.Groups, func(g *Group) bool { return g.ID == id })
	if i < 0 {
		r.c.Groups = append(r.c.Groups, &Group{ID: id, Members: members, What: "group " + id, At: r.at(c.line)})
		return
	}
	g := r.c.Groups[i]
	at := len(g.Members)
	if n := slices.Index(g.Members, c.options["--before"]); n >= 0 {
		at = n
		r.take("--before")
	} else if n := slices.Index(g.Members, c.options["--after"]); n >= 0 {
		at = n + 1
		r.take("--after")
	}
	g.Members = slices.Insert(g.Members, at, members...)
}

// ungroup takes resources out of their groups, as pcs does before it adds them to the group id. pcs deletes another
// group that becomes empty, together with its constraints; the writer reports those.
func (r *pcsCommands) ungroup(id string, members []string) {
	r.c.Groups = slices.DeleteFunc(r.c.Groups, func(g *Group) bool {
		g.Members = slices.DeleteFunc(g.Members, func(m string) bool { return slices.Contains(members, m) })
		return len(g.Members) == 0 && g.ID != id
	})
}

// clone adds one. words are its name, if it has one, and its settings.
func (r *pcsCommands) clone(kind, of string, words []string, line int) {
	c := &Clone{ID: of + "-clone", Of: of, At: r.at(line), Meta: r.keep(r.settings(words, line)...)}
	if kind == "master" {
		c.ID = of + "-master"
	}
	if len(words) > 0 && !strings.Contains(words[0], "=") && words[0] != "meta" {
		c.ID = words[0]
	}
	r.take(of, c.ID, "meta")
	c.What, c.Promoted = "clone "+c.ID, kind != "clone" || c.Meta.Is("promotable")
	if slices.ContainsFunc(r.c.Clones, func(o *Clone) bool { return o.Of == of }) { // else two groups would want one disk
		r.refuse(line, c.What, of+" is already cloned")
		return
	}
	r.c.Clones = append(r.c.Clones, c)
}

// master is a clone of pcs 0.9, which has its own name in front.
func (r *pcsCommands) master(c *call) {
	if len(c.args) > 1 && !strings.Contains(c.args[1], "=") {
		c.args[0], c.args[1] = c.args[1], c.args[0]
	}
	r.clone("master", c.args[0], c.args[1:], c.line)
}

// update sets the settings of a command. As in pcs, a new value replaces the old one and an empty value removes it.
func (r *pcsCommands) update(settings *Settings, c *call) {
	r.take("update")
	for _, s := range r.keep(c.set...) {
		if *settings = slices.DeleteFunc(*settings, func(old Setting) bool { return old.Name == s.Name }); s.Value != "" {
			*settings = append(*settings, s)
		}
	}
}

func (r *pcsCommands) meta(c *call) {
	id := c.args[0]
	r.take(id)
	if x := r.c.resource(id); x != nil {
		r.update(&x.Meta, c)
	} else if i := slices.IndexFunc(r.c.Groups, func(g *Group) bool { return g.ID == id }); i >= 0 {
		r.update(&r.c.Groups[i].Meta, c)
	} else if i := slices.IndexFunc(r.c.Clones, func(x *Clone) bool { return x.ID == id }); i >= 0 {
		r.update(&r.c.Clones[i].Meta, c)
	} else {
		r.refuse(c.line, "resource meta "+id, "no earlier command creates this resource")
	}
}

// setMeta returns the reader of a command that sets one meta attribute of each resource that it names.
func setMeta(name, value string) func(*pcsCommands, *call) {
	return func(r *pcsCommands, c *call) {
		for _, id := range c.args {
			r.meta(&call{line: c.line, args: []string{id}, set: Settings{{Name: name, Value: value, At: r.at(c.line)}}})
		}
	}
}

// level reads INDEX NODE DEVICE...
func (r *pcsCommands) level(c *call) {
	if words := c.plain(); len(words) > 2 {
		if index, err := strconv.Atoi(words[0]); err == nil {
			r.take(words...)
			r.c.Levels = append(r.c.Levels, Level{index, strings.Split(strings.Join(words[2:], ","), ","), r.at(c.line)})
		}
	}
}

func (r *pcsCommands) recipient(c *call) {
	i := slices.IndexFunc(r.c.Alerts, func(a Alert) bool { return a.What == named("alert", c.args[0]) })
	if i < 0 {
		return
	}
	r.take(c.args[0])
	if len(r.c.Alerts[i].Args) > 0 { // Each recipient has an alert line of its own.
		r.c.Alerts, i = append(r.c.Alerts, r.c.Alerts[i]), len(r.c.Alerts)
	}
	r.c.Alerts[i].Args = []string{r.keep(find("value", c.set))[0].Value}
}

// setup reads CLUSTER NODE [addr=ADDRESS]... with groups of options behind; in pcs 0.9 the name is an option.
func (r *pcsCommands) setup(c *call) {
	words, name := c.args, c.options["--name"]
	if name == "" {
		name, words = words[0], words[1:]
		if !slices.ContainsFunc(words, func(w string) bool { return w == "udp" || w == "udpu" || strings.HasPrefix(w, "cipher=") }) {
			r.encrypted("the default of pcs cluster setup", r.at(c.line))
		}
	}
	r.take("--name", name)
	if value := c.options["--encryption"]; value == "0" || value == "1" {
		r.take("--encryption", value, "--encryption="+value)
		r.totemEncryption(Settings{{Name: "secauth", Value: value, At: r.at(c.line)}})
	}
	r.c.Properties = append(r.c.Properties, Setting{Name: "cluster-name", Value: name, At: r.at(c.line)})
	links := 0 // of this node
	for i, w := range words {
		if slices.Contains(setupSections, w) {
			r.setupOptions(words[i:], c.line)
			return
		}
		r.take(w)
		if addr, ok := strings.CutPrefix(w, "addr="); ok {
			r.address(links, addr, c.line)
			links++
			continue
		}
		node, second, twoLinks := strings.Cut(w, ",")
		if r.node(node, c.line); twoLinks {
			r.address(0, node, c.line)
			r.address(1, second, c.line)
		}
		links = 0
	}
}

var setupSections = []string{"transport", "totem", "quorum", "link", "compression", "crypto"}

// setupOptions reads the groups of options after the nodes of "pcs cluster setup".
func (r *pcsCommands) setupOptions(words []string, line int) {
	section := ""
	for _, w := range words {
		switch s, ok := r.setting(w, line); {
		case slices.Contains(setupSections, w):
			section = w
		case section == "transport" && slices.Contains([]string{"knet", "udp", "udpu"}, w), w == "cipher=none":
		case ok && section == "crypto" && s.Name == "cipher":
			r.encrypted("crypto cipher", s.At)
		case ok && section == "totem":
			(&corosync{intake: r.intake}).section("totem", Settings{s}, line)
		case ok && section == "quorum":
			r.quorumOption(s)
		default:
			continue
		}
		r.take(w)
	}
}

// address adds the address of a node on a link, counted from 0.
func (in *intake) address(link int, addr string, line int) {
	for len(in.c.Links) <= link {
		in.c.Links = append(in.c.Links, Link{What: "link " + strconv.Itoa(len(in.c.Links)), At: in.at(line)})
	}
	in.c.Links[link].Addrs = append(in.c.Links[link].Addrs, addr)
}
