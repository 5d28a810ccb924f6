package convert

import (
	"cmp"
	"slices"
	"strings"
)

// constraints reads one kind of them: sentences with names in quotes from pcs 0.11 on, "a with b (score:INFINITY)" before.
func (r *pcs) constraints(kind string, e *entry) {
	for _, b := range e.below {
		name, _ := b.head()
		b.used = true
		switch {
		case strings.HasPrefix(kind, "Ticket"):
			b.useAll()
			r.leave(b.line, "ticket", unknownThings["ticket"])
		case name == "Resource Sets":
			for _, s := range b.below {
				r.oldSets(kind, s)
			}
		case strings.HasPrefix(name, "Set Constraint"):
			r.sets(kind, b)
		case name == "Resource" && strings.HasPrefix(kind, "Location"):
			r.oldLocations(b)
		case strings.HasPrefix(name, "Resource pattern"):
			b.useAll()
			r.leave(b.line, "location", "this form of location constraint is not supported; set the preferred node at the start of the group's line in haresources")
		default:
			r.sentence(kind, b)
		}
	}
}

// marks are the remarks in brackets behind a constraint: (id:x), (id: x), (score:100).
func marks(text string) (rest string, out map[string]string) {
	out = map[string]string{}
	for {
		before, behind, ok := strings.Cut(text, "(")
		mark, after, closed := strings.Cut(behind, ")")
		if !ok || !closed {
			return strings.TrimSpace(text), out
		}
		name, value, _ := strings.Cut(mark, ":")
		if _, isScore := score(mark); slices.Contains([]string{"Mandatory", "Optional", "Serialize"}, mark) { // Early pcs 0.9 prints only the value.
			name, value = "kind", mark
		} else if isScore {
			name, value = "score", mark
		}
		out[strings.TrimSpace(name)] = strings.TrimSpace(value)
		text = before + after
	}
}

// sentence reads a constraint of two.
func (r *pcs) sentence(kind string, e *entry) {
	text, mark := marks(e.text)
	words := slices.DeleteFunc(strings.Fields(text), func(w string) bool { return w == "resource" })
	id, at := mark["id"], r.at(e.line)
	var options Settings
	if !strings.HasPrefix(kind, "Location") || strings.Contains(text, " node ") {
		options = r.pairs(&entry{line: e.line, below: e.below})
	}
	r.constraintOptions(named("constraint", id), e.line, options, mark)
	bad := func() {
		e.useAll()
		r.leave(e.line, strings.TrimSpace(strings.ToLower(strings.Fields(kind)[0])+" "+id), "it cannot be read")
	}
	switch {
	case strings.HasPrefix(kind, "Colocation"):
		i := slices.Index(words, "with")
		if i <= 0 || i == len(words)-1 {
			bad()
			return
		}
		with := refOf(words[i+1:])
		if with.Role == "" {
			with.Role = mark["with-rsc-role"]
		}
		value := options.Get("score") + mark["score"]
		n, ok := score(value)
		if !ok && value != "" {
			bad()
			return
		} else if value == "" {
			n = infinity
		}
		r.together(Together{ID: id, Score: n, What: named("colocation", id), At: at}, [][]Ref{{refOf(words[:i])}, {with}}, false)
	case strings.HasPrefix(kind, "Order"):
		i := slices.Index(words, "then")
		if i <= 0 || i == len(words)-1 {
			bad()
			return
		}
		r.inOrder(Order{ID: id, What: named("order", id), At: at}, [][]Ref{{refOf(words[:i])}, {refOf(words[i+1:])}}, []bool{true, true})
	default: // resource 'a' prefers node 'b' with score 100
		i := slices.IndexFunc(words, func(w string) bool { return w == "prefers" || w == "avoids" })
		l := Location{ID: id, What: named("location", id), At: at}
		if i < 0 {
			l.Resource = refOf(words).ID
			if len(words) != 1 || len(e.below) == 0 {
				bad()
				return
			}
			r.rules(l, e)
			return
		}
		n, ok := score(words[len(words)-1])
		if i == 0 || len(words) != i+len(strings.Fields("prefers node NAME with score N")) || !ok {
			bad()
			return
		}
		l.Resource, l.Node, l.Score = refOf(words[:i]).ID, strings.ToLower(refOf(words[i+2:i+3]).ID), n
		if role := refOf(words[:i]).Role; role != "" {
			r.leftOver(e.line, l.What, []string{"role=" + role})
		}
		if words[i] == "avoids" {
			l.Score = -n
		}
		r.c.Locations = append(r.c.Locations, l)
	}
}

// rules reads "Rule: score=100" with "Expression: #uname eq serv-a" below, wherever they stand below e.
func (r *pcs) rules(l Location, e *entry) {
	for _, b := range e.below {
		name, rest := b.head()
		if name != "Rule" && !strings.HasPrefix(name, "Rule (") {
			b.used = name == "Rules" || name == "Constraint"
			r.rules(l, b)
			continue
		}
		b.useAll()
		one := l
		one.Score, one.At = infinity, r.at(b.line)
		options, _ := marks(rest)
		if r.forStandby(one, r.settings(strings.Fields(options), b.line)) {
			continue
		}
		r.leftOver(b.line, l.What, slices.DeleteFunc(strings.Fields(options), func(w string) bool { return strings.HasPrefix(w, "score=") }))
		if n, ok := score(r.settings(strings.Fields(options), b.line).Get("score")); ok {
			one.Score = n
		}
		one.byValue = strings.Contains(options, "score-attribute=")
		var words []string
		for _, x := range b.below {
			_, text := x.head()
			text, _ = marks(cmp.Or(text, x.text) + " " + x.deeper())
			words = append(words, strings.Fields(text)...)
		}
		r.ruled(one, words)
	}
}

