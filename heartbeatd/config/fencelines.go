package config

import (
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/fence"
)

// CommentStart returns the offset at which the comment of a line of ha.cf or haext.cf starts, or len(line) if there is
// none. Only stonith_host, monitor and alert lines can have a # in a quoted value.
func CommentStart(line string) int {
	first := strings.TrimLeft(line, " \t")
	if i := strings.IndexAny(first, " \t"); i > 0 && strings.EqualFold(first[:i], "stonith_host") {
		return fence.CommentStart(line)
	} else if i > 0 && hasCommand(first[:i]) {
		return commandCommentStart(line)
	}
	if i := strings.IndexByte(line, '#'); i >= 0 {
		return i
	}
	return len(line)
}

// cutInsideWord warns about a # that directly follows a value of a directive with free text. Such a # is usually part of
// a password or a path. The finding does not show the value.
func (p *haParser) cutInsideWord(d *Directive, line string) {
	at := CommentStart(line)
	if !d.Whole || at == len(line) || at == 0 || isBlank(line[at-1]) {
		return
	}
	remedy := "write a space before a comment"
	if d.Name == "stonith_host" {
		remedy = `put the value in quotes, as in password="a#b", or ` + remedy
	}
	p.warn(token{col: at + 1}, d.Name+": the # inside a word starts a comment, so the rest of the line is ignored", remedy)
}

// plainWords are the words of a stonith_host line in which a quote may be a mistake. The other words are empty.
func plainWords(rest token) (out []token) {
	all := fence.Words(rest.text)
	for _, w := range all {
		if w.Quoted && (len(all) < 2 || !w.KeepsQuotes(strings.TrimPrefix(all[1].Text, agentPrefix))) {
			w.Text = ""
		}
		out = append(out, token{w.Text, rest.col + w.Offset})
	}
	return out
}

// keptQuotes warns about values that look quoted, but whose quotes reach the device.
func (p *haParser) keptQuotes(typ string, words []fence.Word, pos func(fence.Word) Pos) {
	for _, w := range words {
		if name, _, _ := strings.Cut(w.Text, "="); w.KeepsQuotes(typ) {
			p.add(Finding{Level: Warn, Pos: pos(w), Text: "the quotes around the value of " + name + " are passed to the device as part of the value",
				Remedy: "remove the quotes unless they belong to the value: only a value with a space or a # needs quotes"})
		}
	}
}

// deviceProblems reports what is wrong with a device's parameters or actions. None of it refuses the start: a cluster
// that runs with a warning is better than one that stays down after an upgrade.
func (p *haParser) deviceProblems(s StonithSpec) {
	levels := [...]Level{fence.Notice: Info, fence.Ignored: Warn, fence.Fatal: Fail}
	for _, problem := range s.Device.Problems() {
		p.add(Finding{Level: levels[problem.Severity], Pos: s.Pos, Text: problem.Text, Remedy: problem.Remedy})
	}
	if p.env.StonithLacks == nil {
		return
	}
	if part := p.env.StonithLacks(s.Type); part != "" {
		p.add(Finding{Level: Fail, Pos: s.Pos, Text: "the fence device " + s.Type + " cannot be used: " + part + " is not installed",
			Remedy: "install the package cluster-glue"})
	}
}

// mayHaveStarted reports whether the device names its nodes in a syntax that older releases read differently. They may
// have started with it, so a mistake in it must not refuse the start.
func (p *haParser) mayHaveStarted(s StonithSpec) bool {
	if !fence.Agent(s.Type) {
		return false
	}
	return p.quoted[s.Pos.Line] || slices.ContainsFunc(s.Device.Params, func(p fence.Param) bool {
		return p.Name == "pcmk_host_map" && strings.ContainsAny(p.Value, `=,\`)
	})
}

// FencingConfigured reports whether ha.cf has a fence device for any node.
func (h *HA) FencingConfigured() bool {
	return len(h.Stonith) > 0 || slices.ContainsFunc(h.Statements, func(s Statement) bool { return s.Name == "stonith_host" })
}

// PeersCanFence reports whether another node with the same ha.cf may be able to fence this node. devices are this node's
// devices with their lists. The answer is yes where only the other node can know.
func (h *HA) PeersCanFence(devices []fence.Device) bool {
	for _, peer := range h.Nodes {
		if peer == h.Node {
			continue
		}
		view := fence.Cluster{Self: peer, Nodes: h.Nodes}
		unknown := func(d fence.Device) bool {
			_, doubt := view.Targets(d)
			return d.FromFile || doubt == fence.Ask // Each node has its own parameter file.
		}
		if view.CanFence(h.Node, devices) || slices.ContainsFunc(devices, unknown) ||
			slices.ContainsFunc(h.Statements, func(s Statement) bool { return h.lineMayFenceUs(s, peer) }) {
			return true
		}
	}
	return false
}

// lineMayFenceUs reports whether s is a stonith_host line for peer that does not name only other nodes.
func (h *HA) lineMayFenceUs(s Statement, peer string) bool {
	if s.Name != "stonith_host" {
		return false
	}
	words := fence.Words(s.Args[0])
	if len(words) < 3 || !strings.EqualFold(words[0].Text, peer) {
		return false
	}
	typ := strings.TrimPrefix(words[1].Text, agentPrefix)
	params, _ := fence.Read(typ, nil, s.Args[0][words[2].Offset:])
	d := fence.New(typ, peer, params, nil, nil)
	names := func(node string) bool {
		return slices.ContainsFunc(d.Outlets, func(o fence.Outlet) bool { return strings.EqualFold(o.Host, node) })
	}
	return !d.Passive() && (names(h.Node) || !slices.ContainsFunc(h.Nodes, names))
}
