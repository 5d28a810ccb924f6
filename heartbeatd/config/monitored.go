package config

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

// Monitor is a resource of haresources that is asked for its state. One with several lines in
// haext.cf has several.
type Monitor struct {
	Group, Resource int // indices in Haresources.Groups and its Resources
	Rule            monitor.Rule
	Check           monitor.Check
	Pos             Pos // of the line in haext.cf
}

// place is a resource in haresources.
type place struct{ group, resource int }

func (h *Haresources) at(p place) Resource { return h.Groups[p.group].Resources[p.resource] }

// named returns the resources that a word of haext.cf names.
func (h *Haresources) named(name string) []place {
	if found := h.search("", name); len(found) > 0 {
		return found
	}
	if home, rest, ok := strings.Cut(name, "/"); ok && home != "" {
		return h.search(strings.ToLower(home), rest)
	}
	return nil
}

// search looks in the lines of one home, or in all (""), for a whole word, then for the same
// written another way (IPaddr::10.0.0.1), then for a script.
func (h *Haresources) search(home, name string) (found []place) {
	script, args, _ := splitResource(name)
	for _, is := range []func(r Resource) bool{
		func(r Resource) bool { return r.Raw == name },
		func(r Resource) bool { return len(args) > 0 && r.Script == script && slices.Equal(r.Args, args) },
		func(r Resource) bool {
			head, _, _ := strings.Cut(r.Raw, "::")
			return r.Script == name || head == name
		},
	} {
		for g, group := range h.Groups {
			for r, resource := range group.Resources {
				if (home == "" || group.Home == home) && is(resource) {
					found = append(found, place{g, r})
				}
			}
		}
		if len(found) > 0 {
			return found
		}
	}
	return nil
}

// same reports whether nothing tells places apart: one word in several lines of one home.
func (h *Haresources) same(places []place) bool {
	return !slices.ContainsFunc(places, func(p place) bool {
		return h.at(p).Raw != h.at(places[0]).Raw || h.Groups[p.group].Home != h.Groups[places[0].group].Home
	})
}

// nameOf is the shortest name of a place that names no other.
func (h *Haresources) nameOf(p place) string {
	r, home := h.at(p), h.Groups[p.group].Home+"/"
	for _, name := range []string{r.Script, r.Raw, home + r.Script} {
		if found := h.named(name); slices.Contains(found, p) && h.same(found) {
			return name
		}
	}
	return home + r.Raw
}

// NameOf is what a line "monitor" calls a resource of a group.
func (h *Haresources) NameOf(group, resource int) string { return h.nameOf(place{group, resource}) }

// resolver finds the resources of the lines "monitor".
type resolver struct {
	h     *Haresources
	nodes []string
	found Findings
	lines map[place][]*MonitorLine
}

// resolveMonitors returns what is monitored in the order of haresources.
func resolveMonitors(e *Ext, h *Haresources, nodes []string) ([]Monitor, Findings) {
	v := &resolver{h: h, nodes: nodes, lines: map[place][]*MonitorLine{}}
	var all []*MonitorLine
	byWord := map[string][]place{} // A search of all resources for each line would take quadratic time.
	for g, group := range h.Groups {
		for r, resource := range group.Resources {
			byWord[resource.Raw] = append(byWord[resource.Raw], place{g, r})
		}
	}
	for i := range e.Monitors {
		l := &e.Monitors[i]
		v.doubtful(l)
		places := byWord[l.Resource.Text]
		if len(places) == 0 {
			places = h.named(l.Resource.Text)
		}
		switch {
		case l.All():
			if v.once(all, l) {
				all = append(all, l)
			}
		case len(places) == 0:
			v.fail(l, fmt.Sprintf("%q is not a resource in haresources", l.Resource.Text), v.meant(l.Resource.Text))
		case !h.same(places):
			text, remedy := v.ambiguous(l.Resource.Text, places)
			v.fail(l, text, remedy)
		case v.once(v.lines[places[0]], l):
			for _, p := range places {
				v.lines[p] = append(v.lines[p], l)
			}
		}
	}
	var out []Monitor
	for g, group := range h.Groups {
		for r := range group.Resources {
			lines := v.lines[place{g, r}]
			if len(lines) == 0 {
				lines = all
			}
			for _, l := range lines {
				rule := l.Rule
				if rule.Kill == 0 && group.Resources[r].Spec().Has(catalog.Guest) {
					rule.Kill = guestKill
				}
				out = append(out, Monitor{Group: g, Resource: r, Rule: rule, Check: l.Check, Pos: l.Pos})
			}
		}
	}
	return out, v.found
}

// guestKill is the default of the option kill for a guest. Without one, the stop would not learn of the failure, and
// would save the guest with its fault.
const guestKill = 20 * time.Second

func (v *resolver) say(level Level, pos Pos, text, remedy string) {
	v.found = append(v.found, Finding{Level: level, Refuse: level == Fail, Stage: StageResources, Pos: pos, Text: "monitor: " + text, Remedy: remedy})
}

func (v *resolver) fail(l *MonitorLine, text, remedy string) {
	v.say(Fail, l.Resource.Pos, text, remedy)
}

// once refuses a line whose question is asked already.
func (v *resolver) once(before []*MonitorLine, l *MonitorLine) bool {
	for _, o := range before {
		if o.Check.Kind == l.Check.Kind && o.Check.Target == l.Check.Target && o.Check.Expect == l.Check.Expect && slices.Equal(o.Check.Args, l.Check.Args) {
			v.fail(l, fmt.Sprintf("%s already has the same check in line %d", l.Resource.Text, o.Pos.Line), "remove one of them")
			return false
		}
	}
	return true
}

