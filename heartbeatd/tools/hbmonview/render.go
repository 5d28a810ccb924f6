package hbmonview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/internal/screen"
	"example.org/classicha.git/internal/wording"
)

// Options say how to lay out.
type Options struct {
	Width    int  // columns; at least 20 are assumed
	Counters bool // show the counters too
	Zone     *time.Location
}

// Render lays a view out. The first line is the summary. Lines may be longer
// than the width only where a single word is; screen cuts them.
func Render(v cluster.View, o Options) []screen.Line {
	o.Width = max(o.Width, 20)
	if o.Zone == nil {
		o.Zone = time.UTC
	}
	sev, text := Summary(v)
	head := screen.Text(sev.String()+":", sev.style()).Pad(len(sev.String()) + 2)
	out := flow(head, indent, words(text), 1, o.Width)
	out = append(out, title(v, o))
	out = append(out, state(v, o)...)
	out = append(out, nodes(v, o)...)
	out = append(out, groups(v, o)...)
	out = append(out, mirrors(v, o)...)
	out = append(out, warnings(v, o)...)
	if o.Counters {
		out = append(out, counters(v, o)...)
	}
	return out
}

func encryptionWord(v cluster.View) string {
	if v.Encrypted() {
		return "encrypted"
	}
	return "not encrypted"
}

func words(text string) []screen.Line {
	var out []screen.Line
	for _, w := range strings.Fields(text) {
		out = append(out, screen.Text(w, screen.Plain))
	}
	return out
}

// title is a bar across the screen: the node and the time.
func title(v cluster.View, o Options) screen.Line {
	l := screen.Text(" "+v.Node+" ", screen.Reverse|screen.Bold)
	program := "heartbeatd"
	if v.Program != "" { // Version is that of the Heartbeat which the daemon behaves like.
		program += " " + v.Program
	}
	right := v.Now.In(o.Zone).Format("Mon Jan _2 15:04:05 2006") + " "
	if l.Width()+2+len(program)+2+len(right) <= o.Width {
		l = l.Add(" "+program, screen.Reverse)
	} else if l.Width()+2+len(right) > o.Width {
		right = v.Now.In(o.Zone).Format("15:04:05") + " "
	}
	if pad := o.Width - l.Width() - len(right); pad > 0 {
		l = l.Add(strings.Repeat(" ", pad), screen.Reverse).Add(right, screen.Reverse)
	}
	return l
}

// state is this node's own state as pairs, two in a row where there is room.
func state(v cluster.View, o Options) []screen.Line {
	type pair struct {
		name string
		cell
	}
	var p []pair
	add := func(name, text string, st screen.Style) { p = append(p, pair{name, cell{text, st}}) }

	st, style := v.Status, statusStyle(v.Status)
	switch {
	case v.Shutdown:
		st, style = st+", stopping", screen.Cyan
	case st == "init" || st == "up":
		st += ", waiting for the other nodes"
	}
	add("Status", st, style)
	add("Resources", holdsText(v), holdsStyle(v))
	add("Failback", v.AutoFailback, screen.Plain)
	fencing, fenceStyle := fencingWord(v)
	add("Fencing", fencing, fenceStyle)
	if q := v.Quorum; q != nil {
		text, style := "yes", screen.Plain
		if !q.Have {
			text, style = "no", screen.Red
		}
		text += fmt.Sprintf(", %d of %d votes (no_quorum %s)", q.Votes, q.Expected, q.Policy)
		add("Quorum", text, style)
		if q.Witness != nil {
			add("Witness", witness(q.Witness), screen.Plain)
		}
	}
	if v.Encryption != nil {
		add("Heartbeats", encryptionWord(v), screen.Plain)
	}
	add("Keepalive", seconds(v.KeepaliveMS), screen.Plain)
	add("Deadtime", seconds(v.DeadtimeMS), screen.Plain)
	if !v.Started.IsZero() {
		add("Running for", wording.Age(v.Now.Sub(v.Started)), screen.Plain)
	}
	add("Generation", fmt.Sprint(v.Generation), screen.Plain)
	if v.Program != "" {
		add("Version", v.Program, screen.Plain)
	}
	for _, n := range v.Nodes {
		if n.Name == v.Node && n.Maintenance != nil {
			add("Maintenance", "since "+n.Maintenance.Since.In(o.Zone).Format("Jan _2 15:04"), screen.Yellow|screen.Bold)
		}
	}
	if v.Standby != "" {
		add("Standby", standbyText(v.Standby), screen.Cyan|screen.Bold)
	}

	const nameWidth = 13
	second := 0
	if o.Width >= 60 {
		second = o.Width/2 + 2
	}
	var out []screen.Line
	for i := 0; i < len(p); i++ {
		l := screen.Text("", screen.Plain).Add("  ", screen.Plain).Add(p[i].name, screen.Dim).Pad(indent+nameWidth).Add(p[i].text, p[i].style)
		if second > 0 && i+1 < len(p) && l.Width() < second && second+nameWidth+len(p[i+1].text) <= o.Width {
			l = l.Pad(second).Add(p[i+1].name, screen.Dim).Pad(second+nameWidth).Add(p[i+1].text, p[i+1].style)
			i++
		}
		out = append(out, l)
	}
	return out
}

