package convert

import (
	"regexp"
	"slices"
	"strings"

	"example.org/classicha.git/internal/filetext"
)

// This file reads as much of a shell script as a list of pcs commands needs. It expands the variables that the script
// itself sets to a constant, and runs nothing.

// shellCommand is a simple command without its redirections.
type shellCommand struct {
	statement
	// unknown is the first expansion whose value only a running shell has, such as $HOST or $(.
	unknown string
	// isInput marks a line of a here-document, which is the input of an earlier command and may be a password.
	isInput bool
}

type shell struct {
	variables map[string]string
	depth     int // of conditions, loops and functions
	commands  []shellCommand

	current shellCommand
	word    strings.Builder
	inWord  bool
	target  bool // the word is the file of a redirection
}

var (
	shellOpeners = []string{"if", "for", "while", "until", "case", "{"}
	shellClosers = []string{"fi", "done", "esac", "}"}
)

// opensBlock reports whether a command begins a condition, a loop or a function.
func opensBlock(words []string) bool {
	last := words[len(words)-1]
	return slices.Contains(shellOpeners, words[0]) || last == "{" || strings.HasSuffix(last, "(){")
}

var hereDocument = regexp.MustCompile(`<<-?\s*['"\\]?(\w+)`)

func shellCommands(lines []filetext.Line) []shellCommand {
	sh := shell{variables: map[string]string{}}
	lines = joinedLines(lines)
	last := map[string]int{} // the index of the last line with each text
	for i, l := range lines {
		last[strings.TrimSpace(l.Text)] = i
	}
	delimiter := "" // of the current here-document
	for i, l := range lines {
		if delimiter != "" && strings.TrimSpace(l.Text) == delimiter {
			delimiter = ""
			continue
		}
		first := len(sh.commands)
		sh.current.line = l.Num
		sh.line(l.Text)
		sh.endCommand()
		for n := first; n < len(sh.commands); n++ {
			sh.commands[n].isInput = delimiter != ""
		}
		if m := hereDocument.FindStringSubmatch(l.Text); m != nil && delimiter == "" && last[m[1]] > i {
			delimiter = m[1]
		}
	}
	return sh.commands
}

func (sh *shell) line(s string) {
	for i := 0; i < len(s); i++ {
		switch c := s[i]; {
		case c == '\'' && strings.IndexByte(s[i+1:], c) >= 0:
			n := strings.IndexByte(s[i+1:], c)
			sh.add(s[i+1 : i+1+n])
			i += n + 1
		case c == '"' && closing(s[i+1:]) >= 0:
			n := closing(s[i+1:])
			sh.quoted(s[i+1 : i+1+n])
			i += n + 1
		case c == '\\' && i+1 < len(s):
			i++
			sh.add(s[i : i+1])
		case c == '$' || c == '`':
			value, n := sh.expand(s[i:])
			sh.split(value)
			i += n - 1
		case c == '#' && !sh.inWord:
			return
		case c == '>':
			i += sh.redirection(s[i:]) - 1
		case strings.IndexByte(";&|", c) >= 0:
			sh.endCommand()
		case strings.IndexByte(blanks, c) >= 0:
			sh.endWord()
		default:
			sh.add(s[i : i+1])
		}
	}
}

func (sh *shell) add(text string) {
	sh.word.WriteString(text)
	sh.inWord = true
}

// quoted adds the text between double quotes.
func (sh *shell) quoted(s string) {
	sh.add("")
	for i := 0; i < len(s); i++ {
		switch {
		case s[i] == '\\' && i+1 < len(s) && strings.IndexByte("\"\\$`", s[i+1]) >= 0:
			i++
			sh.add(s[i : i+1])
		case s[i] == '$' || s[i] == '`':
			value, n := sh.expand(s[i:])
			sh.add(value)
			i += n - 1
		default:
			sh.add(s[i : i+1])
		}
	}
}

// split adds the value of an unquoted expansion, whose spaces separate words except in an assignment.
func (sh *shell) split(value string) {
	assigning := len(assignments(append(slices.Clip(sh.current.words), sh.word.String()))) > 0
	for i := range len(value) {
		if strings.IndexByte(blanks, value[i]) >= 0 && !assigning {
			sh.endWord()
		} else {
			sh.add(value[i : i+1])
		}
	}
}

// expand returns the value of the expansion with which s begins, and its length in s.
func (sh *shell) expand(s string) (value string, length int) {
	name, length := s[1:1+nameLength(s[1:])], 1+nameLength(s[1:])
	if rest, ok := strings.CutPrefix(s, "${"); ok && strings.HasPrefix(rest[nameLength(rest):], "}") {
		name, length = rest[:nameLength(rest)], nameLength(rest)+len("${}")
	}
	if s[0] == '$' && name == "" && (len(s) == 1 || strings.IndexByte("({@*#?!$'", s[1]) < 0) {
		return "$", 1 // This is a prompt, or the end of a regular expression.
	}
	if value, ok := sh.variables[name]; ok && s[0] == '$' && sh.word.Len()+len(value) < longest && len(sh.current.words) < mostKeepLines {
		return value, length
	}
	if sh.current.unknown == "" {
		sh.current.unknown = "a command substitution or a special parameter"
		if s[0] == '$' && name != "" {
			sh.current.unknown = "$" + name
		}
	}
	return s[:1], 1
}

// redirection skips the operator with which s begins, and returns its length.
func (sh *shell) redirection(s string) int {
	if text := sh.word.String(); text == "1" || text == "2" {
		sh.word.Reset()
		sh.inWord = false
	}
	sh.endWord()
	sh.target = true
	return len(s) - len(strings.TrimLeft(s, ">&"))
}

func (sh *shell) endWord() {
	if sh.inWord && !sh.target {
		sh.current.words = append(sh.current.words, sh.word.String())
	}
	sh.target = sh.target && !sh.inWord
	sh.word.Reset()
	sh.inWord = false
}

func (sh *shell) endCommand() {
	sh.endWord()
	c := sh.current
	sh.current, sh.target = shellCommand{statement: statement{line: c.line}}, false
	for len(c.words) > 0 && slices.Contains([]string{"then", "do", "else"}, c.words[0]) {
		c.words = c.words[1:]
	}
	if len(c.words) == 0 {
		return
	}
	if set := assignments(c.words); len(set) > 0 {
		for _, w := range set {
			name, value, _ := strings.Cut(w, "=")
			if sh.variables[name] = value; c.unknown != "" || sh.depth > 0 {
				delete(sh.variables, name)
			}
		}
		return
	}
	switch {
	case slices.Contains(shellClosers, c.words[0]):
		sh.depth = max(sh.depth-1, 0)
		return
	case opensBlock(c.words):
		sh.depth++
	}
	if commandAt(c.words) < 0 { // Commands such as "for", "read" and "unset" change the variables that they name.
		for _, w := range c.words {
			delete(sh.variables, w[:nameLength(w)])
		}
	}
	sh.commands = append(sh.commands, c)
}

// assignments returns the NAME=VALUE words of a command that consists of nothing else.
func assignments(words []string) []string {
	if len(words) > 0 && slices.Contains([]string{"export", "readonly", "local", "declare"}, words[0]) {
		words = words[1:]
	}
	for _, w := range words {
		if n := nameLength(w); n == 0 || !strings.HasPrefix(w[n:], "=") {
			return nil
		}
	}
	return words
}
