package timeline

import (
	"cmp"
	"time"
)

// disorder is how much earlier than its predecessor a line may be, as after a step of the clock, without being from the next year.
const disorder = 31 * 24 * time.Hour

// ParseFile reads the lines of one file. A line without a year gets it from the order of the lines of its node.
func ParseFile(lines []string, now time.Time, loc *time.Location) []Record {
	records, node := make([]Record, 0, len(lines)), ""
	runs := map[string]yearless{}
	for _, line := range lines {
		r, ok := Parse(line, now, loc)
		if !ok {
			continue
		}
		if _, seen := runs[r.Node]; !seen {
			runs[r.Node] = runs[""] // Lines of scripts may begin the file.
		}
		records, node = append(records, r), cmp.Or(r.Node, node)
		run := runs[node]
		if yearlessLine.MatchString(line) {
			run.times = append(run.times, &records[len(records)-1].At)
		} else {
			run.place(r.At, now)
			run = yearless{after: r.At}
		}
		runs[node] = run
	}
	for _, run := range runs {
		run.place(now, now)
	}
	return records
}

// yearless is a run of lines without a year.
type yearless struct {
	after time.Time // This is the time of the line before them, if there is one.
	times []*time.Time
}

// place counts back from the next known time, and forward from the previous one. If the two disagree by whole years, those
// have passed in the longest silence.
func (y yearless) place(next, now time.Time) {
	latest, split, longest := now.Add(24*time.Hour), 0, time.Duration(0)
	for i := len(y.times); i > 0 || i == 0 && !y.after.IsZero(); i-- {
		at, limit := new(y.after), next.Add(disorder)
		if i > 0 {
			at = y.times[i-1]
		}
		if limit.After(latest) {
			limit = latest
		}
		if *at = lastBefore(*at, limit); next.Sub(*at).Abs() > longest && !y.after.IsZero() {
			split, longest = i, next.Sub(*at).Abs()
		}
		next = *at
	}
	for _, at := range y.times[:split] {
		if forward := lastBefore(*at, y.after.Add(-disorder).AddDate(1, 0, 0)); !forward.After(latest) {
			*at = forward
		}
		y.after = *at
	}
}

// lastBefore moves a time to the last year in which its day exists and it is not after limit.
func lastBefore(at, limit time.Time) time.Time {
	for year := limit.In(at.Location()).Year(); ; year-- {
		if t := at.AddDate(year-at.Year(), 0, 0); t.Day() == at.Day() && !t.After(limit) {
			return t
		}
	}
}
