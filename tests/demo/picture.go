//go:build linux

package main

import (
	"fmt"
	"math"
	"strings"
)

// The picture is the end of the demo: for each part who served when, and for how long nobody did. It has 80 columns,
// and says the same without colour:
//
//	        1             2         3
//	serv-a  ···███████████xxxxxxxxxx··███
//	serv-b  ··················██████·····
//	nobody                ████      ██

// columns are those of the time; mark is how many there are between two numbers.
const columns, mark = 68, 10

// painter colours a text, or does not.
type painter func(style, text string) string

// picture draws all parts.
func picture(records []*record, paint painter) string {
	var b strings.Builder
	b.WriteString("\n" + paint(bold, "Active node over time") + "     █ active   · standby   x no power\n")
	var longest silence
	for _, r := range records {
		b.WriteString("\n" + paint(bold, r.Title) + "\n\n")
		r.draw(&b, paint)
		all := r.silences()
		b.WriteString("\n")
		for i, c := range r.Chapters {
			b.WriteString(strings.TrimRight(fmt.Sprintf("  %d  %-26s %s", i+1, c.Name, r.pauses(i, all)), " ") + "\n")
		}
		for _, s := range all {
			if s.seconds() > longest.seconds() {
				longest = s
			}
		}
	}
	last := "No client saw an outage."
	if longest.service != "" {
		last = fmt.Sprintf("The longest outage for a client: %.2f s (%s)", longest.seconds(), longest.service)
	}
	b.WriteString("\n" + paint(bold, last))
	return b.String()
}

// draw draws the bars of one part.
func (r *record) draw(b *strings.Builder, paint painter) {
	scale := 0.25 // seconds of a column
	for _, s := range []float64{0.5, 1, 2, 5, 10, 20, 60} {
		if r.End > scale*columns {
			scale = s
		}
	}
	row := func(name, style, cells string) {
		_, _ = fmt.Fprintf(b, "  %-8s%s\n", name, paint(style, strings.TrimRight(cells, " ")))
	}
	count := max(1, min(int(math.Round(r.End/scale)), columns))
	// bar asks for each column what fills most of it.
	bar := func(cell func(is func([]stretch, string) bool) string) (cells string) {
		for i := range count {
			cells += cell(func(all []stretch, by string) bool {
				return overlap(all, by, float64(i)*scale, float64(i+1)*scale) >= scale/2
			})
		}
		return cells
	}

	times, chapters := "", []byte(strings.Repeat(" ", count))
	for i := 0; i < count; i += mark {
		times += fmt.Sprintf("%-*s", mark, fmt.Sprintf("%g s", float64(i)*scale))
	}
	for i, c := range r.Chapters {
		chapters[min(int(c.At/scale), count-1)] = '1' + byte(i)
	}
	row("", dim, times)
	row("", plain, string(chapters))
	for _, s := range r.Services {
		if len(r.Services) > 1 {
			row(s.Name, plain, "")
		}
		for _, machine := range []string{"serv-a", "serv-b"} {
			row(machine, green, bar(func(is func([]stretch, string) bool) string {
				switch {
				case is(s.Served, machine):
					return "█"
				case is(r.Off, machine):
					return "x"
				}
				return "·"
			}))
		}
		row("nobody", red, bar(func(is func([]stretch, string) bool) string {
			if is(s.gaps(), "") {
				return "█"
			}
			return " "
		}))
	}
}

// overlap is for how long something was so with a machine between two times.
func overlap(all []stretch, by string, from, to float64) (sum float64) {
	for _, s := range all {
		if s.By == by {
			sum += max(0, min(s.To, to)-max(s.From, from))
		}
	}
	return sum
}

// silence is a time in which a client got no answer.
type silence struct {
	stretch
	service string
	chapter int
}

func (s silence) seconds() float64 { return s.To - s.From }

// gaps are the times between answers.
func (s service) gaps() (out []stretch) {
	for i := 1; i < len(s.Served); i++ {
		if from, to := s.Served[i-1].To, s.Served[i].From; from < to {
			out = append(out, stretch{"", from, to})
		}
	}
	return out
}

// silences are those of all services. One belongs to the chapter in which most of it is: the last answer may
// come while a machine loses its power.
func (r *record) silences() (out []silence) {
	for _, s := range r.Services {
		for _, g := range s.gaps() {
			in := 0
			for i, c := range r.Chapters {
				if c.At < (g.From+g.To)/2 {
					in = i
				}
			}
			out = append(out, silence{g, s.Name, in})
		}
	}
	return out
}

// pauses says how long the clients of each service were without an answer in a chapter, at most.
func (r *record) pauses(chapter int, all []silence) string {
	end := r.End
	if chapter+1 < len(r.Chapters) {
		end = r.Chapters[chapter+1].At
	}
	var parts []string
	for _, s := range r.Services {
		if len(s.Served) == 0 || s.Served[0].From > end {
			continue // nobody asks for it yet
		}
		longest := 0.0
		for _, x := range all {
			if x.service == s.Name && x.chapter == chapter {
				longest = max(longest, x.seconds())
			}
		}
		if longest > 0 {
			parts = append(parts, fmt.Sprintf("%s %.2f s", s.Name, longest))
		}
	}
	if len(parts) == 0 {
		return ""
	}
	return "outage: " + strings.Join(parts, ", ")
}
