//go:build linux

package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"example.org/classicha.git/tests/internal/figures"
)

// details has a line for each job and subject. Two figures in a cell are those of the Primary and the Secondary.
func details(rows []row) *table {
	t := newTable(2, "job", "subject", "median", "ratio", "(range)", "CPU µs/op", "flushes/op", "resident MiB", "")
	for _, r := range rows {
		ratios := r.column(sample.ratio)
		var cpu, flushes, resident string
		if first := r.samples[0]; first.ops > 0 && first.used != (usage{}) {
			flushes = r.median(func(s sample) float64 { return float64(s.used.flushes[0]) / s.ops })
		}
		if r.samples[0].used.cpu > 0 {
			resident = r.median(func(s sample) float64 { return float64(s.used.resident[0]) / mib }) + " + " +
				r.median(func(s sample) float64 { return float64(s.used.resident[1]) / mib })
		}
		if flushes != "" && resident != "" {
			cpu = r.median(func(s sample) float64 { return s.used.cpu.Seconds() * 1e6 / s.ops })
			flushes += " + " + r.median(func(s sample) float64 { return float64(s.used.flushes[1]) / s.ops })
		}
		var notes []string
		for i, n := range r.samples[0].notes {
			notes = append(notes, n.name+": "+r.median(func(s sample) float64 { return s.notes[i].value }))
		}
		t.add(r.job.name, r.subject, r.median(func(s sample) float64 { return s.value })+" "+r.job.unit,
			fmt.Sprintf("%.2f", median(ratios)), fmt.Sprintf("(%.2f–%.2f)", slices.Min(ratios), slices.Max(ratios)),
			cpu, flushes, resident, strings.Join(notes, ", "))
	}
	return t
}

// publish offers all figures of the rows to the manual, as PREFIX/JOB/SUBJECT and names below that.
func publish(prefix string, rows []row) {
	for _, r := range rows {
		record := func(figure func(sample) float64, name ...string) {
			figures.Record(r.column(figure), append([]string{prefix, r.job.name, r.subject}, name...)...)
		}
		record(sample.ratio)
		record(func(s sample) float64 { return s.value }, "value")
		record(func(s sample) float64 { return s.yardstick }, "yardstick")
		record(func(s sample) float64 { return s.used.cpu.Seconds() * 1e6 / s.ops }, "cpu")
		for i, n := range r.samples[0].notes {
			record(func(s sample) float64 { return s.notes[i].value }, n.name)
		}
		if i := slices.IndexFunc(rows, func(o row) bool { return o.job.name == r.job.name && o.subject == "C" }); i >= 0 {
			record(func(s sample) float64 { return s.ratio() / median(rows[i].column(sample.ratio)) }, "share of C")
		}
	}
}

// summary has a line for each job, and a column for each subject except the raw disk.
func summary(rows []row) *table {
	rows = slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return r.subject == "raw" })
	head := []string{"job", "", "yardstick", ""}
	fixed := len(head)
	for _, r := range rows {
		if !slices.Contains(head[fixed:], r.subject) {
			head = append(head, r.subject)
		}
	}
	t := newTable(3, head...)
	for i, r := range rows {
		if i == 0 || rows[i-1].job.name != r.job.name {
			t.add(r.job.name, r.job.title, cmp.Or(r.job.yardstick, "raw disk"), r.median(func(s sample) float64 { return s.yardstick })+" "+r.job.unit)
		}
		t.rows[len(t.rows)-1][fixed+slices.Index(head[fixed:], r.subject)] = fmt.Sprintf("%.2f", median(r.column(sample.ratio)))
	}
	return t
}

func (s sample) ratio() float64 { return s.value / s.yardstick }

func (r row) column(figure func(sample) float64) (values []float64) {
	for _, s := range r.samples {
		values = append(values, figure(s))
	}
	return values
}

// median formats the median of a figure with about three digits.
func (r row) median(figure func(sample) float64) string {
	switch x := median(r.column(figure)); {
	case x >= 100 || x == 0:
		return fmt.Sprintf("%.0f", x)
	case x >= 10:
		return fmt.Sprintf("%.1f", x)
	case x >= 1:
		return fmt.Sprintf("%.2f", x)
	default:
		return fmt.Sprintf("%.3f", x)
	}
}

// median of an even number of values is the mean of the middle two.
func median(values []float64) float64 {
	s := slices.Sorted(slices.Values(values))
	return (s[(len(s)-1)/2] + s[len(s)/2]) / 2
}

// table is columns of text. The first ones are aligned to the left, and the others to the right.
type table struct {
	left int
	rows [][]string
}

func newTable(left int, head ...string) *table { return &table{left, [][]string{head}} }

// add adds a row, whose last cells may be missing.
func (t *table) add(cells ...string) {
	row := make([]string, len(t.rows[0]))
	copy(row, cells)
	t.rows = append(t.rows, row)
}

func (t *table) String() string {
	width := make([]int, len(t.rows[0]))
	for _, r := range t.rows {
		for i, c := range r {
			width[i] = max(width[i], utf8.RuneCountInString(c))
		}
	}
	var out strings.Builder
	for _, r := range t.rows {
		line := ""
		for i, c := range r {
			if i < t.left {
				line += fmt.Sprintf("  %-*s", width[i], c)
			} else {
				line += fmt.Sprintf("  %*s", width[i], c)
			}
		}
		out.WriteString(strings.TrimRight(line, " ") + "\n")
	}
	return out.String()
}
