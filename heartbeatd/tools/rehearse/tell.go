package rehearse

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// Seconds is a time as people say it: 0.9 s, 11.1 s.
func Seconds(d time.Duration) string { return fmt.Sprintf("%.1f s", d.Seconds()) }

// said is what the log of the daemon repeats, explains, or says in other words in the next line.
var said = []string{
	"Shared disks are not protected.", "lost packet", "Deadtime value may be too small", "Both machines own", "Late heartbeat", "no heartbeat has been received from",
}

// worth are lines that explain what happens, though nothing is wrong.
var worth = []string{"group ", "failback", "waits ", "wait_for_peer", "without stonith_delay", "has had time to stop", "no other node has taken",
	" failed a check: ", "restarting ", " is healthy again", "the failures of ", "the health of ", "the check of "}

// meant is what the words of no_quorum stand for.
var meant = map[string]string{
	"alone": "it may continue without the peer", "out": "it runs nothing until it is in contact with the peer", "both": "both nodes take part again",
}

// log tells what the daemon logs of its decisions.
func (m *machine) log(a cluster.Log) {
	w := m.w
	has := func(list []string) bool {
		return slices.ContainsFunc(list, func(s string) bool { return strings.Contains(a.Text, s) })
	}
	dead, isDead := strings.CutSuffix(a.Text, ": is dead")
	dead = strings.TrimPrefix(dead, "node ")
	switch {
	case isDead && w.left(dead), strings.Contains(a.Text, "the foreign resources") && !w.hasForeign(m), strings.Contains(a.Text, "the local resources") && !w.hasLocal(m):
		// nothing comes of it
	case isDead && a.Level >= model.Warn:
		w.tell(m, false, "%s (deadtime %s)", a.Text, short(w.s.Config.Deadtime))
	case a.Text == "No STONITH device configured.":
		if w.s.Config.Quorum.Policy == 0 {
			w.tell(m, true, "no STONITH device: if %s is alive and only the links are down, both nodes will run its groups", m.lost)
		}
	case has(said):
	case strings.HasSuffix(a.Text, "Retrying...") && w.saidAt[a.Text] > w.event-w.began: // Endless retries change nothing.
	case a.Level >= model.Warn:
		w.tell(m, true, "%s", a.Text)
	case strings.HasPrefix(a.Text, "quorum: "):
		w.tell(m, false, "%s (%s)", a.Text, meant[a.Text[strings.LastIndexByte(a.Text, ' ')+1:]])
	case has(worth):
		w.tell(m, false, "%s", a.Text)
	}
	if isDead {
		m.lost = dead
	}
}

// left: heartbeat was stopped there.
func (w *World) left(node string) bool {
	i := w.nodeOf(node)
	return i >= 0 && w.nodes[i].on && w.nodes[i].core == nil
}

// hasLocal and hasForeign: there are groups that the words of the original can be about.
func (w *World) hasLocal(m *machine) bool {
	return slices.ContainsFunc(w.s.Config.Groups, func(g model.Group) bool { return g.Home == m.name })
}

func (w *World) hasForeign(m *machine) bool {
	return slices.ContainsFunc(w.s.Config.Groups, func(g model.Group) bool { return g.Home != m.name })
}

// short is a time without zeros behind it: 10 s, 1m30s.
func short(d time.Duration) string {
	if d%time.Second == 0 && d < 2*time.Minute {
		return fmt.Sprintf("%d s", int(d.Seconds()))
	}
	return d.String()
}

// sum tells what became of the groups that something happened to.
func (w *World) sum() {
	touched := false
	for g := range w.groups {
		if w.groups[g].touched {
			touched = true
			w.sumOf(g)
		}
	}
	if !touched {
		w.lines = append(w.lines, Line{At: w.event - w.began, Text: "no group changes its node"})
	}
}

func (w *World) sumOf(g int) {
	f, group := &w.groups[g], w.s.Config.Groups[g]
	what, was := "the group runs", "the outage lasted"
	switch n := len(group.Resources); {
	case len(w.groups) > 1:
		what = group.Label() + " runs"
	case n == 2:
		what, was = "both resources run", "the outage lasted"
	case n > 2:
		what, was = fmt.Sprintf("all %d resources run", n), "the outage lasted"
	}
	line := Line{At: f.settled - w.began}
	var on []string
	for _, m := range w.nodes {
		if m.serves(g) {
			on = append(on, m.name)
		}
	}
	switch {
	case len(on) > 1:
		line.Text, line.Bad = what+" on "+strings.Join(on, " and ")+" at the same time", true
	case len(on) == 0:
		line.Text, line.Bad = what+" nowhere", true
		for _, m := range w.nodes {
			if m.has[g] > 0 && m.unreachable(g) {
				line.Text = what + " on " + m.name + ", which clients cannot reach"
			}
			if m.runs() && slices.Contains(m.paused, g) {
				line.Text = group.Label() + " stays paused on " + m.name
			} else if m.runs() && m.writesWait(g) {
				line.Text = group.Label() + " stays on " + m.name + ", and its writes are suspended"
			}
		}
		for p := range w.broken {
			if p.group == g && w.nodes[p.node].on && w.nodes[p.node].has[g] == len(group.Resources) {
				line.Text = group.Resources[p.resource] + " stays on " + w.nodes[p.node].name + " and does not work"
			}
		}
	case f.away == 0:
		line.Text = what + " on " + on[0] + ", without an outage"
	default:
		line.Text = what + " on " + on[0] + "; " + was + " " + Seconds(f.away)
	}
	f.away, f.touched = 0, false
	w.lines = append(w.lines, line)
}

// Lines is the story so far, in the order of time.
func (w *World) Lines() []Line {
	slices.SortStableFunc(w.lines, func(a, b Line) int { return cmp.Compare(a.At, b.At) })
	lines := slices.Clone(w.lines)
	for i := range lines {
		lines[i].Text = w.s.Config.Secrets.Text(lines[i].Text)
	}
	return lines
}

// Verdict is the exit code of hb_sim.
func (w *World) Verdict() int {
	code := 0
	for g := range w.groups {
		switch {
		case w.groups[g].twice:
			return RanTwice
		case w.owner(g) == nil:
			code = RunsNowhere
		}
	}
	return code
}

// Verdicts besides 0: at the end each group runs once, and none ever ran twice.
const (
	RunsNowhere = 1
	RanTwice    = 3
)

// Print writes the story: when, where, what; an exclamation mark stands before what people should think about.
func (w *World) Print(out io.Writer) error {
	wide := 0
	for _, n := range w.s.Config.Nodes {
		wide = max(wide, len(n))
	}
	for _, l := range w.Lines() {
		mark := ""
		if l.Bad {
			mark = "! "
		}
		if _, err := fmt.Fprintf(out, "%7s  %-*s  %s%s\n", Seconds(l.At), wide, l.Node, mark, l.Text); err != nil {
			return err
		}
	}
	return nil
}
