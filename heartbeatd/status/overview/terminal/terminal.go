// Package terminal lays out an overview.Status as lines of text, for "hb status" and the live display of hb_mon.
package terminal

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/heartbeatd/status/overview"
	"example.org/classicha.git/internal/screen"
)

// Options say how to lay out a status.
type Options struct {
	Width int
	Full  bool // Nothing is shortened, and each problem has its next step.
	Zone  *time.Location
}

// height leaves one line of an 80x24 terminal for the prompt.
const height = 23

// squeeze says what is left out so that a status fits. Each level includes those before it, so good news goes first.
type squeeze int

const (
	complete squeeze = iota
	noExtras         // notes, scrubs and good backups
	noGoodParts
	noGoodGroups
	fewEffects
	fewProblems
	fewRows
)

// These limits apply to bad news only at the last levels.
const (
	maxRows    = 8 // of groups, and of mirrors
	minRows    = 2
	maxCause   = 3 // lines
	maxEffects = 3
	maxFurther = 3
)

const margin = len("Effects  ")

var styles = map[string]screen.Style{
	health.OK: screen.Green, health.Busy: screen.Cyan, health.Warning: screen.Yellow, health.Critical: screen.Red | screen.Bold,
}

type layout struct {
	Options
	lines     []screen.Line
	label     string // The next line has this in its margin.
	shortened bool
	squeeze   squeeze
}

// Lines returns the status. Only a command or a long word can exceed the width.
func Lines(s overview.Status, o Options) []screen.Line {
	o.Width = max(o.Width, 30)
	for level := complete; ; level++ {
		l := layout{Options: o, squeeze: level, shortened: level > complete}
		if lines := l.status(s); o.Full || len(lines) <= height || s.Severity == health.OK || level == fewRows {
			return lines
		}
	}
}

func isGood(severity string) bool { return severity == "" || severity == health.OK }

// limit returns the limit for something that is shortened from the given level on.
func (l *layout) limit(from squeeze, limit int) int {
	if l.squeeze < from {
		return height
	}
	return limit
}

// rows shows a list whose good entries are left out from the given level on.
func rows[T any](l *layout, list []T, from squeeze, severity func(T) string, show func(T)) {
	bad := slices.DeleteFunc(slices.Clone(list), func(x T) bool { return isGood(severity(x)) })
	if l.squeeze >= from {
		list = bad
	}
	limited(l, list, min(max(maxRows, len(bad)+1), l.limit(fewRows, minRows)), severity, show)
}

func nodeSeverity(n overview.Node) string {
	if isGood(n.Severity) && slices.ContainsFunc(n.Links, func(link overview.Part) bool { return !isGood(link.Severity) }) {
		return health.Warning
	}
	return n.Severity
}

func (l *layout) status(s overview.Status) []screen.Line {
	l.lines = append(l.lines, screen.Text(s.Severity+":", styles[s.Severity]|screen.Bold).Add(" "+s.Headline, screen.Bold))
	l.groups(s.Groups)
	l.problems(s.Problems)
	if len(s.Nodes) == 0 {
		return l.lines
	}
	l.lines = append(l.lines, nil)
	l.parts(s)
	l.proofs(s)
	if l.Full {
		l.label = "Silence"
		for _, n := range s.Nodes {
			if n.LongestSilenceMS > 0 {
				l.wrap(fmt.Sprintf("%s: at most %.2f s between two heartbeats", n.Name, float64(n.LongestSilenceMS)/1000), screen.Plain)
			}
		}
		l.label = "Drill"
		for _, d := range s.FenceDrills {
			l.wrap(d.Text(s.Time), screen.Plain)
		}
		for _, d := range s.WatchdogDrills {
			l.wrap(d.Text(), screen.Plain)
		}
	}
	l.label = "Note"
	for _, note := range s.Notes {
		if l.squeeze < noExtras {
			l.wrap(note, screen.Plain)
		}
	}
	footer := "Reported by " + s.Node + " at " + s.Time.In(cmp.Or(l.Zone, time.UTC)).Format(time.TimeOnly) + "."
	if l.shortened {
		footer += " For the full text, run: hb status -v"
	}
	l.flow(nil, 0, words(footer, screen.Dim))
	return l.lines
}

// start begins a line with its margin.
func (l *layout) start() screen.Line {
	line := screen.Text(l.label, screen.Bold).Pad(margin)
	l.label = ""
	return line
}

func words(text string, style screen.Style) (pieces []screen.Line) {
	for _, w := range strings.Fields(text) {
		pieces = append(pieces, screen.Text(w, style))
	}
	return pieces
}

// flow continues a line with pieces, and wraps between them.
func (l *layout) flow(line screen.Line, indent int, pieces []screen.Line) {
	for i, p := range pieces {
		if i > 0 && line.Width()+1+p.Width() > l.Width {
			l.lines, line = append(l.lines, line), screen.Line{}.Pad(indent)
		} else if i > 0 {
			line = line.Add(" ", screen.Plain)
		}
		line = append(line, p...)
	}
	l.lines = append(l.lines, line)
}

func (l *layout) wrap(text string, style screen.Style) { l.flow(l.start(), margin, words(text, style)) }

// item adds an entry of a list, which gets one line unless the layout is full.
func (l *layout) item(text string, style screen.Style) {
	l.flow(l.start(), margin+2, words(l.shorten(text, 1), style))
}

