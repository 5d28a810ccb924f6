package cluster_test

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// expectations are the commands that check something. They fail even under -rewrite.
var expectations = map[string]func(h *harness, a args){
	"expect": func(h *harness, a args) {
		p := h.pattern(a, actionKinds)
		i := slices.IndexFunc(h.record[h.cursor:], func(f fact) bool { return h.matches(p, f) })
		if i < 0 {
			h.failf("this has not happened")
		}
		h.cursor += i + 1
	},
	"never": func(h *harness, a args) {
		p := h.pattern(a, actionKinds)
		p.overlap = true
		h.wantCount(quantity{}, h.filter(p, h.record[h.cursor:]), nil)
	},
	"count": func(h *harness, a args) {
		q := a.quantity()
		h.wantCount(q, h.filter(h.pattern(a, actionKinds), h.record[h.cursor:]), nil)
	},
	"logged": func(h *harness, a args) {
		q := a.quantity()
		at := 0
		if len(a.words) > 0 && h.find(a.words[0]) != nil {
			at = 1
		}
		a.words = slices.Insert(a.words, at, "log")
		h.wantCount(q, h.filter(h.pattern(a, actionKinds), h.record), nil)
	},
	"forget": func(h *harness, _ args) { h.cursor, h.alertsAt = len(h.record), len(h.record) },
	"alerts": (*harness).wantAlerts,
	"runs":   (*harness).wantOwners,
	"shows": func(h *harness, a args) {
		q := a.quantity()
		p := h.pattern(a, viewKinds)
		for _, m := range h.viewers(p) {
			view := m.viewFacts()
			h.wantCount(q, h.filter(p, view), slices.DeleteFunc(view, func(f fact) bool { return f.words[0] != p.words[0] }))
		}
	},
	"print": func(h *harness, a args) {
		var patterns []pattern
		for _, text := range split(a.raw, ", ") {
			patterns = append(patterns, h.pattern(h.parse(text), actionKinds))
		}
		for _, f := range h.record[h.cursor:] {
			if slices.ContainsFunc(patterns, func(p pattern) bool { return h.matches(p, f) }) {
				fmt.Fprintln(&h.output, f.withoutExtensions().timed())
			}
		}
	},
	"view": func(h *harness, a args) {
		p := h.pattern(a, viewKinds)
		for _, m := range h.viewers(p) {
			for _, f := range h.filter(p, m.viewFacts()) {
				fmt.Fprintln(&h.output, f)
			}
		}
	},
}

// viewers returns the node that a pattern names, or else all running real nodes.
func (h *harness) viewers(p pattern) []*machine {
	if p.machine != nil {
		return []*machine{p.machine}
	}
	if len(h.daemons()) == 0 {
		h.failf("no node is running")
	}
	return h.daemons()
}

type quantity struct{ least, most int }

var quantityWord = regexp.MustCompile(`^(\d+)(?:\.\.(\d+))?$`)

// quantity removes a leading "no", N or N..M. The default is at least one.
func (a *args) quantity() quantity {
	if len(a.words) == 0 {
		return quantity{1, math.MaxInt}
	}
	m := quantityWord.FindStringSubmatch(strings.Replace(a.words[0], "no", "0", 1))
	if m == nil {
		return quantity{1, math.MaxInt}
	}
	a.words = a.words[1:]
	least, _ := strconv.Atoi(m[1])
	most, _ := strconv.Atoi(cmp.Or(m[2], m[1]))
	return quantity{least, most}
}

// wantCount fails if too few or too many facts were found. It shows those, or else the candidates.
func (h *harness) wantCount(q quantity, found, candidates []fact) {
	if len(found) >= q.least && len(found) <= q.most {
		return
	}
	shown := found
	if len(found) == 0 {
		shown = candidates
	}
	var text strings.Builder
	for _, f := range shown[:min(len(shown), 10)] {
		text.WriteString("\n    " + f.timed())
	}
	h.failf("%d match%s\nThe last events:", len(found), text.String())
}

// wantAlerts compares all alerts since the last such command, in any order.
func (h *harness) wantAlerts(a args) {
	var got, want []string
	for _, f := range h.record[h.alertsAt:] {
		if f.words[0] == "alert" {
			got = append(got, f.machine.name+" "+strings.Join(f.words[1:], " "))
		}
	}
	h.alertsAt = len(h.record)
	if a.raw != "none" {
		want = split(a.raw, ", ")
	}
	slices.Sort(got)
	if slices.Sort(want); !slices.Equal(got, want) {
		h.failf("the alerts are: %s", strings.Join(got, ", "))
	}
}

// wantOwners checks where the jobs have left each group running, and that these nodes know it.
func (h *harness) wantOwners(a args) {
	if len(a.fields) == 0 {
		h.failf("runs needs GROUP=NODE")
	}
	for _, f := range a.fields {
		if got := cmp.Or(strings.Join(h.owners(f.key), ","), "nowhere"); got != f.value {
			h.failf("group %s runs on: %s", f.key, got)
		}
		for _, m := range h.daemons() {
			g := m.node.View().Groups[m.group(f.key)]
			if here := g.Owner == m.cfg.Node && g.State != "stopped" && g.State != "failed"; here != m.running[f.key] {
				h.failf("%s shows group %s as %s on %q", m.name, f.key, g.State, g.Owner)
			}
		}
	}
}
