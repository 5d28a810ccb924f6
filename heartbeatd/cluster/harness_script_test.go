package cluster_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/tests/kit/tracehash"
)

// TestCases runs the scripted cases. One case runs with -run TestCases/FILE/CASE, and -v shows all events of a failure.
func TestCases(t *testing.T) {
	files, err := filepath.Glob("testdata/cases/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no cases found: %v", err)
	}
	runs := cluster.TraceFlags.Collect(t)
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			t.Parallel()
			macros := commonMacros(t)
			datadriven.RunTestAny(keepGoing{t}, file, func(_ testing.TB, d *datadriven.TestData) string {
				if d.Cmd == "case" {
					return runCase(t, d, macros, runs)
				}
				define(t, d, macros)
				return ""
			})
		})
	}
}

// keepGoing makes datadriven go on after a failure, because the cases of a file are independent.
type keepGoing struct{ testing.TB }

func (keepGoing) Failed() bool { return false }

func commonMacros(t *testing.T) map[string][]line {
	t.Helper()
	const file = "testdata/macros.txt"
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	macros := map[string][]line{}
	for block := range strings.SplitSeq(string(text), "----\n") {
		if lines := readLines(file, 0, block); len(lines) > 0 {
			macros[strings.TrimPrefix(lines[0].text, "define ")] = lines[1:]
		}
	}
	return macros
}

func define(t *testing.T, d *datadriven.TestData, macros map[string][]line) {
	t.Helper()
	if d.Cmd != "define" || len(d.CmdArgs) != 1 {
		t.Fatalf("%s: want \"case NAME\" or \"define NAME\"", d.Pos)
	}
	macros[d.CmdArgs[0].Key] = body(d)
}

// line is a line of commands, with its place for error messages.
type line struct{ text, place string }

func body(d *datadriven.TestData) []line {
	file, number, _ := strings.Cut(d.Pos, ":")
	first, _ := strconv.Atoi(number)
	return readLines(file, first+1, d.Input)
}

// readLines drops comments, and joins a line that begins with | to the one before. Lines are numbered unless first is 0.
func readLines(file string, first int, text string) (lines []line) {
	for i, s := range strings.Split(text, "\n") {
		switch s = strings.TrimSpace(s); {
		case s == "" || s[0] == '#':
		case s[0] == '|':
			lines[len(lines)-1].text += " " + s
		case first == 0:
			lines = append(lines, line{s, file})
		default:
			lines = append(lines, line{s, fmt.Sprint(file, ":", first+i)})
		}
	}
	return lines
}

// runCase runs all variants of a case. If one fails or is not selected, the expected output stays as it is.
func runCase(t *testing.T, d *datadriven.TestData, macros map[string][]line, runs *tracehash.Runs) string {
	t.Helper()
	if len(d.CmdArgs) != 1 {
		t.Fatalf("%s: a case needs one name", d.Pos)
	}
	variants := expand(t, d.CmdArgs[0].Key, body(d))
	output, passed := "", 0
	for _, v := range variants {
		t.Run(v.name, func(t *testing.T) {
			h := newHarness(t)
			h.trace = runs.Trace(strings.TrimPrefix(t.Name(), "TestCases/"))
			maps.Copy(h.macros, macros)
			h.runLines(v.lines)
			output += h.output.String()
			passed++
		})
	}
	if passed < len(variants) {
		return d.Expected
	}
	return output
}

type variant struct {
	name  string
	lines []line
}

// expand makes a variant for each row of each line "each NAME, NAME = VALUE, VALUE | VALUE, VALUE".
func expand(t *testing.T, name string, lines []line) (variants []variant) {
	t.Helper()
	at := slices.IndexFunc(lines, func(l line) bool { return strings.HasPrefix(l.text, "each ") })
	if at < 0 {
		return []variant{{name, lines}}
	}
	head, rows, _ := strings.Cut(strings.TrimPrefix(lines[at].text, "each "), " = ")
	names := split(head, ", ")
	for i, row := range split(strings.TrimPrefix(rows, "| "), " | ") {
		values := split(row, ", ")
		if len(values) != len(names) {
			t.Fatalf("%s: the row %q needs %d values", lines[at].place, row, len(names))
		}
		rest := substitute(slices.Delete(slices.Clone(lines), at, at+1), names, values)
		variants = append(variants, expand(t, fmt.Sprint(name, ".", i+1), rest)...)
	}
	return variants
}

var variable = regexp.MustCompile(`\$\w+`)

// substitute replaces each $NAME by its value. The value - stands for nothing.
func substitute(lines []line, names, values []string) (result []line) {
	for _, l := range lines {
		l.text = variable.ReplaceAllStringFunc(l.text, func(v string) string {
			switch i := slices.Index(names, v[1:]); {
			case i < 0:
				return v
			case values[i] == "-":
				return ""
			default:
				return values[i]
			}
		})
		result = append(result, l)
	}
	return result
}

// run runs commands for a test that is written in Go.
func (h *harness) run(format string, values ...any) *harness {
	h.t.Helper()
	h.runLines(readLines("script", 1, fmt.Sprintf(format, values...)))
	return h
}

func (h *harness) runLines(lines []line) {
	h.t.Helper()
	outer := h.position
	for _, l := range lines {
		times, text := 1, l.text
		if rest, ok := strings.CutPrefix(text, "repeat "); ok {
			count, commands, _ := strings.Cut(rest, ": ")
			var err error
			times, err = strconv.Atoi(count)
			h.must(err)
			text = commands
		}
		for range times {
			for _, command := range split(text, ";") {
				h.position = strings.TrimSpace(outer + "\n" + l.place + ": " + command)
				h.runCommand(command)
				h.settle()
			}
		}
	}
	h.position = outer
}

