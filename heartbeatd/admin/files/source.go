package files

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"example.org/classicha.git/internal/filetext"
)

// source is a file with the replacements that are to be made in it. They must not overlap.
type source struct {
	filetext.File
	splices []splice
}

type splice struct {
	from, to filetext.Place
	text     string
}

// endOfFile is on a new line after the last one.
var endOfFile filetext.Place

// replace puts a text between two places. A line that this leaves blank is removed.
func (s *source) replace(from, to filetext.Place, text string) {
	s.splices = append(s.splices, splice{s.resolve(from), s.resolve(to), text})
}

func (s *source) resolve(p filetext.Place) filetext.Place {
	if p == endOfFile {
		return filetext.Place{Line: len(s.Lines) + 1}
	}
	p.Offset = min(p.Offset, len(s.line(p)))
	return p
}

func (s *source) line(p filetext.Place) string { return s.Lines[p.Line-1].Text }

func startOfLine(p filetext.Place) filetext.Place { return filetext.Place{Line: p.Line} }

func endOfLine(p filetext.Place) filetext.Place {
	return filetext.Place{Line: p.Line, Offset: math.MaxInt}
}

// written returns the text of a statement.
func (s *source) written(st *filetext.Statement) string {
	text := ""
	for _, l := range s.Lines[st.Begin.Line-1 : st.End.Line-1] {
		text += l.Text + "\n"
	}
	return (text + s.line(st.End)[:st.End.Offset])[st.Begin.Offset:]
}

// result returns the edited file. It is UTF-8 without a byte-order mark, and a CR alone at the end of a line becomes LF.
// Apart from that, the lines that are not edited keep their bytes.
func (s *source) result() string {
	newline := "\n"
	if len(s.Lines) > 0 && s.Lines[0].CR {
		newline = "\r\n"
	}
	lines := append(slices.Clone(s.Lines), filetext.Line{})
	slices.SortStableFunc(s.splices, func(a, b splice) int {
		return cmp.Or(cmp.Compare(a.from.Line, b.from.Line), cmp.Compare(a.from.Offset, b.from.Offset))
	})
	for _, sp := range slices.Backward(s.splices) {
		first, last := sp.from.Line-1, sp.to.Line-1
		text := lines[first].Text[:sp.from.Offset] + sp.text + lines[last].Text[sp.to.Offset:]
		clear(lines[first : last+1])
		lines[first].Text = text
		if strings.TrimSpace(text) != "" || sp.text != "" {
			lines[first].Raw = strings.ReplaceAll(strings.TrimSuffix(text, "\n")+"\n", "\n", newline)
		}
	}
	var b strings.Builder
	for _, l := range lines {
		if l.Raw != "" && b.Len() > 0 && !strings.HasSuffix(b.String(), "\n") {
			b.WriteString(newline)
		}
		b.WriteString(l.Raw)
	}
	return b.String()
}
