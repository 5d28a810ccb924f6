package timeline

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
)

// Print writes the story: a number, the day and the cause, then what each node did.
func Print(w io.Writer, all []*Episode) (err error) {
	say := func(format string, args ...any) {
		if err == nil {
			_, err = fmt.Fprintf(w, format+"\n", args...)
		}
	}
	year := 0
	for i := 0; i < len(all); i++ {
		e := all[i]
		if e.At.Year() != year && all[0].At.Year() != all[len(all)-1].At.Year() {
			year = e.At.Year()
			say("In %d:", year)
		}
		number, title := "-", e.Title()
		if e.Number > 0 {
			number = fmt.Sprint(e.Number)
		}
		if backups := leadingBackups(all[i:]); len(backups) > 1 {
			title, i = backupsTitle(backups), i+len(backups)-1
		}
		say("%3s  %s  %s", number, e.At.Format(dayAndTime), title)
		for _, line := range e.details() {
			say("     %s", line)
		}
	}
	return err
}

const dayAndTime = "Jan _2 15:04:05"

// Title returns the cause, or what stands in for an unknown one.
func (e *Episode) Title() string {
	switch {
	case e.Cause != "":
		return e.Cause
	case len(e.Steps) == 0:
		return "a problem was logged"
	}
	return "services are started"
}

// details returns the lines below the title.
func (e *Episode) details() (lines []string) {
	if e.Kind == OfCommand && len(e.Command.Changed) > 0 {
		lines = append(lines, "changed "+strings.Join(e.Command.Changed, ", "))
	}
	for _, n := range e.Notes {
		lines = append(lines, "!  "+n)
	}
	if e.MoreNotes > 0 {
		lines = append(lines, fmt.Sprintf("!  and %d more", e.MoreNotes))
	}
	several := e.several()
	for _, run := range e.runs() {
		lines = append(lines, fmt.Sprintf("%s  %s  %ss %s", run[0].At.Format(time.TimeOnly), run[0].Node, run[0].Op, names(run, several)+inBrackets(run[0].Group)))
	}
	for _, o := range e.Outages() {
		lines = append(lines, o.text(e.Fine))
	}
	switch {
	case len(lines) == 0 && strings.HasSuffix(e.Cause, declaredDead):
		lines = append(lines, "no group had to fail over")
	case e.Kind == OfCommand && e.Command.Result == "failed":
		lines = append(lines, "the command has failed")
	}
	return lines
}

// leadingBackups returns the good backups with which a list begins. They share a line, so that they hide no other event.
func leadingBackups(all []*Episode) []*Episode {
	if end := slices.IndexFunc(all, func(e *Episode) bool { return e.Kind != OfBackup || len(e.Notes) > 0 }); end >= 0 {
		return all[:end]
	}
	return all
}

func backupsTitle(backups []*Episode) string {
	var groups []string
	for _, e := range backups {
		groups = append(groups, e.Group)
	}
	slices.Sort(groups)
	return fmt.Sprintf("%d backups have succeeded until %s", len(backups), backups[len(backups)-1].At.Format(dayAndTime)) + inBrackets(strings.Join(slices.Compact(groups), ", "))
}

// runs are the steps of a group that one node does in a row and in one direction.
func (e *Episode) runs() (runs [][]Step) {
	latest := map[string]int{}
	for _, s := range e.Steps {
		if i, begun := latest[s.Group]; begun && runs[i][0].Node == s.Node && runs[i][0].Op == s.Op {
			runs[i] = append(runs[i], s)
		} else {
			latest[s.Group], runs = len(runs), append(runs, []Step{s})
		}
	}
	return runs
}

// several tells which scripts run with different arguments.
func (e *Episode) several() map[string]bool {
	several, args := map[string]bool{}, map[string]string{}
	for _, s := range e.Steps {
		if last, seen := args[s.Resource]; seen && last != s.Args {
			several[s.Resource] = true
		}
		args[s.Resource] = s.Args
	}
	return several
}

// names are the scripts, with their arguments where there are several of a kind.
func names(run []Step, several map[string]bool) string {
	var out []string
	for _, s := range run {
		name := s.Resource
		if several[s.Resource] {
			name += " " + s.Args
		}
		if s.Took >= 0 {
			name += " (" + Seconds(s.Took) + ")"
		}
		out = append(out, name)
	}
	return strings.Join(out, ", ")
}

func inBrackets(groups string) string {
	if groups == "" {
		return ""
	}
	return " [" + groups + "]"
}

// text is precise only if the logs are fine.
func (o Outage) text(fine bool) string {
	text := "outage " + Seconds(o.Away)
	if !fine {
		text = "outage about " + Seconds(o.Away.Round(time.Second))
		if o.Away < time.Second {
			text = "outage less than 1 s"
		}
	}
	if o.Since {
		text += " from its detection"
	}
	return text + inBrackets(o.Group)
}

// Seconds is a time as people say it.
func Seconds(d time.Duration) string {
	if d >= 10*time.Minute {
		return d.Round(time.Minute).String()
	}
	return fmt.Sprintf("%.1f s", d.Seconds())
}
