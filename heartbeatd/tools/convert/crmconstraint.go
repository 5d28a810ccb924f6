package convert

import (
	"slices"
	"strings"
)

// location reads ID RESOURCE [NAME=VALUE...] SCORE: NODE, or a rule in place of the node.
func (r *crm) location(s statement) {
	l := Location{ID: s.words[1], What: named("location", s.words[1]), At: r.at(s.line)}
	if len(s.words) < 4 || strings.HasPrefix(s.words[2], "/") || s.words[2] == "{" {
		r.refuse(s.line, l.What, "this form of location constraint is not supported; set the preferred node at the start of the group's line in haresources")
		return
	}
	l.Resource = s.words[2]
	r.take(l.ID, l.Resource)
	if r.forStandby(l, r.settings(s.words[3:], s.line)) {
		return
	}
	words := slices.DeleteFunc(slices.Clone(s.words[3:]), func(w string) bool {
		return strings.Contains(w, "=") && !strings.Contains(w, ":") || strings.HasPrefix(w, "$")
	})
	if len(words) == 0 {
		r.refuse(s.line, l.What, "it names no node")
		return
	}
	if words[0] != "rule" {
		n, ok := score(strings.TrimSuffix(words[0], ":"))
		if !ok || len(words) < 2 {
			r.refuse(s.line, l.What, "it names no node")
			return
		}
		l.Score, l.Node = n, strings.ToLower(words[1])
		r.take(words[:2]...)
		r.c.Locations = append(r.c.Locations, l)
		return
	}
	for len(words) > 0 { // each rule counts by itself
		words = words[1:]
		r.take("rule")
		n := slices.Index(words, "rule")
		if n < 0 {
			n = len(words)
		}
		rule := words[:n]
		words = words[n:]
		one := l
		one.Score = infinity
		if len(rule) > 0 && strings.HasSuffix(rule[0], ":") {
			if n, ok := score(strings.TrimSuffix(rule[0], ":")); ok {
				one.Score = n
				r.take(rule[0])
			} else {
				one.byValue = true
			}
			rule = rule[1:]
		}
		r.ruled(one, rule)
	}
}

// forStandby refuses a location that is for the unpromoted role, and reports whether it has done so.
func (in *intake) forStandby(l Location, options Settings) bool {
	role := strings.ToLower(options.Get("role") + options.Get("$role"))
	if role != "slave" && role != "unpromoted" {
		return false
	}
	in.refuse(l.At.Line, l.What, "only the active node of a group can be preferred, not its standby")
	return true
}

// onlyAbout reports whether an expression compares nothing but one attribute with numbers.
func onlyAbout(attribute string, rule []string) bool {
	operators := strings.Fields("defined not_defined and or lt gt lte gte eq ne integer number")
	return !slices.ContainsFunc(rule, func(w string) bool {
		_, isNumber := score(w)
		return w != attribute && !isNumber && !slices.Contains(operators, w[strings.IndexByte(w, ':')+1:])
	})
}

// ruled adds a location whose node is described by an expression, if it is one of the usual ones: the name of the node,
// or whether a resource ping reaches anybody.
func (in *intake) ruled(l Location, rule []string) {
	asks := func(name string) bool { return strings.EqualFold(name, "#uname") }
	switch {
	case len(rule) == 3 && asks(rule[0]) && (rule[1] == "eq" || rule[1] == "ne"):
		l.Node, l.Except = strings.ToLower(rule[2]), rule[1] == "ne"
	case len(rule) >= 2 && (rule[0] == "not_defined" || rule[0] == "defined"):
		l.Attribute = rule[1]
	case len(rule) >= 3 && !asks(rule[0]) && !strings.HasPrefix(rule[0], "date") && !strings.HasPrefix(rule[0], "("):
		l.Attribute = rule[0]
	default:
		in.refuse(l.At.Line, l.What, "rules are not supported; set the preferred node at the start of the group's line in haresources")
		return
	}
	if l.Attribute != "" && !onlyAbout(l.Attribute, rule) {
		in.refuse(l.At.Line, l.What, "rules are not supported; set the preferred node at the start of the group's line in haresources")
		return
	}
	in.take(rule...)
	l.rule = strings.Join(rule, " ")
	in.c.Locations = append(in.c.Locations, l)
}

