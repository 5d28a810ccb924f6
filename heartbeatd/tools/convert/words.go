package convert

import (
	"strings"

	"example.org/classicha.git/internal/filetext"
)

const blanks = " \t\r\v\f"

// statement is a line, or several that a backslash joins, cut into words.
type statement struct {
	line  int
	words []string
}

// statements cuts the lines of crm into words.
func statements(lines []filetext.Line) (out []statement) {
	for _, l := range joinedLines(lines) {
		if words := cutWords(l.Text); len(words) > 0 {
			out = append(out, statement{l.Num, words})
		}
	}
	return out
}

// joinedLines joins lines that end in a backslash, and leaves out those that are comments.
func joinedLines(lines []filetext.Line) (out []filetext.Line) {
	var text strings.Builder
	first := 0
	for i, l := range lines {
		if text.Len() == 0 {
			first = l.Num
			if strings.HasPrefix(strings.TrimLeft(l.Text, blanks), "#") {
				continue
			}
		}
		body, goesOn := strings.CutSuffix(strings.TrimRight(l.Text, blanks), "\\")
		text.WriteString(body)
		if goesOn && i < len(lines)-1 {
			text.WriteByte(' ')
			continue
		}
		out = append(out, filetext.Line{Num: first, Text: text.String()})
		text.Reset()
	}
	return out
}

// cutWords cuts a line as a shell does, and expands nothing: quotes hold words together, a backslash holds one character.
func cutWords(s string) (words []string) {
	var b strings.Builder
	in := false // a word, which may be empty
	word := func() {
		if in {
			words = append(words, b.String())
		}
		b.Reset()
		in = false
	}
	for i := 0; i < len(s); i++ {
		switch c := s[i]; {
		case c == '\'' && strings.IndexByte(s[i+1:], c) >= 0:
			n := strings.IndexByte(s[i+1:], c)
			b.WriteString(s[i+1 : i+1+n])
			i += n + 1
			in = true
		case c == '"' && closing(s[i+1:]) >= 0:
			n := closing(s[i+1:])
			b.WriteString(strings.NewReplacer(`\"`, `"`, `\\`, `\`).Replace(s[i+1 : i+1+n]))
			i += n + 1
			in = true
		case c == '\\' && i+1 < len(s):
			i++
			b.WriteByte(s[i])
			in = true
		case strings.IndexByte(blanks, c) >= 0:
			word()
		default:
			b.WriteByte(c)
			in = true
		}
	}
	word()
	return words
}

// closing is where a text in double quotes ends, -1 if it does not.
func closing(s string) int {
	for i := 0; i < len(s); i++ {
		switch s[i] {
		case '\\':
			i++
		case '"':
			return i
		}
	}
	return -1
}

// setting takes NAME=VALUE apart.
func (in *intake) setting(word string, line int) (Setting, bool) {
	name, value, ok := strings.Cut(word, "=")
	return Setting{Name: name, Value: value, At: in.at(line)}, ok && name != ""
}

// settings takes those of the words that are NAME=VALUE.
func (in *intake) settings(words []string, line int) (out Settings) {
	for _, w := range words {
		if s, ok := in.setting(w, line); ok {
			out = append(out, s)
		}
	}
	return out
}
