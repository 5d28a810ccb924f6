package replica_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"example.org/classicha.git/drbdd/replica"
)

// TestCases runs the scripted cases. testdata/README.md describes their language.
func TestCases(t *testing.T) {
	hashCores(t)
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no cases in testdata: %v", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			datadriven.RunTest(t, file, func(t *testing.T, d *datadriven.TestData) string {
				if d.Cmd != "case" || len(d.CmdArgs) == 0 {
					d.Fatalf(t, `want "case NAME"`)
				}
				output := d.Expected // A case that -run leaves out keeps its output.
				t.Run(d.CmdArgs[0].Key, func(t *testing.T) { output = runCase(t, d) })
				return output
			})
		})
	}
}

// runCase runs a case once for each combination of its parameters' values.
func runCase(t *testing.T, d *datadriven.TestData) string {
	var output strings.Builder
	var labels []string
	variants := [][]string{nil}
	for _, parameter := range d.CmdArgs[1:] {
		labels = append(labels, parameter.Vals...)
		var longer [][]string
		for _, variant := range variants {
			for _, value := range parameter.Vals {
				longer = append(longer, append(slices.Clone(variant), value))
			}
		}
		variants = longer
	}
	file, first, _ := strings.Cut(d.Pos, ":")
	firstLine, _ := strconv.Atoi(first)
	for _, variant := range variants {
		s := newScript(t)
		for i, value := range variant {
			s.variables[d.CmdArgs[i+1].Key] = value
		}
		title := ""
		if variant != nil {
			title = fmt.Sprint(variant, " ")
		}
		continued := ""
		for i, line := range strings.Split(d.Input, "\n") {
			if line, continued = continued+line, ""; strings.HasSuffix(line, "&") {
				continued = line
				continue
			}
			s.where = fmt.Sprintf("%s:%d: %s%s", file, firstLine+1+i, title, line)
			s.runLine(s.selectLine(line, variant, labels))
		}
		if s.expectations == 0 {
			d.Fatalf(t, "%sthe case expects nothing, so -rewrite would accept any behaviour", title)
		}
		for _, line := range append(s.transcript, s.summary()) {
			output.WriteString(title + line + "\n")
		}
	}
	return output.String()
}

// script interprets statements, and drives a host with them.
type script struct {
	*host
	net       replica.NetOptions
	variables map[string]string
	depth     int // This many setups are running.

	watched      []pattern
	unchecked    []record // No "expect next" has covered these watched actions yet.
	transcript   []string
	statement    string // This statement is not in the transcript yet.
	expectations int    // Those of setups do not count.
}

func newScript(t *testing.T) *script {
	return &script{host: &host{t: t}, variables: map[string]string{}}
}

// start runs statements on a new script. Tests in Go use it for the steps that a script says better.
func start(t *testing.T, format string, values ...any) *script {
	t.Helper()
	s := newScript(t)
	s.run(format, values...)
	return s
}

func (s *script) run(format string, values ...any) {
	s.t.Helper()
	for line := range strings.Lines(fmt.Sprintf(format, values...)) {
		s.where = strings.TrimSpace(line)
		s.runLine(line)
	}
}

// selectLine removes the conditions "[a,b]" from the start of a line. It returns nothing if one of them does not hold.
func (s *script) selectLine(line string, variant, labels []string) string {
	selected := true
	for strings.HasPrefix(line, "[") {
		var condition string
		condition, line, _ = strings.Cut(line[1:], "]")
		holds := false
		for label := range strings.SplitSeq(condition, ",") {
			if !slices.Contains(labels, label) {
				s.fatalf("no parameter of the case has the value %q", label)
			}
			holds = holds || slices.Contains(variant, label)
		}
		selected = selected && holds
	}
	if !selected {
		return ""
	}
	return line
}

var tokenSyntax = regexp.MustCompile(`"[^"]*"|[,:;&]|[^\s,:;&"]+`)

func (s *script) runLine(line string) {
	s.t.Helper()
	if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
		return
	}
	for _, group := range split(tokenSyntax.FindAllString(line, -1), ";") {
		var shown []string
		for _, statement := range split(group, "&") {
			if len(statement) == 0 {
				s.fatalf("a statement is missing beside & or ;")
			}
			var words []string
			for _, token := range statement {
				if token[0] == '"' {
					words = append(words, token)
				} else {
					words = append(words, strings.Fields(s.expand(token))...)
				}
			}
			if shown = append(shown, strings.Join(words, " ")); s.depth == 0 {
				s.statement = strings.Join(shown, " & ")
			}
			s.execute(words)
		}
		s.settle()
	}
}

func split(tokens []string, separator string) (parts [][]string) {
	for {
		i := slices.Index(tokens, separator)
		if i < 0 {
			return append(parts, tokens)
		}
		parts, tokens = append(parts, tokens[:i]), tokens[i+1:]
	}
}

