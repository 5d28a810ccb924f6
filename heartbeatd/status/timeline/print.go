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
	for _, e := range all {
		if e.At.Year() != year && all[0].At.Year() != all[len(all)-1].At.Year() {
			year = e.At.Year()
			say("In %d:", year)
		}
		cause := e.Cause
		if cause == "" {
			cause = "services are started"
			if len(e.Steps) == 0 {
				cause = "a problem was logged"
			}
		}
		number := "-"
		if e.Number > 0 {
			number = fmt.Sprint(e.Number)
		}
		say("%3s  %s  %s", number, e.At.Format("Jan _2 15:04:05"), cause)
		for _, n := range e.Notes {
			say("     !  %s", n)
		}
		if e.MoreNotes > 0 {
			say("     !  and %d more", e.MoreNotes)
		}
		runs, several := e.runs(), e.several()
		for i, run := range runs {
			line := fmt.Sprintf("     %s  %s  %ss %s", run[0].At.Format("15:04:05"), run[0].Node, run[0].Op, names(run, several)+groupsOf(run))
			if i == len(runs)-1 {
				line = fmt.Sprintf("%-70s%s", line, e.away())
			}
			say("%s", strings.TrimRight(line, " "))
		}
		if len(runs) == 0 && len(e.Notes) == 0 && strings.HasSuffix(e.Cause, declaredDead) {
			say("     no group had to fail over")
		}
	}
	return err
}

// runs are steps in a row that one node does in one direction.
func (e *Episode) runs() (runs [][]Step) {
	for i, s := range e.Steps {
		if i > 0 && s.Node == e.Steps[i-1].Node && s.Op == e.Steps[i-1].Op {
			runs[len(runs)-1] = append(runs[len(runs)-1], s)
		} else {
			runs = append(runs, []Step{s})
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

// groupsOf returns the names of the groups that a run concerns, as the end of its line.
func groupsOf(run []Step) string {
	var groups []string
	for _, s := range run {
		if s.Group != "" && !slices.Contains(groups, s.Group) {
			groups = append(groups, s.Group)
		}
	}
	if len(groups) == 0 {
		return ""
	}
	return " [" + strings.Join(groups, ", ") + "]"
}

func (e *Episode) away() string {
	text := "  outage " + Seconds(e.Away)
	if !e.Fine {
		text = "  outage about " + Seconds(e.Away.Round(time.Second))
		if e.Away < time.Second {
			text = "  outage less than 1 s"
		}
	}
	switch {
	case !e.Lost:
		return ""
	case !e.Ended:
		return "" // for all that this log knows
	case e.Since:
		return text + " from its detection"
	}
	return text
}

// Seconds is a time as people say it.
func Seconds(d time.Duration) string {
	if d >= 10*time.Minute {
		return d.Round(time.Minute).String()
	}
	return fmt.Sprintf("%.1f s", d.Seconds())
}