func holdsText(v cluster.View) string {
	holds := cmp.Or(v.Holds, "unknown")
	switch {
	case v.ResState == "legacy":
		return holds + ", legacy mode"
	case v.Stable:
		return holds + ", stable"
	case v.ResState == "" || v.ResState == "stable":
		return holds + ", in transition"
	}
	return holds + ", in transition (" + v.ResState + ")"
}

func holdsStyle(v cluster.View) screen.Style {
	if v.Stable {
		return screen.Plain
	}
	return screen.Cyan
}

// standbyText turns "me foreign" into a sentence.
func standbyText(s string) string {
	who, class, _ := strings.Cut(s, " ")
	what := class + " resources"
	switch who {
	case "me":
		return "this node is switching over its " + what
	case "other":
		return "the peer is switching over its " + what
	case "done":
		return "the switchover of " + what + " is finishing"
	}
	return s
}

func section(title string) []screen.Line {
	return []screen.Line{nil, screen.Text(title, screen.Bold)}
}

func nodes(v cluster.View, o Options) []screen.Line {
	if len(v.Nodes) == 0 {
		return nil
	}
	cols := []column{{"Node", 0, 8}, {"Status", 0, 0}, {"Holds", 2, 0}, {"Heard", 1, 0}, {"Links", 0, 0}}
	var rows [][]cell
	var links [][]screen.Line
	widest := len("Links")
	for _, n := range v.Nodes {
		rows = append(rows, []cell{
			{n.Name, screen.Plain}, {n.Status, statusStyle(n.Status)}, {nodeHolds(n), screen.Plain},
			heard(n, v), {"", screen.Plain}})
		var ls []screen.Line
		for _, l := range n.Links {
			p := screen.Text(l.Name+" ", screen.Plain).Add(l.Status, linkStyle(l.Status))
			if l.Faulty {
				p = p.Add(" FAULTY", screen.Yellow)
			}
			if n.Name == v.Node && l.Status != "up" {
				// A node never hears itself on a serial line or by unicast: that is no fault.
				p = screen.Text(l.Name+" -", screen.Plain)
			}
			ls = append(ls, p)
			widest = max(widest, p.Width())
		}
		links = append(links, ls)
	}
	w := layout(cols, rows, o.Width, min(widest, o.Width/2))
	out := append(section("Nodes"), header(cols, w))
	for i, r := range rows {
		mark, style := " ", screen.Plain
		if v.Nodes[i].Name == v.Node {
			mark, style = "*", screen.Bold
			r[0].style |= screen.Bold
		}
		l := row(mark, style, r, w)
		out = append(out, flow(l, l.Width(), links[i], 2, o.Width)...)
	}
	return out
}

func nodeHolds(n cluster.NodeView) string {
	switch {
	case n.Type == "ping":
		return "-"
	case n.Holds == "":
		return "unknown"
	}
	return n.Holds
}

