package cluster_test

import (
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// fact is an action of a node or a line of its view, in the form in which patterns match it.
type fact struct {
	machine *machine
	at      time.Time
	words   []string // The first one is the kind.
	fields  map[string]string
	text    string
}

// These are the first words of facts. A pattern with another word is refused, because a misspelt "never" would pass.
var (
	actionKinds = strings.Fields(`send job fence log alert probe suspect may_continue was_reset reset_lied announce remember run_rc exit reexec emergency disarm_watchdog
		connect_copy disconnect_copy
		ask_witness quorum_taken maintain_done by_hand_done cleanup_done links_reset drop_ask check_off probe_fence power_on abort_fence pause_groups resume_groups`)
	viewKinds = strings.Fields("self peer link group trouble cause warning failure check mirror drift counter witness serving switchover")
)

// envelope lists the fields of a message that are not printed.
var envelope = strings.Fields("t src srcuuid destuuid seq hg ts ld ttl auth dt protocol hbd hbd_same")

func (f fact) String() string {
	parts := append([]string{f.machine.name}, f.words...)
	for _, key := range sortedKeys(f.fields) {
		value := f.fields[key]
		if f.words[0] == "send" && slices.Contains(envelope, key) || f.words[0] != "send" && (value == "false" || value == "0") || value == "" {
			continue
		}
		if strings.Contains(value, " ") {
			value = strconv.Quote(value)
		}
		parts = append(parts, key+"="+value)
	}
	if f.text != "" {
		parts = append(parts, strconv.Quote(f.text))
	}
	return strings.Join(parts, " ")
}

func (f fact) timed() string { return fmt.Sprintf("%v %v", f.at.Sub(epoch), f) }

// withoutExtensions leaves out the message fields that only heartbeatd sends, so that a new one changes no output.
func (f fact) withoutExtensions() fact {
	f.fields = maps.Clone(f.fields)
	maps.DeleteFunc(f.fields, func(key, _ string) bool { return strings.HasPrefix(key, "hbd_") })
	return f
}

// routine reports whether a fact recurs in a healthy cluster.
func (f fact) routine() bool {
	return f.words[0] == "ask_witness" || f.words[0] == "send" && (f.words[1] == "status" || f.words[1] == "NS_ackmsg")
}

func messageFact(msg *message.Message) fact {
	f := fact{words: []string{"send", msg.Get("t")}, fields: map[string]string{}}
	for _, field := range msg.Fields {
		f.fields[field.Name] = msg.Get(field.Name)
	}
	return f
}

func (m *machine) actionFact(action cluster.Action) (fact, bool) {
	switch a := action.(type) {
	case cluster.Log:
		return fact{words: []string{"log", a.Level.String()}, text: a.Text}, true
	case cluster.Run:
		fields := map[string]string{"from": strconv.Itoa(a.From), "only": strconv.FormatBool(a.Only)}
		var longest time.Duration
		for _, limit := range a.KillAfter {
			longest = max(longest, limit)
		}
		fields["kill_seconds"], fields["kill_jobs"] = strconv.Itoa(int(longest.Seconds())), strconv.Itoa(len(a.KillJobs))
		return fact{words: []string{"job", a.Kind.String(), strings.Join(m.keys(a.Groups), ",")}, fields: fields}, true
	case cluster.Fence:
		return fact{words: []string{"fence", a.Node}}, true
	case cluster.Alert:
		words := []string{"alert", string(a.Event), a.Group, a.Resource, a.From, a.To}
		if a.Group == "" {
			words = append(words, a.Node)
		}
		return fact{words: slices.DeleteFunc(words, func(w string) bool { return w == "" }), fields: map[string]string{"node": a.Node}, text: a.Reason}, true
	case cluster.Probe:
		var names []string
		for _, r := range a.Resources {
			names = append(names, m.cfg.Groups[r.Group].Key+"/"+m.cfg.Groups[r.Group].Resources[r.Resource])
		}
		return fact{words: []string{"probe", strings.Join(names, ",")}}, true
	case cluster.Send:
		return fact{}, false // The network records it.
	}
	if kind := snakeCase(reflect.TypeOf(action).Name()); slices.Contains(actionKinds, kind) {
		return m.structFact(action, "", kind), true
	}
	return fact{}, false
}

// viewFacts returns the node's View, line by line.
func (m *machine) viewFacts() []fact {
	v := m.daemon().View()
	facts := []fact{m.structFact(v, "", "self"), m.structFact(m.h.witness.vote, "", "witness")}
	add := func(value any, text string, words ...string) {
		facts = append(facts, m.structFact(value, text, words...))
	}
	for _, n := range v.Nodes {
		add(n, "", "peer", n.Name)
		for _, l := range n.Links {
			add(l, "", "link", n.Name, l.Name)
		}
	}
	for i, g := range v.Groups {
		add(g, "", "group", g.Key)
		add(m.daemon().Serving(i), "", "serving", g.Key)
		add(struct{ Planned bool }{m.daemon().StopCanWait([]int{i})}, "", "switchover", g.Key)
	}
	for _, t := range v.Troubles {
		add(t, t.Text, "trouble", t.Kind)
	}
	for _, t := range v.Causes {
		add(t, t.Text, "cause", t.Kind)
	}
	for _, text := range v.Warnings {
		add(struct{}{}, text, "warning")
	}
	for _, f := range v.Failures {
		add(f, "", "failure")
	}
	for _, c := range v.Checks {
		add(struct {
			model.CheckView
			Failing bool
		}{c, c.Failing()}, "", "check")
	}
	for _, mirror := range v.Mirrors {
		add(mirror, "", "mirror")
	}
	for _, d := range v.Drift {
		add(d, "", "drift")
	}
	for _, name := range sortedKeys(v.Counters) {
		add(struct{ Value int64 }{v.Counters[name]}, name, "counter")
	}
	return facts
}

func (m *machine) structFact(value any, text string, words ...string) fact {
	f := fact{machine: m, at: m.h.now, words: words, fields: map[string]string{}, text: text}
	m.h.flatten(f.fields, "", reflect.ValueOf(value))
	return f
}

// flatten adds the exported fields of a struct under their names in snake case. A time becomes the seconds from now.
func (h *harness) flatten(fields map[string]string, prefix string, v reflect.Value) {
	for field, value := range v.Fields() {
		if !field.IsExported() {
			continue
		}
		name := prefix + snakeCase(field.Name)
		if value.Kind() == reflect.Pointer {
			fields[name] = strconv.FormatBool(!value.IsNil())
			if value = value.Elem(); !value.IsValid() {
				value = reflect.Zero(field.Type.Elem())
			}
		}
		switch x := value.Interface().(type) {
		case time.Time:
			if fields[name] = ""; !x.IsZero() {
				fields[name] = fmt.Sprint(x.Sub(h.now).Seconds())
			}
		case []string:
			fields[name] = strings.Join(x, ",")
		default:
			switch {
			case field.Anonymous:
				h.flatten(fields, prefix, value)
			case value.Kind() == reflect.Struct:
				h.flatten(fields, name+".", value)
			case value.Kind() != reflect.Slice && value.Kind() != reflect.Map:
				fields[name] = fmt.Sprint(x)
			}
		}
	}
}

var wordStart = regexp.MustCompile(`([a-z])([A-Z])`)

func snakeCase(name string) string {
	return strings.ToLower(wordStart.ReplaceAllString(name, "${1}_$2"))
}

// pattern selects facts.
type pattern struct {
	machine *machine // nil: any real node
	args
	overlap bool // A word also matches a list that contains it.
}

func (h *harness) pattern(a args, kinds []string) pattern {
	p := pattern{machine: h.find(a.word(0)), args: a}
	if p.machine != nil {
		p.words = p.words[1:]
	}
	if !slices.Contains(kinds, p.word(0)) {
		h.failf("%q is not one of %v", p.word(0), kinds)
	}
	return p
}

func (h *harness) matches(p pattern, f fact) bool {
	if p.machine == nil && f.machine.peer != nil || p.machine != nil && p.machine != f.machine || len(p.words) > len(f.words) {
		return false
	}
	for i, word := range p.words {
		listed := p.overlap && slices.Contains(list(f.words[i]), word)
		if word != f.words[i] && !listed {
			return false
		}
	}
	for _, c := range p.fields {
		value, ok := f.fields[c.key]
		if !ok && f.words[0] != "send" {
			h.failf("%s has no field %s, only %v", f.words[0], c.key, sortedKeys(f.fields))
		}
		if !c.holds(value) {
			return false
		}
	}
	return !slices.ContainsFunc(p.texts, func(text string) bool { return !strings.Contains(f.text, text) })
}

func (h *harness) filter(p pattern, facts []fact) (found []fact) {
	for _, f := range facts {
		if h.matches(p, f) {
			found = append(found, f)
		}
	}
	return found
}

func (c field) holds(value string) bool {
	switch c.op {
	case "=":
		return value == c.value
	case "!=":
		return value != c.value
	case "~":
		return strings.Contains(value, c.value)
	}
	got, err1 := strconv.ParseFloat(value, 64)
	limit, err2 := strconv.ParseFloat(c.value, 64)
	return err1 == nil && err2 == nil && (c.op == "<" && got < limit || c.op == ">" && got > limit)
}
