// Package complete says what can come next on a command line. The shells ask when TAB is pressed:
//
//	bash, zsh, fish --- PROGRAM --complete WORD... ---> Program.Next ---> words, each with what it means
//
// Options are those of the table that the command parses with, so none can be missing. What else can
// stand there is written as in a usage text: "reset LINK". The scripts for the shells (script.go) know
// no command and no option.
package complete

import (
	"cmp"
	"slices"
	"strings"

	"example.org/classicha.git/internal/getopt"
	"example.org/classicha.git/internal/wording"
)

// Word can come next.
type Word struct{ Text, About string }

// Line is how the command line of a command can go on.
type Line struct {
	Options getopt.Table
	// Ways are orders in which its words can follow each other. Each place has words with | between
	// them; capitals are a kind of words. "..." behind the last place: more of the same.
	Ways []string
	// Again: behind one way another one can follow.
	Again bool
}

// Kind finds the words of a kind, such as NODE. given are the options before, which may name a directory.
type Kind func(given []getopt.Opt) []string

// Program is a program with its commands.
type Program struct {
	Name string
	// Commands by name. They get the words between theirs and the one that is asked for.
	Commands map[string]func(words []string) Line
	Kinds    map[string]Kind
}

// Kinds that the shells know better: the word alone stands for all names of files, or of directories.
const (
	Files       = "FILE"
	Directories = "DIR"
)

// Next returns what can stand in place of the last word, of which a part may be typed. files is Files or
// Directories if names of them can stand there, too.
func (p Program) Next(words []string) (next []Word, files string) {
	if len(words) < 2 {
		return nil, ""
	}
	name := words[0][strings.LastIndexByte(words[0], '/')+1:]
	if name == p.Name && len(words) > 2 && p.Commands[words[1]] != nil { // PROGRAM COMMAND
		name, words = words[1], words[1:]
	}
	command := p.Commands[name]
	if command == nil {
		return nil, ""
	}
	before, typed := words[1:len(words)-1], words[len(words)-1]
	q := question{kinds: p.Kinds, line: command(before), known: map[string][]string{}}
	q.read(before)
	switch long, _, value := strings.Cut(typed, "="); {
	case q.value != "":
		next, files = q.words(q.value)
	case !q.dashes && value && strings.HasPrefix(long, "--"):
		next, files = q.words(q.valueNamed(long))
		for i := range next {
			next[i].Text = long + "=" + next[i].Text
		}
	default:
		if next, files = q.operands(); !q.dashes {
			next = append(next, q.options()...)
		}
	}
	seen := map[string]bool{}
	return slices.DeleteFunc(next, func(w Word) bool {
		drop := seen[w.Text] || !strings.HasPrefix(w.Text, typed) || typed == "" && strings.HasPrefix(w.Text, "-") || strings.ContainsFunc(w.Text, wording.IsControl)
		seen[w.Text] = true
		return drop
	}), files
}

// question is about one place of one command line.
type question struct {
	line  Line
	kinds map[string]Kind
	known map[string][]string // words of the kinds that were looked for

	given  []getopt.Opt
	before []string // words that are no options
	value  string   // the word is the value of an option: what that can be
	dashes bool     // it stands behind "--": it is no option, whatever it looks like
}

// asked stands on the command line for the word that is asked for: the parser shows what it would be.
const asked = "--\x00"

// read reads the command line up to the word.
func (q *question) read(words []string) {
	parser := q.line.Options.Parse("", append(slices.Clone(words), asked))
	var unknown []string
	for o, ok := parser.Next(); ok; o, ok = parser.Next() {
		switch {
		case o.Word == asked:
		case o.Arg == asked:
			q.value = q.valueOf(o)
		case o.Err == nil:
			q.given = append(q.given, o)
		case len(unknown) == 0 || unknown[len(unknown)-1] != o.Word: // a word with a dash may begin a way
			unknown = append(unknown, o.Word)
		}
	}
	q.before = append(unknown, parser.Operands()...)
	if n := len(q.before); n > 0 && q.before[n-1] == asked {
		q.before, q.dashes = q.before[:n-1], true
	}
}

// valueOf is what the value of an option can be.
func (q *question) valueOf(o getopt.Opt) string {
	for _, r := range q.line.Options {
		if o.Long != "" && r.Name == o.Long || o.Long == "" && r.Letter == o.Short {
			return cmp.Or(r.Of, r.Value)
		}
	}
	return ""
}

// valueNamed is the same of "--name", which may be cut short.
func (q *question) valueNamed(option string) string {
	if o, ok := q.line.Options.Parse("", []string{option + "="}).Next(); ok && o.Err == nil {
		return q.valueOf(o)
	}
	return ""
}

// options are offered by their long names, if they have one.
func (q *question) options() (out []Word) {
	for _, r := range q.line.Options {
		about := r.Help
		if strings.Contains(about, "\n") { // the beginning will do
			about = about[:strings.IndexAny(about, ",;:\n")]
		}
		switch {
		case r.Hidden:
		case r.Name != "":
			out = append(out, Word{"--" + r.Name, about})
		default:
			out = append(out, Word{"-" + string(r.Letter), about})
		}
	}
	return out
}

// words are those of a place: a|b|KIND.
func (q *question) words(place string) (out []Word, files string) {
	for _, w := range strings.Split(strings.TrimSuffix(place, "..."), "|") {
		switch {
		case w == Files, w == Directories:
			files = w
		case q.kinds[w] != nil:
			names, ok := q.known[w]
			if !ok {
				names = q.kinds[w](q.given)
				q.known[w] = names
			}
			for _, n := range names {
				out = append(out, Word{n, strings.ToLower(w)})
			}
		case w != "" && !isKind(w):
			out = append(out, Word{Text: w})
		}
	}
	return out, files
}

// isKind tells NODE, or a place with it, from "dies".
func isKind(w string) bool { return strings.ToLower(w) != w }