// runCommand runs "COMMAND ARGS", "MACRO ARGS" or "MACHINE COMMAND ARGS".
func (h *harness) runCommand(text string) {
	h.t.Helper()
	first, rest, _ := strings.Cut(text, " ")
	if variable.MatchString(text) {
		h.failf("a variable has no value")
	}
	m := h.find(first)
	switch {
	case text == "":
	case expectations[first] != nil:
		expectations[first](h, h.parse(rest))
	case clusterCommands[first] != nil:
		clusterCommands[first](h, h.parse(rest))
	case h.macros[first] != nil:
		h.runLines(substitute(h.macros[first], []string{"args"}, []string{rest}))
	case m != nil:
		verb, rest, _ := strings.Cut(rest, " ")
		commands := nodeCommands
		if m.peer != nil {
			commands = peerCommands
		}
		if commands[verb] == nil {
			h.failf("%s knows only the commands %v", m.name, sortedKeys(commands))
		}
		commands[verb](m, h.parse(rest))
	default:
		h.failf("%q is not a command, a macro or a machine", first)
	}
}

// split cuts text at each separator outside double quotes.
func split(text, separator string) (parts []string) {
	start, quoted := 0, false
	for i := 0; i < len(text); i++ {
		switch {
		case quoted && text[i] == '\\':
			i++
		case text[i] == '"':
			quoted = !quoted
		case !quoted && i >= start && strings.HasPrefix(text[i:], separator):
			parts, start = append(parts, strings.TrimSpace(text[start:i])), i+len(separator)
		}
	}
	return append(parts, strings.TrimSpace(text[start:]))
}

func list(s string) []string { return strings.FieldsFunc(s, func(r rune) bool { return r == ',' }) }

// args are the arguments of a command: plain words, KEY=VALUE fields and quoted texts.
type args struct {
	h      *harness
	raw    string
	words  []string
	fields []field
	texts  []string
}

type field struct{ key, op, value string }

var fieldToken = regexp.MustCompile(`^([\w.:]+)(!=|[=~<>])(.*)$`)

func (h *harness) parse(text string) args {
	a := args{h: h, raw: strings.TrimSpace(text)}
	unquote := func(s string) string {
		if !strings.HasPrefix(s, `"`) {
			return s
		}
		s, err := strconv.Unquote(s)
		h.must(err)
		return s
	}
	for _, token := range split(text, " ") {
		switch m := fieldToken.FindStringSubmatch(token); {
		case token == "":
		case token[0] == '"':
			a.texts = append(a.texts, unquote(token))
		case m != nil:
			a.fields = append(a.fields, field{m[1], m[2], unquote(m[3])})
		default:
			a.words = append(a.words, token)
		}
	}
	return a
}

func (a args) word(i int) string {
	if i >= len(a.words) {
		a.h.failf("argument %d is missing", i+1)
	}
	return a.words[i]
}

func (a args) oneOf(i int, choices ...string) string {
	if !slices.Contains(choices, a.word(i)) {
		a.h.failf("%q is not one of %v", a.word(i), choices)
	}
	return a.word(i)
}

func (a args) hex(i int) uint64 {
	n, err := strconv.ParseUint(a.word(i), 16, 64)
	a.h.must(err)
	return n
}

func (a args) duration() time.Duration {
	d, err := time.ParseDuration(a.word(0))
	a.h.must(err)
	return d
}

func (a args) optionalDuration() time.Duration {
	if len(a.words) == 0 {
		return 0
	}
	return a.duration()
}

// pairs returns the fields in the form that message.New takes.
func (a args) pairs() (kv []string) {
	for _, f := range a.fields {
		kv = append(kv, f.key, f.value)
	}
	return kv
}

// named returns the values of the fields, and fails if one has another key.
func (a args) named(keys ...string) map[string]string {
	values := map[string]string{}
	for _, f := range a.fields {
		if values[f.key] = f.value; !slices.Contains(keys, f.key) {
			a.h.failf("%q is not one of %v", f.key, keys)
		}
	}
	return values
}

// fill sets the fields of a struct by their names in snake case.
func (a args) fill(target any) {
	v := reflect.ValueOf(target).Elem()
	for _, f := range a.fields {
		to := v.FieldByNameFunc(func(name string) bool { return snakeCase(name) == f.key })
		if !to.CanSet() {
			a.h.failf("%s has no field %s", v.Type(), f.key)
		}
		a.h.assign(to.Addr().Interface(), f.value)
	}
}

// assign parses text into a variable. An enumeration is given by the word that its String method returns.
func (h *harness) assign(target any, text string) {
	var err error
	switch to := target.(type) {
	case *string:
		*to = text
	case *[]string:
		*to = list(text)
	case *time.Duration:
		*to, err = time.ParseDuration(text)
	case fmt.Stringer:
		v := reflect.ValueOf(target).Elem()
		defer func() {
			if recover() != nil { // The String methods panic beyond their last word.
				h.failf("%q is not a valid %s", text, v.Type())
			}
		}()
		for v.SetUint(0); to.String() != text; v.SetUint(v.Uint() + 1) {
			if v.Uint() > 100 {
				panic("no such word")
			}
		}
	default:
		_, err = fmt.Sscan(text, target)
	}
	h.must(err)
}