var variableSyntax = regexp.MustCompile(`\$[a-z][\w.-]*`)

func (s *script) expand(token string) string {
	return variableSyntax.ReplaceAllStringFunc(token, func(name string) string {
		value, ok := s.variables[name[1:]]
		if fact, isFact := strings.CutPrefix(name, "$now."); isFact {
			value, ok = s.facts()[fact]
		}
		if !ok {
			s.fatalf("%s is not set", name)
		}
		return value
	})
}

func (s *script) execute(words []string) {
	s.t.Helper()
	name, a := words[0], &args{script: s, words: slices.Clone(words[1:])}
	if lines, ok := setups()[name]; ok {
		s.runSetup(name, lines, a)
		return
	}
	if s.core == nil && name != "node" {
		s.fatalf("there is no node yet")
	}
	if verb := s.command(name, a); verb != nil {
		s.postCommand(name, verb)
	} else if !s.event(name, a) && !s.control(name, a) {
		s.fatalf("unknown statement %q", name)
	}
	if len(a.words) > 0 {
		s.fatalf("%s does not take %q", name, a.words)
	}
}

// setups are the named sequences of statements in testdata/setups.
var setups = sync.OnceValue(func() map[string][]string {
	text, err := os.ReadFile("testdata/setups")
	if err != nil {
		panic(err)
	}
	all, name := map[string][]string{}, ""
	for line := range strings.Lines(string(text)) {
		if defined, ok := strings.CutPrefix(line, "define "); ok {
			name = strings.TrimSpace(defined)
		} else if name != "" {
			all[name] = append(all[name], strings.TrimSpace(line))
		}
	}
	return all
})

func (s *script) runSetup(name string, lines []string, a *args) {
	s.t.Helper()
	if len(a.words) > 0 && !strings.Contains(strings.Join(lines, "\n"), "$args") {
		s.fatalf("%s takes no arguments", name)
	}
	where, outer := s.where, s.variables["args"]
	s.variables["args"] = strings.Join(a.words, " ")
	s.depth++
	for _, line := range lines {
		s.where = fmt.Sprintf("%s\nin setup %s: %s", where, name, line)
		s.runLine(line)
	}
	s.depth--
	s.where, s.variables["args"] = where, outer
}

// args are the words of a statement that have not been used yet.
type args struct {
	script *script
	words  []string
}

func (a *args) next() string {
	if len(a.words) == 0 {
		a.script.fatalf("an argument is missing")
	}
	word := a.words[0]
	a.words = a.words[1:]
	return word
}

// until takes the words before the separator, or all words if there is no separator.
func (a *args) until(separator string) []string {
	words := a.words
	if i := slices.Index(words, separator); i >= 0 {
		a.words = words[i+1:]
		return words[:i:i]
	}
	a.words = nil
	return words
}

func (a *args) flag(name string) bool {
	i := slices.Index(a.words, name)
	if i >= 0 {
		a.words = slices.Delete(a.words, i, i+1)
	}
	return i >= 0
}

func (a *args) value(key string) (string, bool) {
	for _, word := range a.words {
		if value, ok := strings.CutPrefix(word, key+"="); ok {
			return value, a.flag(word)
		}
	}
	return "", false
}

func (a *args) number(key string, otherwise uint64) uint64 {
	if value, ok := a.value(key); ok {
		return a.parseNumber(value)
	}
	return otherwise
}

func (a *args) parseNumber(word string) uint64 {
	n, err := strconv.ParseUint(word, 0, 64)
	if err != nil {
		a.script.fatalf("%v", err)
	}
	return n
}

func (a *args) parseDuration(word string) time.Duration {
	d, err := time.ParseDuration(word)
	if err != nil {
		a.script.fatalf("%v", err)
	}
	return d
}

// blocks takes key=N or key=FIRST-LAST.
func (a *args) blocks(key string) (blocks []uint64) {
	value, ok := a.value(key)
	if !ok {
		return nil
	}
	first, last, isRange := strings.Cut(value, "-")
	if !isRange {
		last = first
	}
	for block, end := a.parseNumber(first), a.parseNumber(last); block <= end; block++ {
		blocks = append(blocks, block)
	}
	return blocks
}

func lookup[T any](a *args, table map[string]T, word string) T {
	value, ok := table[word]
	if !ok {
		a.script.fatalf("%q is not one of %v", word, slices.Sorted(maps.Keys(table)))
	}
	return value
}

// choose sets *option from key=WORD, if the statement has that key.
func choose[T any](a *args, key string, table map[string]T, option *T) {
	if word, ok := a.value(key); ok {
		*option = lookup(a, table, word)
	}
}

func flagsOf[T ~uint32 | ~uint64](a *args, table map[string]T) (flags T) {
	for name, flag := range table {
		if a.flag(name) {
			flags |= flag
		}
	}
	return flags
}