// shorten cuts a text to the characters of some lines, unless the layout is full.
func (l *layout) shorten(text string, lines int) string {
	if room := lines * (l.Width - margin); !l.Full && utf8.RuneCountInString(text) > room {
		text, l.shortened = screen.Cut(text, room-3)+"...", true
	}
	return text
}

// limited shows the entries of a list in at most limit lines. If they do not fit, the worst are shown.
func limited[T any](l *layout, list []T, limit int, severity func(T) string, show func(T)) {
	var rest []T
	if !l.Full && len(list) > limit {
		rank := func(x T) int { return health.Rank(cmp.Or(severity(x), health.OK)) }
		list = slices.Clone(list)
		slices.SortStableFunc(list, func(a, b T) int { return rank(b) - rank(a) })
		list, rest, l.shortened = list[:limit-1], list[limit-1:], true
	}
	for _, x := range list {
		show(x)
	}
	if len(rest) > 0 {
		l.item(fmt.Sprintf("and %d more", len(rest)), screen.Dim)
	}
}

func (l *layout) groups(groups []overview.Group) {
	nameWidth, stateWidth := 0, 0
	for _, g := range groups {
		nameWidth, stateWidth = max(nameWidth, min(len(g.Name), l.Width/3)), max(stateWidth, min(len(g.Where()), l.Width/3))
	}
	rows(l, groups, noGoodGroups, func(g overview.Group) string { return g.Severity }, func(g overview.Group) {
		rest := strings.Join(g.VirtualIPs, " ")
		if g.Note != "" {
			rest += " (" + g.Note + ")"
		}
		pieces := []screen.Line{screen.Text(g.Name, screen.Plain).Pad(nameWidth + 1), screen.Text(g.Where(), styles[g.Severity]).Pad(stateWidth + 1)}
		l.flow(screen.Line{}.Pad(2), 4, append(pieces, words(rest, screen.Plain)...))
	})
}

// inOrder is for lists that are already sorted by importance.
func inOrder(overview.Problem) string { return "" }

func (l *layout) problems(list []overview.Problem) {
	for len(list) > 0 {
		l.explain(list[0])
		if list = list[1:]; !l.Full {
			break
		}
	}
	l.label = "Also"
	limited(l, list, l.limit(fewProblems, maxFurther), inOrder, func(p overview.Problem) {
		l.item(p.Text, styles[p.Severity])
		l.shortened = true
	})
}

func (l *layout) explain(p overview.Problem) {
	l.lines, l.label = append(l.lines, nil), "Cause"
	l.wrap(l.shorten(p.Text, l.limit(fewProblems, maxCause)), styles[p.Severity])
	l.label = "Next"
	for _, step := range p.Next {
		l.wrap(step.Sentence(), screen.Plain)
		if step.Command != "" {
			l.lines = append(l.lines, l.start().Add("  "+step.Command, screen.Bold))
		}
	}
	if p.Runbook != "" && p.Severity != health.Busy {
		l.label = "Runbook"
		l.wrap(problem.RunbookFile+"#"+p.Runbook, screen.Plain)
	}
	l.label = "Effects"
	limited(l, p.Effects, l.limit(fewEffects, maxEffects), inOrder, func(e overview.Problem) { l.item(e.Text, screen.Plain) })
}

// states returns the pieces of "eth0 up, eth1 down", or of "(eth0 up, eth1 down)" if there is a head before them.
func states(head screen.Line, parts ...overview.Part) (pieces []screen.Line) {
	open, end := "", ""
	if head != nil {
		pieces, open, end = append(pieces, head), "(", ")"
	}
	for i, p := range parts {
		after := ","
		if i == len(parts)-1 {
			after = end
		}
		pieces, open = append(pieces, screen.Text(open+p.Name+" ", screen.Plain).Add(p.State, styles[p.Severity]).Add(after, screen.Plain)), ""
	}
	return pieces
}

func (l *layout) parts(s overview.Status) {
	row := func(pieces []screen.Line) { l.flow(l.start(), margin+2, pieces) }
	l.label = "Nodes"
	rows(l, s.Nodes, noGoodParts, nodeSeverity, func(n overview.Node) {
		row(states(states(nil, n.Part)[0], n.Links...))
	})
	if l.label = "Witness"; s.Witness != nil && (l.squeeze < noGoodParts || !isGood(s.Witness.Severity)) {
		row(states(nil, *s.Witness))
	}
	if l.label = "Ping"; slices.ContainsFunc(s.Pings, func(p overview.Part) bool { return l.Full || p.Severity != health.OK }) {
		row(states(nil, s.Pings...))
	}
	l.label = "Mirrors"
	rows(l, s.Mirrors, noGoodParts, func(m overview.Mirror) string { return m.Severity }, func(m overview.Mirror) {
		row(states(screen.Text(m.Name+" of "+cmp.Or(m.Group, "no known group")+": ", screen.Plain).Add(m.Progress(), styles[m.Severity]), m.Disks...))
		if m.Scrub != "" && (l.Full || !l.shortened && s.Severity != health.Critical && len(s.Mirrors) <= maxRows/2) {
			row(words(m.Name+": "+m.Scrub, screen.Dim))
		}
	})
	l.label = "Backups"
	rows(l, s.Backups, noExtras, func(b overview.Part) string { return b.Severity }, func(b overview.Part) {
		row(append(words(b.Name+":", screen.Plain), words(b.State, styles[b.Severity])...))
	})
}