// refs reads RESOURCE[:ROLE] words. Those in ( ) or [ ] are a set without an order of its own, and so is each change of role.
func (r *crm) refs(words []string) (sets [][]Ref, ordered []bool) {
	open, fresh := false, true
	for _, w := range words {
		if !strings.Contains(w, "=") {
			r.take(w)
		}
		w, begins := strings.CutPrefix(w, "(")
		if !begins {
			w, begins = strings.CutPrefix(w, "[")
		}
		if begins {
			open, fresh = true, true
		}
		name := strings.TrimRight(w, ")]")
		if name != "" && name != "_rsc_set_" && !strings.Contains(name, "=") {
			id, role, _ := strings.Cut(name, ":")
			if fresh || sets[len(sets)-1][0].Role != role {
				sets, ordered = append(sets, nil), append(ordered, !open)
				fresh = false
			}
			sets[len(sets)-1] = append(sets[len(sets)-1], Ref{id, role})
		}
		if len(name) < len(w) {
			open, fresh = false, true
		}
	}
	return sets, ordered
}

// colocation reads ID SCORE: A B, where A goes to B, or sets: then the last set is placed first, and in a set each
// resource needs those before it.
func (r *crm) colocation(s statement) {
	t := Together{ID: s.words[1], What: named("colocation", s.words[1]), At: r.at(s.line)}
	n, ok := 0, false
	if len(s.words) > 2 {
		n, ok = score(strings.TrimSuffix(s.words[2], ":"))
	}
	if !ok || len(s.words) < 5 {
		r.refuse(s.line, t.What, "it needs a score and two resources")
		return
	}
	t.Score = n
	r.take(s.words[1:3]...)
	sets, _ := r.refs(s.words[3:])
	r.together(t, sets, len(slices.DeleteFunc(slices.Clone(s.words[3:]), func(w string) bool { return strings.Contains(w, "=") })) == 2)
}

// together adds resources that belong on one node. plain is "A with B".
func (in *intake) together(t Together, sets [][]Ref, plain bool) {
	if plain && len(sets) == 1 {
		slices.Reverse(sets[0])
	}
	slices.Reverse(sets)
	t.Refs = slices.Concat(sets...)
	if len(t.Refs) < 2 {
		in.refuse(t.At.Line, t.What, "it needs two resources")
		return
	}
	in.c.Together = append(in.c.Together, t)
}

// order reads ID [KIND:|SCORE:] RESOURCE[:ACTION]...
func (r *crm) order(s statement) {
	o := Order{ID: s.words[1], What: named("order", s.words[1]), At: r.at(s.line)}
	words := s.words[2:]
	if r.take(o.ID); len(words) > 0 && strings.HasSuffix(words[0], ":") {
		if n, ok := score(strings.TrimSuffix(words[0], ":")); ok && n >= 0 {
			r.take(words[0])
		}
		words = words[1:]
	}
	sets, ordered := r.refs(words)
	r.inOrder(o, sets, ordered)
}

// inOrder adds the steps of sets, one after the other.
func (in *intake) inOrder(o Order, sets [][]Ref, ordered []bool) {
	for i, set := range sets {
		if !ordered[i] {
			o.Steps = append(o.Steps, set)
			continue
		}
		for _, ref := range set {
			o.Steps = append(o.Steps, []Ref{ref})
		}
	}
	if len(o.Steps) < 2 {
		in.refuse(o.At.Line, o.What, "it needs two resources")
		return
	}
	in.c.Orders = append(in.c.Orders, o)
}
