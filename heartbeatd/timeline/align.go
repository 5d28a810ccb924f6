package timeline

import (
	"regexp"
	"slices"
	"time"
)

// echoes are pairs of lines that two nodes log at the same moment: the first about the second one's node.
var echoes = []struct{ here, there *regexp.Regexp }{
	{regexp.MustCompile(`^Status update for node (\S+): status (active|up)$`), regexp.MustCompile(`^Local status now set to: '(active|up)'$`)},
	{regexp.MustCompile(`^(\S+) wants to go standby \[(\S+)\]$`), regexp.MustCompile(`^\S+ wants to go standby \[(\S+)\]$`)},
	{regexp.MustCompile(`^Received shutdown notice from '(\S+)'\.()$`), regexp.MustCompile(`^All HA resources relinquished\.()$`)},
}

// sameClock is how far apart lines of one moment may stand: most logs have whole seconds.
const sameClock = 2 * time.Second

// enough is how many lines of a kind are compared with each: the last ones.
const enough = 100

// Ahead is how much the clock of node was ahead of that of ref: most pairs of lines agree on it. ok is false if there are none.
func Ahead(records []Record, ref, node string) (d time.Duration, ok bool) {
	var all []time.Duration
	for _, e := range echoes {
		words := map[string][]time.Time{}
		for _, r := range records {
			if r.Node != node {
				continue
			}
			if m := e.there.FindStringSubmatch(r.Text); m != nil {
				words[m[1]] = append(words[m[1]], r.At)
			}
		}
		compared := 0
		for _, r := range slices.Backward(records) {
			if r.Node != ref || compared == enough*enough {
				continue
			}
			m := e.here.FindStringSubmatch(r.Text)
			if m == nil || m[1] != node {
				continue
			}
			compared++
			times := words[m[2]]
			for _, at := range times[max(0, len(times)-enough):] {
				all = append(all, at.Sub(r.At))
			}
		}
	}
	if len(all) == 0 {
		return 0, false
	}
	slices.Sort(all)
	best, votes, j := time.Duration(0), 0, 0
	for i := range all {
		for j < len(all) && all[j]-all[i] <= sameClock {
			j++
		}
		middle := all[(i+j-1)/2]
		if j-i > votes || j-i == votes && middle.Abs() < best.Abs() {
			best, votes = middle, j-i
		}
	}
	return best, true
}

// Align sets the records of all nodes to the clock of ref, and sorts them. It returns by how much others were ahead, where that
// can be seen.
func Align(records []Record, ref string) map[string]time.Duration {
	ahead := map[string]time.Duration{}
	about := map[string][]Record{} // for each node, its own echoes and those of ref about it
	for _, r := range records {
		for _, e := range echoes {
			if r.Node != ref && e.there.MatchString(r.Text) {
				about[r.Node] = append(about[r.Node], r)
			} else if m := e.here.FindStringSubmatch(r.Text); m != nil && r.Node == ref && m[1] != ref {
				about[m[1]] = append(about[m[1]], r)
			}
		}
	}
	for node, lines := range about {
		if d, ok := Ahead(lines, ref, node); ok && d.Abs() >= sameClock {
			ahead[node] = d
		}
	}
	for i := range records {
		records[i].At = records[i].At.Add(-ahead[records[i].Node])
	}
	slices.SortStableFunc(records, func(a, b Record) int { return a.At.Compare(b.At) })
	return ahead
}
