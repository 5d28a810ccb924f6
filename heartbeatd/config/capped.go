package config

import "fmt"

// MaxFindings is how many findings of one level are reported for one file. A file that is not a configuration at all
// has a finding in every line.
const MaxFindings = 100

// Capped returns the findings for display. Those beyond MaxFindings are replaced by one finding that counts them, so the
// worst level and a refusal are preserved.
func (fs Findings) Capped() Findings {
	type class struct {
		file  string
		level Level
	}
	total, refused := map[class]int{}, map[class]bool{}
	for _, f := range fs {
		c := class{f.Pos.File, f.Level}
		total[c]++
		refused[c] = refused[c] || f.Refuse
	}
	var out Findings
	seen := map[class]int{}
	for _, f := range fs {
		c := class{f.Pos.File, f.Level}
		switch seen[c]++; {
		case seen[c] <= MaxFindings:
			out = append(out, f)
		case seen[c] == MaxFindings+1:
			out = append(out, Finding{Level: f.Level, Refuse: refused[c], Stage: f.Stage, Pos: Pos{File: c.file},
				Text: fmt.Sprintf("and %d more findings of level %s in this file", total[c]-MaxFindings, f.Level)})
		}
	}
	return out
}
