package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/catalog/ipaddr"
	"example.org/classicha.git/internal/filetext"
)

// Haresources is the file haresources: the groups in the order in which they
// are started.
type Haresources struct {
	File   string
	Groups []Group

	mirrorOf map[string]string // This has the DRBD resources of the devices that the groups name.
}

// Group is one logical line: a node and what it normally runs.
type Group struct {
	Home      string // node in lower case
	Key       string // the second word; names the group on the wire and to the scripts
	Resources []Resource
	Pos       Pos
	Name      string // from the directive group of haext.cf; empty if there is none
}

// Line is the group as the original prints it: its words separated by blanks.
func (g Group) Line() string {
	words := []string{g.Home}
	for _, r := range g.Resources {
		words = append(words, r.Raw)
	}
	return strings.Join(words, " ")
}

// MissingHaresources is the finding for a haresources that cannot be read.
func MissingHaresources(name string, err error) Findings {
	return missingFile(StageResources, "resources", name, err, "copy the file from the peer, or create an empty one")
}

// groupWord is a word of haresources with its place.
type groupWord struct {
	text string
	pos  Pos

	place filetext.Place // of its first byte
}

type haresParser struct {
	file, orig string
	nodes      []string
	env        *Env
	found      Findings
	logical    [][]groupWord // words of each group, node first
	missing    map[string]bool
	before     string // the word in front of the one that is read
}

// ParseHaresources reads haresources as ResourceManager does, with the daemon's
// check that every line begins with a node (heartbeat-config 5). nodes are
// those of ha.cf, in lower case.
//
// Forgiven with a warning: lines that go on without a backslash (they begin
// with something that is clearly a resource), a blank before "::", script names
// in other letter case, IPv6 addresses, CR LF and a byte-order mark. A script
// that does not exist is a failure but does not refuse the start, as in the
// original: the other groups can still be served.
func ParseHaresources(name string, data []byte, nodes []string, env Env) (*Haresources, Findings) {
	p := &haresParser{file: plainName(name), orig: origName(name), nodes: nodes, env: &env, missing: map[string]bool{}}
	p.lines(data)
	h := &Haresources{File: p.file}
	for _, line := range p.logical {
		if g, ok := p.group(line); ok {
			h.Groups = append(h.Groups, g)
		}
	}
	p.checkKeys(h)
	h.describe(&env)
	if len(nodes) > 2 && len(h.Groups) > 0 {
		p.add(Finding{Level: Warn, Pos: Pos{File: p.file},
			Text:   fmt.Sprintf("%d nodes share these groups, but Heartbeat 3.0.6 supports only two: it would start the groups of a dead node on every surviving node", len(nodes)),
			Remedy: "run heartbeatd on all nodes, so that only one node takes over each group, or use two nodes"})
	}
	return h, p.found
}

func (p *haresParser) add(f Finding) {
	f.Stage = StageResources
	p.found = append(p.found, f)
}

func (p *haresParser) warn(pos Pos, text, remedy string) {
	p.add(Finding{Level: Warn, Pos: pos, Text: text, Remedy: remedy})
}

func (p *haresParser) isNode(word string) bool {
	return slices.Contains(p.nodes, strings.ToLower(word))
}