func heard(n cluster.NodeView, v cluster.View) cell {
	switch {
	case n.Name == v.Node:
		return cell{"this node", screen.Dim}
	case n.LastMS < 0:
		return cell{"never", screen.Dim}
	case n.LastMS < 1000:
		return cell{"just now", screen.Plain}
	}
	c := cell{wording.Age(time.Duration(n.LastMS)*time.Millisecond) + " ago", screen.Plain}
	if v.DeadtimeMS > 0 && n.LastMS > v.DeadtimeMS/2 && n.Status != "dead" {
		c.style = screen.Yellow
	}
	return c
}

func groups(v cluster.View, o Options) []screen.Line {
	if len(v.Groups) == 0 {
		return []screen.Line{nil, screen.Text("Groups", screen.Bold), screen.Text("  none in haresources", screen.Dim)}
	}
	cols := []column{{"Group", 0, 12}, {"Preferred", 1, 0}, {"State", 0, 0}, {"Runs on", 0, 0}}
	var rows [][]cell
	widest := len("Runs on")
	for _, g := range v.Groups {
		owner := cell{g.Owner, screen.Plain}
		switch {
		case g.Owner == "":
			owner = cell{"-", screen.Dim}
		case g.Owner != g.Home:
			owner.style = screen.Yellow
		}
		rows = append(rows, []cell{{g.Label(), screen.Plain}, {g.Home, screen.Dim}, {g.State, groupStyle(g.State)}, owner})
		widest = max(widest, len(g.Owner))
	}
	var silent []string // owners that do not tell what really runs
	w := layout(cols, rows, o.Width, min(widest, 16))
	out := append(section("Groups"), header(cols, w))
	for i, g := range v.Groups {
		out = append(out, row(" ", screen.Plain, rows[i], w).Add(rows[i][3].text, rows[i][3].style))
		if listsMore(g) {
			var ps []screen.Line
			for _, r := range g.Resources {
				ps = append(ps, screen.Text(r, screen.Dim))
			}
			out = append(out, flow(screen.Text("    ", screen.Plain), 4, ps, 1, o.Width)...)
		}
		if g.Reason != "" {
			first := screen.Text("    ", screen.Plain).Add("why:", groupStyle(g.State)|screen.Bold).Add(" ", screen.Plain)
			out = append(out, flow(first, 9, words(g.Reason), 1, o.Width)...)
		}
		if g.NotStarted != nil {
			first := screen.Text("    ", screen.Plain).Add("not started here:", groupStyle(g.State)|screen.Bold).Add(" ", screen.Plain)
			out = append(out, flow(first, 9, words(g.NotStarted.Text), 1, o.Width)...)
		}
		if text := failback(g, v); text != "" {
			out = append(out, flow(screen.Text("    ", screen.Plain), 4, words(text), 1, o.Width)...)
		}
		out = append(out, checkLines(v, g, o)...)
		out = append(out, announcementLines(v, g, o)...)
		out = append(out, drillLines(v, g, o)...)
		if b, ok := v.BackupOf(g); ok {
			out = append(out, flow(screen.Text("    backup: ", screen.Plain), 9, words(b.Describe(v.Now)), 1, o.Width)...)
		}
		if g.Check == model.CheckNone && !g.Assumed {
			out = append(out, flow(screen.Text("    ", screen.Plain), 4, words("not monitored: a failure causes no restart and no failover"), 1, o.Width)...)
		}
		if g.Assumed && !slices.Contains(silent, g.Owner) {
			silent = append(silent, g.Owner)
		}
	}
	for _, n := range silent {
		text := "not confirmed: " + n + " reports that it holds its groups, but not whether they run"
		out = append(out, flow(screen.Text("  ", screen.Plain), indent, words(text), 1, o.Width)...)
	}
	return out
}

// failback says when a group goes home; "" if it does not.
func failback(g cluster.GroupView, v cluster.View) string {
	switch f := g.Failback; {
	case f == nil:
		return ""
	case f.Mirrors:
		return "fails back to " + f.To + " when its disks are UpToDate"
	case !v.Now.Before(f.At):
		return "fails back to " + f.To + " now"
	default:
		return "fails back to " + f.To + " in " + wording.Age(f.At.Sub(v.Now))
	}
}

