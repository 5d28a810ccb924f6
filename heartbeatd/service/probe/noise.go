package probe

import (
	"regexp"
	"slices"

	"example.org/classicha.git/heartbeatd/node/resource"
)

// mostLines is how many lines of each output stream are examined.
const mostLines = 200

// noise is a set of lines that a check prints even when it succeeds. Numbers are ignored: times and PIDs change.
type noise map[string]bool

var digits = regexp.MustCompile(`[0-9]+`)

func noiseOf(o outcome) noise {
	n := noise{}
	for _, l := range o.lines() {
		n[digits.ReplaceAllString(l, "0")] = true
	}
	return n
}

// without removes the noise from lines.
func (n noise) without(lines []string) []string {
	return slices.DeleteFunc(lines, func(l string) bool { return n[digits.ReplaceAllString(l, "0")] })
}

// lines returns the first lines of standard error, then those of standard output.
func (o outcome) lines() []string {
	return slices.Concat(resource.Lines(o.stderr, mostLines), resource.Lines(o.stdout, mostLines))
}