// lines joins physical lines to logical ones.
func (p *haresParser) lines(data []byte) {
	lines, found := readLines(p.file, data, filetext.Words, StageResources, 0)
	p.found = append(p.found, found...)
	crSeen := false
	open, refused := false, false // open: the line before ended in a backslash
	for _, l := range lines {
		if l.CR && !crSeen {
			crSeen = true
			p.warn(Pos{File: p.file, Line: l.Num}, "lines end in CR LF, which was read as LF", "convert the file to Unix line endings: Heartbeat 3.0.6 passes the CR to the scripts")
		}
		text, _, comment := strings.Cut(l.text, "#")
		trimmed := strings.TrimRight(text, " \t\r")
		body, continues := strings.CutSuffix(trimmed, "\\")
		pos := Pos{File: p.file, Line: l.Num}
		if continues && (trimmed != strings.TrimRight(text, "\r") || comment) {
			p.warn(Pos{p.file, l.Num, l.column(len(body) + 1)}, "the backslash is not the last character of the line, but was read as a line continuation",
				"remove everything after the backslash: Heartbeat 3.0.6 does not continue this line")
		}
		ws := words(body, " \t\r", 1)
		wasOpen := open
		open = continues && (open || len(ws) > 0)
		if len(ws) == 0 {
			continue
		}
		var line []groupWord
		for _, w := range ws {
			pos.Col = l.column(w.col)
			line = append(line, groupWord{w.text, pos, filetext.Place{Line: l.Num, Offset: w.col - 1}})
		}
		switch {
		case wasOpen && len(p.logical) > 0 && !refused:
			p.extend(line)
		case wasOpen && refused:
		case p.isNode(line[0].text):
			p.logical = append(p.logical, line)
			refused = false
		case len(p.logical) > 0 && !refused && p.looksLikeResource(line):
			p.warn(line[0].pos, fmt.Sprintf("%q is not a node; the line was read as a continuation of line %d", line[0].text, p.last()[0].pos.Line),
				"end the previous line with a backslash: Heartbeat 3.0.6 refuses to start otherwise")
			p.extend(line)
		default:
			refused = true
			p.badNode(line)
		}
	}
}

func (p *haresParser) last() []groupWord { return p.logical[len(p.logical)-1] }

func (p *haresParser) extend(line []groupWord) {
	p.logical[len(p.logical)-1] = append(p.last(), line...)
}

// looksLikeResource decides whether a line that begins with no node can only go
// on with the line above. A misspelt node name must not end up as a resource.
func (p *haresParser) looksLikeResource(line []groupWord) bool {
	first := line[0].text
	if strings.Contains(first, "::") || ipaddr.LooksLikeIPv4(first) || len(line) > 1 && strings.HasPrefix(line[1].text, "::") {
		return true
	}
	name, _ := p.scriptName(first)
	return name != ""
}

func (p *haresParser) badNode(line []groupWord) {
	w := line[0]
	var original []string
	if !p.found.Refused() { // the original stops at the first
		original = []string{"ERROR: Bad nodename in " + p.orig + " [" + w.text + "]"}
	}
	remedy := "the line must begin with one of: " + strings.Join(p.nodes, " ")
	if !isNameLetter(rune(w.text[0])) || w.text[0] == '-' {
		remedy += "; a comment begins with #"
	}
	lower := strings.ToLower(w.text)
	head := lower[:max(0, strings.IndexFunc(lower, func(c rune) bool { return !isNameLetter(c) }))]
	switch {
	case len(p.nodes) == 0:
		remedy = "add node lines to ha.cf first"
	case len(line) > 1 && p.isNode(line[1].text):
		remedy = "begin the line with " + line[1].text
	case p.isNode(head) && len(head)+1 < len(lower):
		remedy = fmt.Sprintf("put only a space after %s", head)
	}
	short, _, _ := strings.Cut(lower, ".")
	for _, n := range p.nodes {
		if nShort, _, _ := strings.Cut(n, "."); nShort == short || Nearest(lower, []string{n}) != "" {
			remedy = "write " + n + " as in ha.cf"
			break
		}
	}
	p.add(Finding{Level: Fail, Refuse: true, Pos: w.pos, Text: fmt.Sprintf("%q is neither a node in ha.cf nor a resource that could continue the previous line", w.text),
		Remedy: remedy, Original: original})
}

// group turns the words of a logical line into a group.
func (p *haresParser) group(line []groupWord) (Group, bool) {
	g := Group{Home: strings.ToLower(line[0].text), Pos: line[0].pos}
	joined := p.join(line[1:])
	// A backslash that is still at the end would join the next group when printed.
	for n := len(joined); n > 0 && strings.HasSuffix(joined[n-1].text, "\\"); n = len(joined) {
		if joined[n-1].text = strings.TrimRight(joined[n-1].text, "\\"); joined[n-1].text == "" {
			joined = joined[:n-1]
		}
	}
	for i, w := range joined {
		p.before = joined[max(i-1, 0)].text
		if r, ok := p.resource(w); ok {
			g.Resources = append(g.Resources, r)
		}
	}
	if len(g.Resources) == 0 {
		p.warn(g.Pos, fmt.Sprintf("the line of %s has no resource and was ignored", g.Home), "add resources or remove the line")
		return g, false
	}
	g.Key = g.Resources[0].Raw
	return g, true
}