// listsMore tells whether the line of a group has more than the word by which it is shown.
func listsMore(g cluster.GroupView) bool {
	return len(g.Resources) > 1 || len(g.Resources) == 1 && g.Resources[0] != g.Label()
}

// mirrors are the DRBD resources of groups.
func mirrors(v cluster.View, o Options) []screen.Line {
	if len(v.Mirrors) == 0 {
		return nil
	}
	cols := []column{{"Mirror", 0, 8}, {"Connection", 0, 10}, {"Disk", 2, 0}, {"Peer disk", 1, 0}, {"Group", 0, 0}}
	var rows [][]cell
	names := v.GroupNames()
	for _, m := range v.Mirrors {
		conn, style := m.Connection, screen.Plain
		if m.Percent > 0 {
			conn += fmt.Sprintf(" %.1f %%", m.Percent)
		}
		if m.Encrypted {
			conn += ", encrypted"
		}
		if m.Problem != "" {
			conn, style = m.Problem, screen.Yellow
		}
		rows = append(rows, []cell{{m.Name, screen.Plain}, {conn, style}, diskCell(m.Disk), diskCell(m.PeerDisk), {names.Label(m.Group), screen.Dim}})
	}
	w := layout(cols, rows, o.Width, len("Group"))
	out := append(section("Mirrors"), header(cols, w))
	for _, r := range rows {
		last := r[len(r)-1]
		out = append(out, row(" ", screen.Plain, r, w).Add(screen.Clean(last.text), last.style))
	}
	for _, m := range v.Mirrors {
		if text := m.Scrub.Summary(v.Now); text != "" {
			out = append(out, screen.Text("  "+screen.Clean(m.Name)+": "+text, screen.Dim))
		}
	}
	for _, text := range decisions(v) {
		out = append(out, screen.Line{}.Add("  "+screen.Clean(text), screen.Yellow))
	}
	return out
}

func diskCell(state string) cell {
	if state == "UpToDate" || state == "" {
		return cell{state, screen.Plain}
	}
	return cell{state, screen.Yellow}
}

func warnings(v cluster.View, o Options) []screen.Line {
	list := health.NeedOperator(v)
	if len(list) == 0 {
		return nil
	}
	out := section("Warnings")
	for _, p := range list {
		out = append(out, flow(screen.Text("! ", Severity(health.Rank(p.Severity)).style()), indent, words(cmp.Or(p.Detail, p.Text)), 1, o.Width)...)
	}
	return out
}

func counters(v cluster.View, o Options) []screen.Line {
	out := section("Counters")
	var names []string
	for n, c := range v.Counters {
		if c != 0 {
			names = append(names, n)
		}
	}
	if len(names) == 0 {
		return append(out, screen.Text("  all zero", screen.Dim))
	}
	slices.Sort(names)
	wide := 0
	for _, n := range names {
		wide = max(wide, len(n))
	}
	for _, n := range names {
		out = append(out, screen.Text("  ", screen.Plain).Add(n, screen.Plain).Pad(indent+wide+2).Add(fmt.Sprint(v.Counters[n]), screen.Plain))
	}
	return out
}

func statusStyle(s string) screen.Style {
	switch s {
	case "active", "ping":
		return screen.Green
	case "dead":
		return screen.Red | screen.Bold
	}
	return screen.Cyan
}

func linkStyle(s string) screen.Style {
	if s == "up" {
		return screen.Green
	}
	return screen.Red | screen.Bold
}

func groupStyle(s string) screen.Style {
	switch s {
	case "running":
		return screen.Green
	case "failed", "stuck":
		return screen.Red | screen.Bold
	case "starting", "stopping":
		return screen.Cyan
	}
	return screen.Plain
}

// seconds prints milliseconds as ha.cf has them: 1 s, 1.5 s, 200 ms.
func seconds(ms int64) string {
	if ms < 1000 {
		return fmt.Sprintf("%d ms", ms)
	}
	return strings.TrimSuffix(strings.TrimRight(fmt.Sprintf("%d.%03d", ms/1000, ms%1000), "0"), ".") + " s"
}
