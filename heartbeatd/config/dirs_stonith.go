package config

import (
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/fence"
)

// setStonith handles the cluster's device: type and file with parameters.
func setStonith(p *haParser, d *Directive, rest token) {
	args := words(rest.text, " \t", rest.col)
	if len(args) == 0 {
		p.fail(rest, "stonith has no device type", "write stonith "+d.Syntax, "ERROR: No Stonith type given")
		return
	}
	if !p.stonithType(args[0]) {
		return
	}
	var file token
	if len(args) > 1 {
		file = args[1]
	}
	if file.text == "" || p.env.FileAt(file.text, Regular).Kind == NoFile {
		p.fail(file, fmt.Sprintf("stonith %s: cannot open the parameter file %q", args[0].text, file.text), "write stonith "+d.Syntax,
			"ERROR: glib: Cannot open "+file.text, "ERROR: Invalid Stonith config file ["+file.text+"]")
		return
	}
	s := StonithSpec{Host: "*", Type: strings.TrimPrefix(args[0].text, agentPrefix), File: file.text, Pos: p.pos(args[0])}
	names := p.env.stonithNames(s.Type)
	var params []fence.Param
	if p.env.ReadFile != nil {
		data, err := p.env.ReadFile(file.text)
		if err != nil {
			p.fail(file, fmt.Sprintf("stonith %s: the parameter file %q cannot be read: %v", s.Type, file.text, err), "check the permissions of the file",
				"ERROR: glib: Cannot open "+file.text, "ERROR: Invalid Stonith config file ["+file.text+"]")
			return
		}
		var line int
		if params, line, err = fence.ReadFile(s.Type, names, string(data)); err != nil {
			p.add(Finding{Level: Fail, Refuse: true, Pos: Pos{File: file.text, Line: line}, Text: err.Error(),
				Remedy:   fmt.Sprintf("correct this parameter file, which line %d of %s refers to", p.line, p.file),
				Original: []string{"ERROR: Invalid Stonith config file [" + file.text + "]"}})
			return
		}
		p.quoted[p.line] = strings.ContainsAny(string(data), `"'`)
		for i, l := range strings.Split(string(data), "\n") {
			if !strings.HasPrefix(strings.TrimSpace(l), "#") {
				p.keptQuotes(s.Type, fence.Words(l), func(fence.Word) Pos { return Pos{File: file.text, Line: i + 1} })
			}
		}
	}
	s.Device = fence.New(s.Type, s.Host, params, names, p.ability(s.Type))
	s.Device.FromFile = true
	p.addStonith(s)
}

// agentPrefix is how cluster-glue calls the agents of fence-agents.
const agentPrefix = "rhcs/"

// ability asks an agent what it can do.
func (p *haParser) ability(typ string) func() fence.Ability {
	if p.env.FenceAgent == nil {
		return nil
	}
	return func() fence.Ability { return p.env.FenceAgent(typ) }
}

// setStonithHost handles a device as seen from a host. A line for another host
// is not even checked, since its device may not be known here.
func setStonithHost(p *haParser, d *Directive, rest token) {
	args := words(rest.text, " \t", rest.col)
	if len(args) == 0 {
		p.fail(rest, "stonith_host has no host", "write stonith_host "+d.Syntax, "ERROR: No Stonith hostname argument given")
		return
	}
	host := strings.ToLower(args[0].text)
	if host != "*" && host != p.ha.Node {
		return
	}
	if len(args) == 1 {
		p.fail(args[0], "stonith_host "+args[0].text+" has no device type", "write stonith_host "+d.Syntax, "ERROR: No Stonith type given")
		return
	}
	if !p.stonithType(args[1]) {
		return
	}
	s := StonithSpec{Host: host, Type: strings.TrimPrefix(args[1].text, agentPrefix), Pos: p.pos(args[1])}
	written := fence.Words(rest.text)
	written = written[min(2, len(written)):]
	for _, w := range written {
		s.Params = append(s.Params, w.Text)
	}
	p.quoted[p.line] = strings.ContainsAny(rest.text, `"'`)
	written = slices.DeleteFunc(written, func(w fence.Word) bool { return showable(d, w.Text, 2) }) // explain reports these.
	p.keptQuotes(s.Type, written, func(w fence.Word) Pos { return p.pos(token{col: rest.col + w.Offset}) })
	if len(s.Params) == 0 && s.Type != "suicide" {
		p.fail(args[1], fmt.Sprintf("stonith_host: device type %q has no parameters", s.Type), "`stonith -t "+s.Type+" -n` lists the parameters",
			"ERROR: Invalid Stonith configuration parameter []")
		return
	}
	names := p.env.stonithNames(s.Type)
	var params []fence.Param
	if len(s.Params) > 0 {
		var err error
		if params, err = fence.Read(s.Type, names, rest.text[args[2].col-rest.col:]); err != nil {
			remedy := "`stonith -t " + s.Type + " -n` lists the parameters"
			if fence.Agent(s.Type) {
				remedy = `put a value with spaces in quotes, as in password="a b"; "man ` + s.Type + `" lists the parameters`
			}
			p.fail(args[2], "stonith_host: "+err.Error(), remedy)
			return
		}
	}
	s.Device = fence.New(s.Type, host, params, names, p.ability(s.Type))
	p.addStonith(s)
}

func (p *haParser) stonithType(a token) bool {
	if p.env.StonithType == nil || p.env.StonithType(a.text) {
		return true
	}
	remedy := "`stonith -L` lists the types that are installed"
	if p.env.StonithTypes != nil {
		if near := Nearest(a.text, p.env.StonithTypes()); near != "" {
			remedy = fmt.Sprintf("did you mean %q?", near)
		}
	}
	p.fail(a, fmt.Sprintf("there is no fence device type %q", a.text), remedy, "ERROR: Invalid Stonith type ["+a.text+"]")
	return false
}

// addStonith keeps all devices in order: they are tried one after the other.
// The original forgets all but the last.
func (p *haParser) addStonith(s StonithSpec) {
	if n := len(p.ha.Stonith); n > 0 {
		prev := p.ha.Stonith[n-1]
		p.add(Finding{Level: Info, Pos: s.Pos, Text: fmt.Sprintf(
			"this fence device is used in addition to the %s in line %d; if both can fence the same node, one is the fallback for the other (Heartbeat 3.0.6 would use only the last device)", prev.Type, prev.Pos.Line)})
	}
	p.deviceProblems(s)
	p.ha.Stonith = append(p.ha.Stonith, s)
}
