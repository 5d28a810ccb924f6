package convert

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/internal/filetext"
)

// keepLines makes the lines that one machine reads of a keepalived.conf: those with another machine's @name are left
// out, definitions ($NAME=TEXT) are filled in, and files are included.
type keepLines struct {
	id      string // of the machine; "": lines with a name are not for it
	names   []string
	defined map[string]string // several lines have newlines between them
	include func(from, pattern string) ([]Source, error)
	from    string
	out     []keepLine
	budget  int // of lines that may still come: definitions can make many out of one
	left    func(line int, what, why string)
}

type keepLine struct {
	num  int
	text string
}

// mostKeepLines and deepest bound what definitions and files that include each other can make.
const (
	mostKeepLines = 20000
	deepest       = 20
)

func newKeepLines(id, from string, opt Options, left func(int, string, string)) *keepLines {
	return &keepLines{id: id, from: from, include: opt.Include, left: left, budget: mostKeepLines,
		defined: map[string]string{"_INSTANCE": id, "_HASH": "#", "_BANG": "!", "_PWD": path.Dir(from)}}
}

func (k *keepLines) read(lines []filetext.Line, depth int) {
	for i := 0; i < len(lines); i++ {
		num := lines[i].Num
		text, goesOn := bare(lines[i].Text)
		for goesOn && i+1 < len(lines) {
			i++
			var more string
			more, goesOn = bare(lines[i].Text)
			text += "\n" + more
		}
		k.line(text, num, depth)
	}
}

// bare takes remarks away, which begin with ! or # outside of quotes, and a backslash at the end.
func bare(s string) (text string, goesOn bool) {
	var b strings.Builder
	quoted := false
	for i := 0; i < len(s); i++ {
		switch c := s[i]; {
		case c == '"':
			quoted = !quoted
		case c == '\\' && strings.Trim(s[i+1:], blanks) == "":
			return strings.Trim(b.String(), blanks), true
		case c == '\\' && !quoted && (s[i+1] == '#' || s[i+1] == '!'):
			i++
		case c == '\\':
			b.WriteByte(c)
			i++
		case !quoted && (c == '#' || c == '!'):
			return strings.Trim(b.String(), blanks), false
		}
		b.WriteByte(s[i])
	}
	return strings.Trim(b.String(), blanks), false
}

func (k *keepLines) line(text string, num, depth int) {
	text = strings.Trim(text, blanks+"\n")
	if k.budget--; text == "" || k.budget < 0 || depth > deepest {
		return
	}
	switch {
	case text[0] == '@':
		name, rest, _ := strings.Cut(text[1:], " ")
		if tab, more, ok := strings.Cut(name, "\t"); ok {
			name, rest = tab, more+" "+rest
		}
		name, except := strings.CutPrefix(name, "^")
		if !slices.Contains(k.names, name) {
			k.names = append(k.names, name)
		}
		if (name == k.id) != except {
			k.line(rest, num, depth)
		}
	case text[0] == '$' && k.define(text):
	case strings.HasPrefix(text, "~SEQ"), strings.HasPrefix(text, "~LST"):
		k.repeat(text, num, depth)
	default:
		filled := k.fill(text)
		if first, rest, several := strings.Cut(filled, "\n"); several {
			k.line(first, num, depth+1)
			for l := range strings.SplitSeq(rest, "\n") {
				k.line(l, num, depth+1)
			}
			return
		} else if filled != text && strings.ContainsAny(filled[:min(1, len(filled))], "@~$") {
			k.line(filled, num, depth+1)
			return
		}
		if !k.includes(filled, num, depth) {
			k.out = append(k.out, keepLine{num, filled})
		}
	}
}

func isNameByte(c byte) bool {
	return c == '_' || c >= '0' && c <= '9' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z'
}

// nameLength is how much of s is the name of a definition.
func nameLength(s string) (n int) {
	for n < len(s) && isNameByte(s[n]) {
		n++
	}
	return n
}

func (k *keepLines) define(text string) bool {
	n := nameLength(text[1:]) + 1
	value, ok := strings.CutPrefix(strings.TrimLeft(text[n:], " \t"), "=")
	if n == 1 || !ok {
		return false
	}
	k.defined[text[1:n]] = strings.Trim(value, blanks+"\n")
	return true
}

// longest is as far as a line may grow.
const longest = 64 << 10

