package redact

import (
	"io"
	"strings"

	"example.org/classicha.git/internal/wording"
)

// Writer returns a writer for the output of other programs. It redacts each line and makes it printable. A secret is
// only recognised within one call of Write, so callers pass whole lines.
func (s *Set) Writer(w io.Writer) io.Writer { return writer{s, w} }

type writer struct {
	set *Set
	w   io.Writer
}

func (w writer) Write(p []byte) (int, error) {
	if _, err := io.WriteString(w.w, eachLine(string(p), w.set.Output)); err != nil {
		return 0, err
	}
	return len(p), nil
}

// Lines is Text for a report of several lines, which it also makes printable.
func (s *Set) Lines(text string) string { return eachLine(text, s.Text) }

// eachLine makes each line printable, keeping its tabs, and then applies redact to it.
func eachLine(text string, redact func(string) string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		cells := strings.Split(strings.TrimSuffix(line, "\r"), "\t")
		for j := range cells {
			cells[j] = wording.OneLine(cells[j])
		}
		lines[i] = redact(strings.Join(cells, "\t"))
	}
	return strings.Join(lines, "\n")
}
