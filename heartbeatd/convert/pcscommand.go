package convert

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/internal/filetext"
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
	{"resource group add", 2, func(r *pcsCommands, c *call) { r.toGroup(c.args[0], c.plain()[1:], c) }},
	{"resource clone", 1, func(r *pcsCommands, c *call) { r.clone("clone", c.args[0], c.args[1:], c.line) }},
	{"resource promotable", 1, func(r *pcsCommands, c *call) { r.clone("promotable", c.args[0], c.args[1:], c.line) }},
	{"resource master", 1, (*pcsCommands).master},
	{"resource meta", 1, (*pcsCommands).meta},
	{"resource defaults", 1, func(r *pcsCommands, c *call) { r.c.Defaults = append(r.c.Defaults, c.set...) }},
	{"resource op defaults", 1, func(r *pcsCommands, c *call) { r.c.Operations = append(r.c.Operations, c.set...) }},
	{"resource bundle", 1, func(r *pcsCommands, c *call) { r.leave(c.line, "resource bundle", unknownThings["bundle"]) }},
	{"property set", 1, func(r *pcsCommands, c *call) { r.c.Properties = append(r.c.Properties, c.set...) }},
	{"constraint location", 2, (*pcsCommands).location},
	{"constraint colocation set", 1, func(r *pcsCommands, c *call) { r.ofSets("colocation", c) }},
	{"constraint order set", 1, func(r *pcsCommands, c *call) { r.ofSets("order", c) }},
	{"constraint colocation add", 3, (*pcsCommands).colocation},
	{"constraint order", 3, (*pcsCommands).order},
	{"constraint ticket", 1, func(r *pcsCommands, c *call) { r.leave(c.line, "constraint ticket", unknownThings["ticket"]) }},
	{"stonith level add", 3, (*pcsCommands).level},
	{"alert create", 1, func(r *pcsCommands, c *call) {
		r.c.Alerts = append(r.c.Alerts, Alert{Program: c.set.Get("path"), What: named("alert", c.set.Get("id")), At: r.at(c.line)})
	}},
	{"alert recipient add", 1, (*pcsCommands).recipient},
	{"cluster setup", 1, (*pcsCommands).setup},
	{"quorum device add", 2, func(r *pcsCommands, c *call) {
		if i := slices.Index(c.args, "model"); i >= 0 && i+1 < len(c.args) {
			r.quorumDevice(c.args[i+1], r.settings(c.args[i:], c.line), c.line)
		}
	}},
	{"quorum update", 1, func(r *pcsCommands, c *call) {
		for _, s := range c.set {
			r.quorumOption(s)
		}
	}},
}

// pcsChanges are words of commands after which what was made before looks different.
var pcsChanges = []string{"update", "delete", "remove", "disable", "unclone", "ungroup", "move", "ban", "op", "unset"}

// commandAt is where the arguments of pcs begin, -1 if it is not called.
func commandAt(words []string) int {
	for i, w := range words {
		if path.Base(w) == "pcs" && i+1 < len(words) {
			return i + 1
		}
		if w != "sudo" && !strings.HasSuffix(w, "#") && !strings.HasSuffix(w, "$") && !strings.HasPrefix(w, "[") { // a prompt
			break
		}
	}
	return -1
}

// isCommand reports whether a line makes something; "pcs config" may stand above what it has printed.
func isCommand(words []string) bool {
	i := commandAt(words)
	if i < 0 {
		return false
	}
	words = slices.DeleteFunc(slices.Clone(words[i:]), func(w string) bool { return strings.HasPrefix(w, "-") })
	return slices.ContainsFunc(pcsVerbs, func(v pcsVerb) bool { return v.is(words) })
}

// pcsTakes are options of pcs with a value of their own.
var pcsTakes = []string{"-f", "--group", "--before", "--after", "--name", "--corosync_conf"}

func (r *pcsCommands) read(lines []filetext.Line) {
	for _, s := range statements(lines, ";&|", true) {
		i := commandAt(s.words)
		if i < 0 {
			continue // another command of the script
		}
		c := &call{line: s.line, options: map[string]string{}}
		for args := s.words[i:]; len(args) > 0; args = args[1:] {
			name, value, given := strings.Cut(args[0], "=")
			switch {
			case !strings.HasPrefix(name, "-") || name == "-":
				c.args = append(c.args, args[0])
				continue
			case slices.Contains(pcsTakes, name) && !given && len(args) > 1:
				args = args[1:]
				value = args[0]
			}
			c.options[name] = value
		}
		r.do(c)
	}
}

func (r *pcsCommands) do(c *call) {
	for _, v := range pcsVerbs {
		if !v.is(c.args) {
			continue
		}
		if c.args = c.args[len(strings.Fields(v.words)):]; len(c.args) < v.needs {
			r.leave(c.line, "pcs "+v.words, "it needs more arguments")
			return
		}
		c.set = r.settings(c.args, c.line)
		v.read(r, c)
		return
	}
	if len(c.args) > 1 && slices.Contains(pcsChanges, c.args[1]) {
		r.leave(c.line, "pcs "+c.args[0]+" "+c.args[1], `commands that change what is there are not played through; give the output of "pcs config"`)
	}
}