// oldLocations reads "Resource: a" with "Enabled on: NODE (score:100)" below, or with "Node: NODE (score:100)" a step deeper.
func (r *pcs) oldLocations(e *entry) {
	_, id := e.head()
	l := Location{Resource: id}
	add := func(e *entry) {
		_, rest := e.head()
		node, mark := marks(rest)
		if n, ok := score(mark["score"]); ok && node != "" {
			e.used = true
			r.constraintOptions(named("location", mark["id"]), e.line, nil, mark)
			l.ID, l.Node, l.Score, l.What, l.At = mark["id"], strings.ToLower(node), n, named("location", mark["id"]), r.at(e.line)
			r.c.Locations = append(r.c.Locations, l)
		}
	}
	for _, b := range e.below {
		if name, _ := b.head(); strings.HasPrefix(name, "Enabled on") || strings.HasPrefix(name, "Disabled on") {
			b.used = strings.HasSuffix(b.text, ":")
			add(b)
			for _, n := range b.below {
				add(n)
			}
			continue
		}
		_, id := b.head()
		r.rules(Location{ID: id, Resource: l.Resource, What: named("location", id)}, &entry{below: []*entry{b}})
	}
}

// sets reads a constraint over sets: a heading, options, and "Resource Set: ID" with "Resources: 'a', 'b'" below.
func (r *pcs) sets(kind string, e *entry) {
	_, id := e.head()
	var sets [][]Ref
	var ordered []bool
	value := "INFINITY"
	for _, b := range e.below {
		if name, _ := b.head(); !strings.HasPrefix(name, "Resource Set") {
			options := r.pairs(&entry{line: b.line, below: []*entry{b}})
			r.constraintOptions(named("constraint", id), b.line, options, nil)
			value = cmp.Or(options.Get("score"), value)
			continue
		}
		b.used = true
		for _, x := range b.below {
			x.used = strings.HasPrefix(x.text, "Resources: ")
		}
		options := r.pairs(&entry{line: b.line, below: b.below})
		r.constraintOptions(named("constraint", id), b.line, options, nil, "role", "action", "sequential")
		var set []Ref
		for _, x := range b.below {
			if name, list := x.head(); name == "Resources" {
				for _, w := range strings.Fields(list) {
					set = append(set, Ref{refOf([]string{w}).ID, options.Get("role") + options.Get("action")})
				}
			}
		}
		if len(set) > 0 {
			sets, ordered = append(sets, set), append(ordered, options.Get("sequential") != "0" && options.Get("sequential") != "false")
		}
	}
	r.overSets(kind, id, value, sets, ordered, e.line)
}

// oldSets reads "set a b sequential=true (id:x) set c (id:y) setoptions score=INFINITY (id:z)".
func (r *pcs) oldSets(kind string, e *entry) {
	text, mark := marks(e.text)
	e.used = true
	r.account(e.line, named("constraint", mark["id"]), strings.Fields(text), func() {
		sets, ordered, options := r.setWords(strings.Fields(text), e.line)
		r.overSets(kind, mark["id"], cmp.Or(options.Get("score"), "INFINITY"), sets, ordered, e.line)
	})
}

// setWords reads "set a b sequential=false set c setoptions score=100".
func (in *intake) setWords(words []string, line int) (sets [][]Ref, ordered []bool, options Settings) {
	if i := slices.Index(words, "setoptions"); i >= 0 {
		words, options = words[:i], in.settings(words[i:], line)
		in.take("setoptions")
		in.keep(find("score", options))
	}
	for _, w := range words {
		s, isSetting := in.setting(w, line)
		last := len(sets) - 1
		switch {
		case w == "set":
			sets, ordered = append(sets, nil), append(ordered, true)
		case last < 0:
			continue
		case !isSetting:
			sets[last] = append(sets[last], Ref{ID: w})
		case s.Name == "sequential":
			ordered[last] = s.On()
		case s.Name == "role" || s.Name == "action":
			for i := range sets[last] {
				sets[last][i].Role = s.Value
			}
		default:
			continue
		}
		in.take(w)
	}
	for i := len(sets) - 1; i >= 0; i-- {
		if len(sets[i]) == 0 {
			sets, ordered = slices.Delete(sets, i, i+1), slices.Delete(ordered, i, i+1)
		}
	}
	return sets, ordered, options
}

// overSets adds a constraint over sets, whose kind is the first word of its heading.
func (in *intake) overSets(kind, id, value string, sets [][]Ref, ordered []bool, line int) {
	switch n, ok := score(value); {
	case strings.HasPrefix(strings.ToLower(kind), "order"):
		in.inOrder(Order{ID: id, What: named("order", id), At: in.at(line)}, sets, ordered)
	case strings.HasPrefix(strings.ToLower(kind), "colocation") && ok:
		in.together(Together{ID: id, Score: n, What: named("colocation", id), At: in.at(line)}, sets, false)
	default:
		in.refuse(line, strings.ToLower(strings.Fields(kind)[0])+" "+id, "this form of location constraint is not supported; set the preferred node at the start of the group's line in haresources")
	}
}
