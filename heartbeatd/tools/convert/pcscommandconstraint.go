package convert

import (
	"cmp"
	"slices"
	"strings"
)

// target takes the words away that say what a name is: resource%web, regexp%.*
func target(s string) (name string, plain bool) {
	kind, name, typed := strings.Cut(s, "%")
	if !typed {
		return s, true
	}
	return name, kind == "" || kind == "resource" || kind == "node"
}

// location reads "RESOURCE prefers NODE=SCORE...", "add ID RESOURCE NODE [score=]SCORE" or "RESOURCE rule ... EXPRESSION".
func (r *pcsCommands) location(c *call) {
	words := c.args
	l := Location{What: "location " + words[0], At: r.at(c.line)}
	add := func(resource, node, value string, sign int) {
		name, plain := target(resource)
		n, ok := score(cmp.Or(value, "INFINITY"))
		if !plain || !ok {
			r.refuse(c.line, l.What, "this form of location constraint is not supported; set the preferred node at the start of the group's line in haresources")
			return
		}
		l.Resource, l.Node, l.Score = name, strings.ToLower(node), sign*n
		if l.ID == "" {
			l.What = "location " + name + " " + cmp.Or(value, "INFINITY")
			if sign < 0 {
				l.What = "location " + name + " avoids " + l.Node
			}
		}
		r.c.Locations = append(r.c.Locations, l)
	}
	switch {
	case words[0] == "add" && len(words) >= 4:
		l.ID, l.What = words[1], named("location", words[1])
		r.take(words[:min(5, len(words))]...)
		add(words[2], words[3], strings.TrimPrefix(strings.Join(words[4:min(5, len(words))], ""), "score="), 1)
	case len(words) > 2 && (words[1] == "prefers" || words[1] == "avoids"):
		sign := map[string]int{"prefers": 1, "avoids": -1}[words[1]]
		r.take(words...)
		for _, w := range words[2:] {
			node, value, _ := strings.Cut(w, "=")
			add(words[0], node, value, sign)
		}
	case len(words) > 2 && words[1] == "rule":
		l.Resource, _ = target(words[0])
		l.Score = infinity
		if r.forStandby(l, c.set) {
			return
		}
		if n, ok := score(c.set.Get("score")); ok {
			l.Score = n
			r.keep(find("score", c.set))
		}
		l.byValue = c.set.Get("score-attribute") != ""
		r.take(c.plain()...)
		// The expression may be one word in quotes.
		r.ruled(l, strings.Fields(strings.Join((&call{args: words[2:]}).plain(), " ")))
	default:
		r.refuse(c.line, l.What, "this form of location constraint is not supported; set the preferred node at the start of the group's line in haresources")
	}
}

// colocation reads "[ROLE] A with [ROLE] B [SCORE] [NAME=VALUE...]".
func (r *pcsCommands) colocation(c *call) {
	words := c.plain()
	r.take(words...)
	if len(words) > 1 && len(words) <= 3 && !slices.Contains(words, "with") { // pcs 0.9 also takes A B [SCORE]
		words = slices.Insert(words, 1, "with")
	}
	i := slices.Index(words, "with")
	t := Together{ID: c.set.Get("id"), Score: infinity, At: r.at(c.line)}
	if i <= 0 || i == len(words)-1 {
		r.refuse(c.line, "constraint colocation", "it needs two resources: A with B")
		return
	}
	with := words[i+1:]
	if n, ok := score(with[len(with)-1]); ok && len(with) > 1 {
		t.Score, with = n, with[:len(with)-1]
	}
	if n, ok := score(c.set.Get("score")); ok {
		t.Score = n
		r.keep(find("score", c.set))
	}
	a, b := refOf(words[:i]), refOf(with)
	if t.What = named("colocation", t.ID); t.ID == "" {
		t.What = "colocation " + a.ID + " with " + b.ID
	}
	r.together(t, [][]Ref{{a}, {b}}, false)
}

// refOf reads [ROLE] NAME.
func refOf(words []string) Ref {
	if len(words) == 0 {
		return Ref{}
	}
	return Ref{ID: strings.Trim(words[len(words)-1], "',"), Role: strings.Join(words[:len(words)-1], "")}
}

// order reads "[ACTION] A then [ACTION] B [NAME=VALUE...]".
func (r *pcsCommands) order(c *call) {
	o := Order{ID: c.set.Get("id"), What: named("order", c.set.Get("id")), At: r.at(c.line)}
	var sets [][]Ref
	rest := c.plain()
	if n, ok := score(c.set.Get("score")); ok && n >= 0 {
		r.keep(find("score", c.set))
	}
	for len(rest) > 0 {
		n := slices.Index(rest, "then")
		if n < 0 {
			n = len(rest)
		}
		if step := rest[:min(n, 2)]; n > 0 {
			if !slices.Contains(rolesKnown, strings.ToLower(step[0])) {
				step = step[:1]
			}
			sets = append(sets, []Ref{refOf(step)})
			r.take(step...)
		}
		r.take("then")
		rest = rest[min(n+1, len(rest)):]
	}
	if o.ID == "" && len(sets) > 1 {
		o.What = "order " + sets[0][0].ID + " then " + sets[1][0].ID
	}
	r.inOrder(o, sets, make([]bool, len(sets)))
}

func (r *pcsCommands) ofSets(kind string, c *call) {
	sets, ordered, set := r.setWords(append([]string{"set"}, c.args...), c.line)
	r.overSets(kind, set.Get("id"), cmp.Or(set.Get("score"), "INFINITY"), sets, ordered, c.line)
}