// doubtful warns about values that work and are hardly meant.
func (v *resolver) doubtful(l *MonitorLine) {
	r := l.Rule
	if w, given := l.option("timeout"); given && r.Timeout > r.Interval {
		v.say(Warn, w.Pos, fmt.Sprintf("%s is longer than interval=%s", w.Text, ShortTime(r.Interval)), "this is allowed, but the next check waits for the previous one")
	}
	if w, given := l.option("restarts"); given && r.Action == monitor.Alert {
		v.say(Warn, w.Pos, w.Text+" has no effect with action=alert, which restarts nothing", "remove one of them")
	}
	if w, given := l.option("codes"); given && l.Check.Kind != monitor.Program {
		v.say(Warn, w.Pos, w.Text+" has no effect, because the check is not a program", "remove it")
	}
	// A service that never comes up fails again each time its grace is over.
	if r.Action == monitor.Failover && r.Restarts > 0 && r.Grace >= r.Within/time.Duration(r.Restarts) {
		at := l.Pos
		for _, name := range []string{"grace", "restarts", "within"} {
			if w, given := l.option(name); given {
				at = w.Pos
			}
		}
		v.say(Warn, at, fmt.Sprintf("within=%s expires before restarts=%d are used up (grace=%s), so a service that never starts would never fail over", ShortTime(r.Within), r.Restarts, ShortTime(r.Grace)),
			"increase within, or reduce restarts")
	}
	if l.All() && l.Check.Kind != monitor.Status && v.h.count() > 1 {
		v.say(Warn, l.CheckPos, "this check would run for every resource, including disks and virtual IPs", "replace all with the resource that the check is for")
	}
}

func (h *Haresources) count() (n int) {
	for _, g := range h.Groups {
		n += len(g.Resources)
	}
	return n
}

// ambiguous says where a name stands, and how to write each of its places.
func (v *resolver) ambiguous(name string, places []place) (text, remedy string) {
	var names []string
	groups := map[int]bool{}
	for _, p := range places {
		groups[p.group] = true
		if n := v.h.nameOf(p); !slices.Contains(names, n) {
			names = append(names, n)
		}
	}
	times := func(n int, two string) string {
		if n == 2 {
			return two
		}
		return fmt.Sprint(n)
	}
	text = fmt.Sprintf("%q appears in %s lines of haresources", name, times(len(groups), "two"))
	if len(groups) == 1 {
		text = fmt.Sprintf("%q names %s resources in the line of %s", name, times(len(places), "two"), v.h.Groups[places[0].group].Home)
	}
	return text, "write " + strings.Join(names, " or ")
}

// mostNamed is how many resources a remedy lists.
const mostNamed = 8

// meant says what to write for a name that is none.
func (v *resolver) meant(name string) string {
	bare := strings.Trim(name, wrapping+",:=")
	first, _, several := strings.Cut(bare, ",")
	home, rest, withHome := strings.Cut(bare, "/")
	home = strings.ToLower(home)
	var names, own, all []string // to compare with, to show
	for g, group := range v.h.Groups {
		for r, resource := range group.Resources {
			if group.Home == home {
				own = append(own, resource.Script, resource.Raw)
			}
			names = append(names, resource.Script, resource.Raw)
			if n := v.h.nameOf(place{g, r}); !slices.Contains(all, n) {
				all = append(all, n)
			}
		}
	}
	switch {
	case len(names) == 0:
		return "haresources has no resources; write monitor all"
	case len(v.h.GroupsWith(name)) == 1:
		return fmt.Sprintf("that is the name of a group; write monitor all, or a line for each of its resources, as in monitor %s", v.h.NameOf(v.h.GroupsWith(name)[0], 0))
	case bare != name && len(v.h.named(bare)) > 0:
		return fmt.Sprintf("write %s, without the surrounding characters", bare)
	case several && len(v.h.named(first)) > 0:
		return "write a separate monitor line for each resource"
	case slices.Contains(v.nodes, strings.ToLower(bare)):
		return fmt.Sprintf("that is a node; write monitor all, or %s/RESOURCE for a resource in one of its lines", strings.ToLower(bare))
	case withHome && slices.Contains(v.nodes, home) && len(own) == 0:
		return fmt.Sprintf("no line of haresources begins with %s", home)
	case withHome && len(own) > 0 && Nearest(rest, own) != "":
		return fmt.Sprintf("did you mean %q?", home+"/"+Nearest(rest, own))
	}
	if unit := strings.TrimSuffix(bare, ".service"); unit != bare && len(v.h.named(unit)) > 0 {
		return fmt.Sprintf("did you mean %q?", unit)
	}
	if near := Nearest(bare, names); near != "" {
		return fmt.Sprintf("did you mean %q?", near)
	}
	for g, group := range v.h.Groups {
		for r, resource := range group.Resources {
			for _, arg := range resource.Args {
				if addr, _, _ := strings.Cut(arg, "/"); bare != "" && (arg == bare || addr == bare) {
					return fmt.Sprintf("did you mean %q?", v.h.nameOf(place{g, r}))
				}
			}
		}
	}
	more := ""
	if len(all) > mostNamed {
		all, more = all[:mostNamed], fmt.Sprintf(" and %d more", len(all)-mostNamed)
	}
	return "the resources are " + strings.Join(all, ", ") + more
}