// create reads ID TYPE [NAME=VALUE...] [op ACTION ...] [meta ...] [clone|promotable|master ...].
func (r *pcsCommands) create(c *call, class string) {
	x := &Resource{ID: c.args[0], What: "resource " + c.args[0], At: r.at(c.line)}
	if x.agentName(c.args[1]); class != "" {
		x.Class, x.Provider, x.Type = class, "", c.args[1]
	}
	section, group := "", c.options["--group"]
	var clone []string
	for i := 2; i < len(c.args) && clone == nil; i++ {
		w := c.args[i]
		set, ok := r.setting(w, c.line)
		switch {
		case ok && section == "":
			x.Params = append(x.Params, set)
		case ok && section == "meta":
			x.Meta = append(x.Meta, set)
		case ok && len(x.Operations) > 0:
			last := &x.Operations[len(x.Operations)-1]
			last.Options = append(last.Options, set)
		case ok:
		case w == "clone" || w == "promotable" || w == "master":
			clone = c.args[i:]
		case w == "group" && i+1 < len(c.args):
			i++
			group = c.args[i]
		case w == "bundle":
			r.leave(c.line, x.What, unknownThings["bundle"])
			return
		case w == "op" || w == "meta":
			section = w
		case section == "op":
			x.Operations = append(x.Operations, Operation{Name: w, What: "op " + w, At: x.At})
		}
	}
	if _, off := c.options["--disabled"]; off {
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
	i := slices.IndexFunc(r.c.Groups, func(g *Group) bool { return g.ID == id })
	if i < 0 {
		r.c.Groups = append(r.c.Groups, &Group{ID: id, Members: members, What: "group " + id, At: r.at(c.line)})
		return
	}
	g := r.c.Groups[i]
	at := len(g.Members)
	if n := slices.Index(g.Members, c.options["--before"]); n >= 0 {
		at = n
	} else if n := slices.Index(g.Members, c.options["--after"]); n >= 0 {
		at = n + 1
	}
	g.Members = slices.Insert(g.Members, at, members...)
}

// clone adds one. words are its name, if it has one, and its settings.
func (r *pcsCommands) clone(kind, of string, words []string, line int) {
	c := &Clone{ID: of + "-clone", Of: of, At: r.at(line), Meta: r.settings(words, line)}
	if kind == "master" {
		c.ID = of + "-master"
	}
	if len(words) > 0 && !strings.Contains(words[0], "=") && words[0] != "meta" {
		c.ID = words[0]
	}
	c.What, c.Promoted = "clone "+c.ID, kind != "clone" || c.Meta.Is("promotable")
	if slices.ContainsFunc(r.c.Clones, func(o *Clone) bool { return o.Of == of }) { // else two groups would want one disk
		r.leave(line, c.What, of+" has a clone already")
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

func (r *pcsCommands) meta(c *call) {
	for _, x := range r.c.Resources {
		if x.ID == c.args[0] {
			x.Meta = append(x.Meta, c.set...)
			return
		}
	}
	for _, g := range r.c.Groups {
		if g.ID == c.args[0] {
			g.Meta = append(g.Meta, c.set...)
			return
		}
	}
	r.leave(c.line, "resource meta "+c.args[0], "there is no such resource above it")
}

// level reads INDEX NODE DEVICE...
func (r *pcsCommands) level(c *call) {
	if words := c.plain(); len(words) > 2 {
		if index, err := strconv.Atoi(words[0]); err == nil {
			r.c.Levels = append(r.c.Levels, Level{index, strings.Split(strings.Join(words[2:], ","), ","), r.at(c.line)})
		}
	}
}

func (r *pcsCommands) recipient(c *call) {
	for i, a := range r.c.Alerts {
		if a.What == named("alert", c.args[0]) && len(a.Args) == 0 {
			r.c.Alerts[i].Args = []string{c.set.Get("value")}
			return
		}
	}
}

// setup reads CLUSTER NODE [addr=ADDRESS]... with groups of options behind; in pcs 0.9 the name is an option.
func (r *pcsCommands) setup(c *call) {
	words, name := c.args, c.options["--name"]
	if name == "" {
		name, words = words[0], words[1:]
	}
	r.c.Properties = append(r.c.Properties, Setting{Name: "cluster-name", Value: name, At: r.at(c.line)})
	links := 0 // of this node
	for _, w := range words {
		if slices.Contains([]string{"transport", "totem", "quorum", "link", "compression", "crypto"}, w) {
			break
		}
		addr, ok := strings.CutPrefix(w, "addr=")
		if !ok {
			r.node(strings.SplitN(w, ",", 2)[0], c.line)
			links = 0
			continue
		}
		r.address(links, addr, c.line)
		links++
	}
}

// address adds the address of a node on a link, counted from 0.
func (in *intake) address(link int, addr string, line int) {
	for len(in.c.Links) <= link {
		in.c.Links = append(in.c.Links, Link{What: "link " + strconv.Itoa(len(in.c.Links)), At: in.at(line)})
	}
	in.c.Links[link].Addrs = append(in.c.Links[link].Addrs, addr)
}
