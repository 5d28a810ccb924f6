package config

import (
	"strings"
	"unicode/utf8"

	"example.org/classicha.git/internal/filetext"
)

// decode makes text of a file. What is not what it looks like is a warning with its
// column; drbdadm 8.4 stops there, except where the text is kept as it is.
func (p *parser) decode(name string, data []byte) filetext.File {
	f := filetext.Read(data, filetext.Quoted)
	if p.inShow {
		return f
	}
	for _, m := range f.Marks {
		at := Finding{Level: Warn, Pos: Pos{name, max(m.Line, 1), m.Col}, Text: m.Text, Remedy: m.Remedy, Exact: true}
		if !m.Kept {
			at.Exit, at.Stops = ExitInvalid, true
		}
		if f.Unreadable {
			at.Level = Error
			p.fail(at)
		}
		p.add(at)
	}
	return f
}

// strayRemedy says what to write for a token that stands where it has no meaning,
// whatever was expected; empty if nothing is known.
func strayRemedy(w wanted, t token) string {
	switch {
	case t.is('\''):
		return "use double quotes; single quotes are not allowed here"
	case t.is('='):
		return "remove the = between the option and its value"
	case t.is(';') && (w == wantTop || w == wantResource || w == wantHost || w == wantStacked || w == wantOption):
		return "remove the semicolon: it ends a statement and must not follow a }"
	case t.is(';') && w == wantPunct('{'):
		return "remove the semicolon: a { belongs here"
	case t.kind == tokString && strings.Contains(t.text, " ") && (w == wantTop || w == wantResource || w == wantHost || w == wantStacked || w == wantOption):
		return "remove the quotes around the line"
	case t.is(','):
		return "separate words with spaces, and write numbers without commas"
	case t.kind == tokWord && (strings.HasPrefix(t.text, "//") || strings.HasPrefix(t.text, "/*") || strings.HasPrefix(t.text, "--")),
		t.kind == tokPunct && strings.Contains("(<*>!", t.text):
		return "if this is a comment, start it with #"
	case t.kind == tokPunct && t.text[0] >= utf8.RuneSelf:
		return "put text with such characters in double quotes, and start comments with #"
	}
	return ""
}