// resource reads one word.
func (p *haresParser) resource(w groupWord) (Resource, bool) {
	r := Resource{Raw: w.text, Pos: w.pos}
	if strings.ContainsAny(w.text, "\"'") {
		p.warn(w.pos, fmt.Sprintf("%s: haresources has no quoting, so the quotes are part of the word", w.text), "write the argument without quotes and spaces")
	} else if bare := strings.TrimRight(w.text, ",;"); bare != w.text && bare != "" {
		p.warn(w.pos, fmt.Sprintf("%s: the %s at the end is part of the word", w.text, w.text[len(bare):]), "write "+bare)
	}
	switch head, _, _ := strings.Cut(w.text, "::"); {
	case ipaddr.LooksLikeIPv4(w.text):
		_, r.Args, _ = splitResource(catalog.IPaddr + "::" + w.text)
		r.Script = catalog.IPaddr
	case catalog.IsIPv6Word(w.text):
		p.warn(w.pos, fmt.Sprintf("%s was read as IPv6addr::%s", w.text, w.text), "write IPv6addr::"+w.text+": Heartbeat 3.0.6 accepts the short form only for IPv4")
		r.Script, r.Args = catalog.IPv6addr, []string{w.text}
	case head == "":
		p.add(Finding{Level: Fail, Pos: w.pos, Text: fmt.Sprintf("%q has no script before the \"::\"", w.text), Remedy: "write SCRIPT::ARGUMENT"})
		return r, false
	default:
		var sixes []string
		r.Script, r.Args, sixes = splitResource(w.text)
		for _, six := range sixes {
			p.warn(w.pos, fmt.Sprintf("%s: %s was read as one IPv6 address", r.Script, six), "run heartbeatd on all nodes: Heartbeat 3.0.6 would split the address at \"::\"")
		}
	}
	p.findScript(&r)
	p.twoInOne(r)
	return r, true
}

// scriptName finds the script that a word names: as written, or in other
// letter case. known is false if nothing is known about scripts.
func (p *haresParser) scriptName(name string) (found string, known bool) {
	if p.env.Script == nil {
		return "", false
	}
	if _, ok := p.env.Script(name); ok {
		return name, true
	}
	for _, s := range p.env.scripts() {
		if strings.EqualFold(s, name) {
			return s, true
		}
	}
	return "", true
}

// knownScripts are names from the world of Heartbeat, for suggestions where
// the machine has nothing near.
var knownScripts = catalog.Classic()

// findScript corrects the letter case of a script's name and complains about
// one that does not exist (each name once).
func (p *haresParser) findScript(r *Resource) {
	name, known := p.scriptName(r.Script)
	switch {
	case !known || name == r.Script:
	case name != "":
		p.warn(r.Pos, fmt.Sprintf("there is no script %q; %q is used instead", r.Script, name), "write "+name)
		r.Script = name
	case !p.missing[r.Script]:
		p.missing[r.Script] = true
		text := fmt.Sprintf("there is no resource script %q: starting the group would fail", r.Script)
		dir := cmp.Or(p.env.ScriptDir, HADir+"/"+ResourceDirName)
		remedy := "install it in " + dir + " or /etc/init.d, make it executable, or correct the name"
		if meant := p.meant(r); meant != "" {
			remedy = meant
		} else if near := Nearest(r.Script, p.env.scripts()); near != "" {
			remedy = fmt.Sprintf("did you mean %q? That script is installed", near)
		} else if near := Nearest(r.Script, knownScripts); near != "" && near != r.Script {
			remedy = fmt.Sprintf("did you mean %q? That script is not installed either", near)
		}
		path := dir + "/" + r.Script
		if p.env.FileAt(path, NoFile).Kind == Regular {
			text, remedy = fmt.Sprintf("the resource script %s is not executable: starting the group would fail", path), "chmod 755 "+path
		}
		p.add(Finding{Level: Fail, Pos: r.Pos, Text: text, Remedy: remedy})
	}
}