// fill puts the text of definitions in place of $NAME and ${NAME}, also where that text has others.
func (k *keepLines) fill(text string) string {
	for i, turns := 0, 0; i < len(text) && turns < 1000 && len(text) < longest; {
		if text[i] != '$' {
			i++
			continue
		}
		name, end := text[i+1:], 0
		if braced, ok := strings.CutPrefix(name, "{"); ok {
			n := nameLength(braced)
			if n < len(braced) && braced[n] == '}' {
				name, end = braced[:n], i+n+3
			}
		} else if n := nameLength(name); n == len(name) || strings.IndexByte(" \t,)\n", name[n]) >= 0 {
			name, end = name[:n], i+1+n
		}
		value, ok := k.defined[name]
		if end == 0 || !ok {
			i++ // it stays as it is
			continue
		}
		text = text[:i] + value + text[end:]
		turns++
	}
	return text
}

// repeat reads ~SEQ(NAME, FIRST, STEP, LAST) TEXT and ~LST(NAME, VALUE...) TEXT: the text once for each value.
func (k *keepLines) repeat(text string, num, depth int) {
	begin, end := strings.IndexByte(text, '('), strings.IndexByte(text, ')')
	if begin < 0 || end < begin {
		k.left(num, text[:4], "its parentheses are missing, so the line is ignored")
		return
	}
	args, rest := k.fill(text[begin+1:end]), text[end+1:]
	names, values := lists(args)
	if strings.HasPrefix(text, "~SEQ") {
		values = sequence(values, strings.HasPrefix(text, "~SEQx"))
	}
	for _, v := range values {
		for i, n := range names {
			if i < len(v) {
				k.defined[n] = v[i]
			}
		}
		k.line(rest, num, depth+1)
	}
}

// lists reads "A, 1, 2" and "{A, B}, {1, 2}, {3, 4}".
func lists(s string) (names []string, values [][]string) {
	var all [][]string
	for s = strings.Trim(s, blanks+","); s != ""; s = strings.Trim(s, blanks+",") {
		item := s
		if braced, ok := strings.CutPrefix(s, "{"); ok {
			item, s, _ = strings.Cut(braced, "}")
		} else {
			item, s, _ = strings.Cut(item, ",")
		}
		var words []string
		for w := range strings.SplitSeq(item, ",") {
			words = append(words, strings.Trim(w, blanks))
		}
		all = append(all, words)
	}
	if len(all) == 0 {
		return nil, nil
	}
	return all[0], all[1:]
}

// sequence counts: LAST, or FIRST and LAST, or FIRST, STEP and LAST.
func sequence(args [][]string, hex bool) (values [][]string) {
	var n []int64
	for _, a := range args {
		v, err := strconv.ParseInt(a[0], 0, 32)
		if err != nil {
			return nil
		}
		n = append(n, v)
	}
	first, step, last := int64(1), int64(1), int64(0)
	switch len(n) {
	case 1:
		last = n[0]
		if last < 0 {
			first = -1
		}
	case 2:
		first, last = n[0], n[1]
	case 3:
		first, step, last = n[0], n[1], n[2]
	default:
		return nil
	}
	if len(n) < 3 && last < first {
		step = -1
	}
	base := 10
	if hex {
		base = 16
	}
	for v := first; step != 0 && (step > 0 && v <= last || step < 0 && v >= last) && len(values) < mostKeepLines; v += step {
		values = append(values, []string{strconv.FormatInt(v, base)})
	}
	return values
}

// includes reads the files that a line names, if it is "include" or one of its variants.
func (k *keepLines) includes(text string, num, depth int) bool {
	word, pattern, ok := strings.Cut(strings.ReplaceAll(text, "\t", " "), " ")
	if !ok || strings.TrimRight(word, "rmwba") != "include" || len(word) > len("includer") {
		return false
	}
	pattern = strings.Trim(pattern, `" `)
	if k.include == nil {
		k.left(num, text, "the included file is not read; pass it to hb convert too")
		return true
	}
	files, err := k.include(k.from, pattern)
	if err != nil {
		k.left(num, text, err.Error())
	}
	for _, f := range files {
		from, before := k.from, len(k.out)
		k.from = f.Name
		k.read(filetext.Read(f.Data, filetext.Quoted).Lines, depth+1)
		k.from = from
		for i := before; i < len(k.out); i++ { // the reader knows the line that includes
			k.out[i].num = num
		}
	}
	return true
}
