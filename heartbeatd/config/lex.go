package config

import (
	"strings"

	"example.org/classicha.git/internal/filetext"
)

// maxLine is the length at which the original splits a line of ha.cf: it reads
// into a buffer of 5120 bytes.
const maxLine = 5119

// token is one word with its place in the line (column in bytes, from 1).
type token struct {
	text string
	col  int
}

// sourceLine is one line, or in ha.cf a piece of one that is too long.
type sourceLine struct {
	filetext.Line
	text string
	skip int // bytes of the line before text
}

// column is where the token that begins at byte col of the text (from 1) is seen.
func (l sourceLine) column(col int) int {
	if col == 0 {
		return 0
	}
	return l.Col(l.skip + col - 1)
}

// readLines cuts a file into lines. What is not what it looks like is a warning
// each; a file that is no text refuses the start. limit > 0 splits longer lines as
// the original does.
func readLines(file string, data []byte, s filetext.Syntax, st Stage, limit int) (lines []sourceLine, found Findings) {
	f := filetext.Read(data, s)
	for _, m := range f.Marks {
		level := Warn
		if f.Unreadable {
			level = Fail
		}
		found = append(found, Finding{Level: level, Refuse: f.Unreadable, Stage: st, Pos: Pos{file, m.Line, m.Col}, Text: m.Text, Remedy: m.Remedy})
	}
	for _, l := range f.Lines {
		piece := sourceLine{Line: l, text: l.Text}
		for limit > 0 && len(piece.text) > limit {
			rest := piece.text[limit:]
			piece.text = piece.text[:limit]
			lines = append(lines, piece)
			piece.text, piece.skip = rest, piece.skip+limit
		}
		lines = append(lines, piece)
	}
	return lines, found
}

func isBlank(c byte) bool { return c == ' ' || c == '\t' }

// words cuts s at the bytes of sep; offset is the column of its first byte.
func words(s, sep string, offset int) []token {
	var out []token
	for i := 0; i < len(s); {
		if strings.IndexByte(sep, s[i]) >= 0 {
			i++
			continue
		}
		j := i
		for j < len(s) && strings.IndexByte(sep, s[j]) < 0 {
			j++
		}
		out = append(out, token{text: s[i:j], col: offset + i})
		i = j
	}
	return out
}

// directiveLine takes one line of ha.cf or haext.cf apart: the comment is
// dropped, the name is the first word, rest is everything behind it without
// blanks at the ends (heartbeat-config 2). ok is false for an empty line.
func directiveLine(text string) (name, rest token, ok bool) {
	text, _, _ = strings.Cut(text, "\r")
	text = text[:CommentStart(text)]
	start := 0
	for start < len(text) && isBlank(text[start]) {
		start++
	}
	if start == len(text) {
		return name, rest, false
	}
	end := start
	for end < len(text) && !isBlank(text[end]) {
		end++
	}
	name = token{text: text[start:end], col: start + 1}
	for end < len(text) && isBlank(text[end]) {
		end++
	}
	return name, token{text: strings.TrimRight(text[end:], " \t"), col: end + 1}, true
}
