package config

import (
	"regexp"
	"strings"

	"example.org/classicha.git/internal/filetext"
)

// Statements returns the statements that the parser of a file reads, and where each begins and ends. name is HACfName,
// HaresourcesName, ExtName or AuthkeysName. Only haresources needs nodes and env. The findings say why a line is missing.
func Statements(name string, data []byte, nodes []string, env Env) ([]*filetext.Statement, Findings) {
	switch name {
	case HaresourcesName:
		p := &haresParser{file: name, nodes: nodes, env: &env}
		p.lines(data)
		return p.statements(), p.found
	case AuthkeysName:
		p := newAuthParser(name)
		lines, _ := readLines(name, data, filetext.Keys, StageAuth, 0)
		for _, l := range lines {
			p.readLine(l)
		}
		return p.statements, p.found
	case ExtName:
		e, found := ParseExt(name, data)
		return directives(ExtDirectives, e.Statements, data), found
	}
	ha, found := ParseHA(name, data, Env{})
	return directives(Directives, ha.Statements, data), found.stage(StageLines)
}

// quotedWord keeps the spaces between quotes, so that joining the words with spaces gives the same value.
var quotedWord = regexp.MustCompile(`(?:"(?:\\.|[^"\\])*"|'[^']*'|[^ \t])+`)

func directives(table []Directive, read []Statement, data []byte) (list []*filetext.Statement) {
	lines := filetext.Read(data, filetext.Words).Lines
	for _, s := range read {
		line, args := lines[s.Pos.Line-1], s.Args
		if find(table, s.Name).Whole {
			_, rest, _ := directiveLine(line.Text)
			args = quotedWord.FindAllString(rest.text, -1)
		}
		list = append(list, onLine(line, append([]string{s.Name}, args...)...))
	}
	return list
}

// onLine returns a statement that extends from the first word of a line to its comment.
func onLine(l filetext.Line, words ...string) *filetext.Statement {
	text := strings.TrimRight(l.Text[:CommentStart(l.Text)], space)
	return &filetext.Statement{Words: words,
		Begin: filetext.Place{Line: l.Num, Offset: len(text) - len(strings.TrimLeft(text, space))},
		End:   filetext.Place{Line: l.Num, Offset: len(text)}}
}

// statements returns the logical lines.
func (p *haresParser) statements() (list []*filetext.Statement) {
	for _, line := range p.logical {
		s := &filetext.Statement{Begin: line[0].place, End: line[len(line)-1].place}
		s.End.Offset += len(line[len(line)-1].text)
		for _, w := range line {
			s.Words = append(s.Words, w.text)
		}
		list = append(list, s)
	}
	return list
}
