package config

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/internal/filetext/typed"
)

// This file is the directives of haext.cf that say when and where groups go: failback_delay,
// wait_for_peer and prefer.

// Forever is wait_for_peer forever.
const Forever = typed.Longest

// waitForPeer reads a time, or forever.
func waitForPeer(e *Ext, v string) string {
	if v == "forever" {
		e.WaitForPeer = Forever
		return ""
	}
	if _, ok := parseExtTime(v); !ok {
		return fmt.Sprintf("%q is not a valid time (examples: 10m, forever)", v)
	}
	return extTime(func(e *Ext) *time.Duration { return &e.WaitForPeer }, 0)(e, v)
}

// PreferLine is a line "prefer" of haext.cf.
type PreferLine struct {
	Pos   Pos
	Group Word // its key, or HOME/KEY
	Nodes []Word
	Only  bool
}

// Prefer is where a group goes when its home cannot have it.
type Prefer struct {
	Group int // index in Haresources.Groups
	Nodes []string
	Only  bool // and nowhere else
}

func parsePrefer(e *Ext, word, rest token, at func(token) Pos) ([]string, Findings) {
	var fs Findings
	fail := func(t token, text, remedy string) {
		fs = append(fs, Finding{Level: Fail, Refuse: true, Stage: StageExt, Pos: at(t), Text: "prefer: " + text, Remedy: remedy})
	}
	l := PreferLine{Pos: at(word)}
	args := []string{}
	for i, w := range words(rest.text, " \t", rest.col) {
		switch lower := strings.ToLower(w.text); {
		case i == 0:
			l.Group = Word{w.text, at(w)}
			args = append(args, w.text)
			continue
		case l.Only:
			fail(w, fmt.Sprintf("%q is not expected after \"only\"", w.text), "put \"only\" at the end of the line")
		case lower == "only":
			l.Only = true
			args = append(args, lower)
		case slices.ContainsFunc(l.Nodes, func(n Word) bool { return n.Text == lower }):
			fail(w, lower+" is named twice", "remove one of them")
		default:
			l.Nodes = append(l.Nodes, Word{lower, at(w)})
			args = append(args, lower)
		}
	}
	if l.Group.Text == "" || len(l.Nodes) == 0 && !l.Only {
		fail(rest, "a group and at least one node are required", "write prefer GROUP NODE..., and add \"only\" if no other node may run the group")
	}
	if len(fs) > 0 {
		return nil, fs
	}
	e.Prefer = append(e.Prefer, l)
	return args, nil
}

// resolvePrefer finds the groups and nodes of the lines "prefer".
func resolvePrefer(e *Ext, h *Haresources, nodes []string) (out []Prefer, found Findings) {
	say := func(level Level, at Pos, text, remedy string) {
		found = append(found, Finding{Level: level, Refuse: level == Fail, Stage: StageResources, Pos: at, Text: "prefer: " + text, Remedy: remedy})
	}
	lines := map[int]Pos{}
	for _, l := range e.Prefer {
		groups := h.groupsCalled(l.Group.Text)
		if len(groups) == 0 {
			say(Fail, l.Group.Pos, fmt.Sprintf("%q is neither the name nor the first resource of a group", l.Group.Text), h.listGroups())
			continue
		}
		g := groups[0]
		if len(groups) > 1 {
			var names []string
			for _, o := range groups {
				names = append(names, h.Groups[o].Home+"/"+h.Groups[o].Key)
			}
			say(Fail, l.Group.Pos, fmt.Sprintf("%q is the first resource of %d groups", l.Group.Text, len(groups)), "write "+strings.Join(slices.Compact(names), " or "))
			continue
		}
		if first, again := lines[g]; again {
			say(Fail, l.Pos, fmt.Sprintf("%s already has a prefer line (line %d)", l.Group.Text, first.Line), "remove one of them")
			continue
		}
		lines[g] = l.Pos
		p := Prefer{Group: g, Only: l.Only}
		for _, n := range l.Nodes {
			switch {
			case !slices.Contains(nodes, n.Text):
				say(Fail, n.Pos, fmt.Sprintf("%q is not a node in ha.cf", n.Text), "the nodes are "+strings.Join(nodes, ", "))
			case n.Text == h.Groups[g].Home:
				say(Warn, n.Pos, n.Text+" is the group's preferred node in haresources, which always comes first", "remove it from this line")
			default:
				p.Nodes = append(p.Nodes, n.Text)
			}
		}
		if len(nodes) < 3 {
			say(Warn, l.Pos, "this directive has no effect with two nodes, where haresources names the preferred node", "remove the line")
			continue
		}
		out = append(out, p)
	}
	return out, found
}

// keyed returns the groups that a name means: a key, or a home and a key.
func (h *Haresources) keyed(name string) (found []int) {
	for i, g := range h.Groups {
		if g.Key == name {
			found = append(found, i)
		}
	}
	if home, key, ok := strings.Cut(name, "/"); ok && len(found) == 0 {
		for i, g := range h.Groups {
			if g.Home == strings.ToLower(home) && g.Key == key {
				return []int{i}
			}
		}
	}
	return found
}

// listGroups is a remedy that lists the groups with their preferred nodes.
func (h *Haresources) listGroups() string {
	var names []string
	for _, g := range h.Groups {
		names = append(names, fmt.Sprintf("%s (%s)", g.Label(), g.Home))
	}
	if more := len(names) - mostNamed; more > 0 {
		names = append(names[:mostNamed], fmt.Sprintf("and %d more", more))
	}
	if len(names) == 0 {
		return "haresources has no groups"
	}
	return "the groups are " + strings.Join(names, ", ")
}
