package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
)

// This file is the directive drill of haext.cf.

const defaultDrillTimeout = 30 * time.Minute

// TimeOfDay is a time on the node's local clock.
type TimeOfDay struct{ Hour, Minute int }

// DrillLine is a line "drill" of haext.cf. At most one of At and Every is set.
type DrillLine struct {
	Name    Word // of a group, or all
	At      *TimeOfDay
	Every   time.Duration
	Timeout time.Duration
	Skip    []Word
	Auto    bool // A drill also follows each change.

	options string
}

// For returns the line with which a group keeps these options.
func (l DrillLine) For(group string) string {
	return strings.TrimSpace("drill " + group + " " + l.options)
}

// Scheduled reports whether the daemon starts the drill.
func (l DrillLine) Scheduled() bool { return l.At != nil || l.Every > 0 }

// Drill has the settings for the standby drills of one group.
type Drill struct {
	DrillLine
	Group   int   // index in Haresources.Groups
	Skipped []int // indices in the group's Resources
}

// DrillOf returns the settings for a group: those of its own line, or else of the line for all, or else the defaults.
func (c *Config) DrillOf(group int) Drill {
	d := Drill{Group: group}
	for _, l := range c.Ext.Drills {
		if l.Name.Text == "all" {
			d.DrillLine = l
		} else if slices.Contains(c.Resources.groupsCalled(l.Name.Text), group) {
			d.DrillLine = l
			break
		}
	}
	d.Timeout = cmp.Or(d.Timeout, defaultDrillTimeout)
	for _, w := range d.Skip {
		for _, p := range c.Resources.named(w.Text) {
			if p.group == group {
				d.Skipped = append(d.Skipped, p.resource)
			}
		}
	}
	if d.Auto = d.Auto && c.suitsDrills(d); d.Auto && !d.Scheduled() {
		d.Every = 24 * time.Hour
	}
	return d
}

// suitsDrills reports whether this node may run a group, and whether a sandbox can contain its storage and its services.
func (c *Config) suitsDrills(d Drill) (testsSomething bool) {
	g := c.Resources.Groups[d.Group]
	if slices.ContainsFunc(c.Prefer, func(p Prefer) bool {
		return p.Group == d.Group && p.Only && g.Home != c.HA.Node && !slices.Contains(p.Nodes, c.HA.Node)
	}) {
		return false
	}
	for i, r := range g.Resources {
		if s := r.Spec(); (s.Kind == catalog.Service || s.Kind.IsStorage()) && !slices.Contains(d.Skipped, i) {
			if s.NoDrill != "" || slices.Contains(c.RunsEverywhere, r.Raw) {
				return false
			}
			testsSomething = true
		}
	}
	return testsSomething || len(d.Skipped) > 0 // That drill replaces a failed result.
}

func parseDrill(e *Ext, _, rest token, at func(token) Pos) ([]string, Findings) {
	const usage = "write drill GROUP|all [auto=yes|no] [at=HH:MM|every=TIME] [timeout=TIME] [skip=RESOURCE], as in: drill all auto=yes"
	w := words(rest.text, " \t", rest.col)
	if len(w) < 2 {
		return nil, extFail(at(rest), "drill: a group and at least one option are required", usage)
	}
	if strings.EqualFold(w[0].text, "all") { // No group can have this name.
		w[0].text = "all"
	}
	l, args := DrillLine{Name: Word{w[0].text, at(w[0])}}, []string{w[0].text}
	for _, option := range w[1:] {
		if wrong := l.set(Word{option.text, at(option)}); wrong != "" {
			return nil, extFail(at(option), "drill: "+wrong, usage)
		}
		args = append(args, option.text)
	}
	l.options = strings.Join(args[1:], " ")
	e.Drills = append(e.Drills, l)
	return args, nil
}

// set applies one option, and returns what is wrong with it.
func (l *DrillLine) set(option Word) string {
	name, value, _ := strings.Cut(option.Text, "=")
	switch name = strings.ToLower(name); {
	case (name == "at" || name == "every") && l.Scheduled():
		return "only one at= or every= is allowed"
	case name == "timeout" && l.Timeout > 0:
		return "timeout= is already set"
	case name == "at":
		t, err := time.Parse("15:04", value)
		if err != nil {
			return fmt.Sprintf("%q is not a time of day from 00:00 to 23:59", value)
		}
		l.At = &TimeOfDay{t.Hour(), t.Minute()}
	case name == "every":
		return extTime(func(*Ext) *time.Duration { return &l.Every }, time.Minute)(nil, value)
	case name == "timeout":
		return extTime(func(*Ext) *time.Duration { return &l.Timeout }, time.Second)(nil, value)
	case name == "auto" && (strings.EqualFold(value, "yes") || strings.EqualFold(value, "no")):
		l.Auto = strings.EqualFold(value, "yes")
	case name == "skip" && value != "":
		l.Skip = append(l.Skip, Word{value, option.Pos})
	default:
		return fmt.Sprintf("%q is not a valid option", option.Text)
	}
	return ""
}

// checkDrills compares the lines with haresources.
func checkDrills(e *Ext, h *Haresources) (found Findings) {
	fail := func(w Word, text, remedy string) {
		found = append(found, Finding{Level: Fail, Refuse: true, Stage: StageResources, Pos: w.Pos, Text: "drill: " + text, Remedy: remedy})
	}
	const all = -1
	lineOf := map[int]int{}
	for _, l := range e.Drills {
		group, err := h.GroupCalled(l.Name.Text)
		if l.Name.Text == "all" {
			group = all
		} else if err != nil {
			fail(l.Name, err.Error(), "name a group, or write all")
			continue
		}
		if line, again := lineOf[group]; again {
			fail(l.Name, fmt.Sprintf("%s already has a drill in line %d", l.Name.Text, line), "put all options on one line")
		}
		lineOf[group] = l.Name.Pos.Line
		for _, w := range l.Skip {
			if !slices.ContainsFunc(h.named(w.Text), func(p place) bool { return group == all || p.group == group }) {
				fail(w, fmt.Sprintf("skip=%s names no resource that this drill starts", w.Text), "write a resource as haresources has it, or the name of its script")
			}
		}
	}
	return found
}
