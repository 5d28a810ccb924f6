// Package edit changes configuration files as a person would: everything that an edit does not concern stays as it is,
// including comments. It is pure.
package edit

import (
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/filetext"
)

// editable converts UTF-16 and CR line ends, to which a plain line could not be added.
func editable(text string, syntax filetext.Syntax) string {
	if strings.Contains(text, "\x00") || strings.Contains(text, "\r") && !strings.Contains(text, "\n") {
		if f := filetext.Read([]byte(text), syntax); !f.Unreadable {
			return f.Join()
		}
	}
	return text
}

// Rewrite calls change with the words of each statement of ha.cf, haresources, haext.cf or authkeys. If change returns
// other words, they replace the statement, whose comment stays. If it returns none, the statement is removed.
func Rewrite(text string, change func(words []string) []string) string {
	var out strings.Builder
	var raw, comment string
	var words []string
	flush := func() {
		next := words
		if len(words) > 0 {
			next = change(slices.Clone(words))
		}
		switch line := strings.Join(next, " "); {
		case slices.Equal(next, words):
			out.WriteString(raw)
		case len(next) > 0 && comment != "":
			fmt.Fprintf(&out, "%-*s%s\n", max(min(strings.Index(raw, "#")-1, 60), 0), line, comment)
		case len(next) > 0:
			out.WriteString(line + "\n")
		}
		raw, comment, words = "", "", nil
	}
	for line := range strings.Lines(editable(text, filetext.Words)) {
		raw += line
		line = strings.TrimRight(filetext.Read([]byte(line), filetext.Words).Join(), "\r\n")
		at := config.CommentStart(line)
		if at < len(line) {
			comment += " " + line[at:]
		}
		statement, continued := strings.CutSuffix(strings.TrimSpace(line[:at]), `\`)
		if words = append(words, strings.Fields(statement)...); !continued {
			flush()
		}
	}
	flush()
	return out.String()
}

// begins ignores the case of the keyword, as the parsers do.
func begins(words, prefix []string) bool {
	return len(prefix) == 0 || len(words) >= len(prefix) && strings.EqualFold(words[0], prefix[0]) && slices.Equal(words[1:len(prefix)], prefix[1:])
}

// Find returns the words of the statements that begin with prefix.
func Find(text string, prefix ...string) (found [][]string) {
	Rewrite(text, func(words []string) []string {
		if begins(words, prefix) {
			found = append(found, words)
		}
		return words
	})
	return found
}

// Remove removes the statements that begin with prefix.
func Remove(text string, prefix ...string) string {
	return Rewrite(text, func(words []string) []string {
		if begins(words, prefix) {
			return nil
		}
		return words
	})
}

// Add appends a line, unless the text has the same statement.
func Add(text, line string) string {
	for _, words := range Find(line) {
		if slices.ContainsFunc(Find(text, words...), func(found []string) bool { return len(found) == len(words) }) {
			return text
		}
	}
	if text = editable(text, filetext.Words); text != "" && !strings.HasSuffix(text, "\n") {
		text += "\n"
	}
	return text + line + "\n"
}

// Default appends a line, unless a statement has its keyword.
func Default(text, line string) string {
	if len(Find(text, strings.Fields(line)[0])) > 0 {
		return text
	}
	return Add(text, line)
}

// Set gives the statements with the keyword of line its value, or appends line.
func Set(text, line string) string {
	want := Find(line)[0]
	return Add(Rewrite(text, func(words []string) []string {
		if begins(words, want[:1]) {
			return want
		}
		return words
	}), line)
}
