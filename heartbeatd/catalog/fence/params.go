package fence

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Read takes the parameters of a device apart. text is what stands behind the type in ha.cf, or a line
// of its file. There are two forms: NAME=VALUE words, and cluster-glue's own, one value for each of the
// plugin's names in their order; what is left of the line belongs to the last. An error says what to
// write instead, and no values: one of them may be a password.
func Read(typ string, names []string, text string) ([]Param, error) {
	words := Words(text)
	var params []Param
	for _, w := range words {
		if p, ok := w.Param(typ); ok {
			params = append(params, p)
		}
	}
	switch {
	case len(params) == len(words):
		return params, nil
	case Agent(typ):
		return nil, fmt.Errorf("%s takes NAME=VALUE parameters, but word %d is not of that form", typ, firstUnnamed(words))
	case len(names) == 0:
		return nil, fmt.Errorf("the parameters of %s have no names, and its plugin does not report their order; write NAME=VALUE for each", typ)
	}
	order := strings.Join(names, " ")
	for _, p := range params {
		if contains(names, p.Name) {
			return nil, fmt.Errorf("some parameters of %s have names and others have none: write NAME=VALUE for each, or only the values of %s, in this order", typ, order)
		}
	}
	if n := len(strings.Fields(text)); n < len(names) { // Quotes have no meaning in this form.
		return nil, fmt.Errorf("%s takes the values of %s, in this order: %s is missing", typ, order, names[n])
	}
	params = nil
	for i, n := range names {
		text = strings.TrimLeft(text, blanks)
		end := strings.IndexAny(text, blanks)
		if end < 0 || i == len(names)-1 {
			end = len(text)
		}
		params = append(params, Param{n, strings.TrimRight(text[:end], blanks)})
		text = text[end:]
	}
	return params, nil
}

const blanks = " \t\r\n\f"

// ReadFile reads a file of parameters: lines that begin with # are comments. cluster-glue takes the
// first other line; NAME=VALUE words may stand on several. The value of a line with a single
// NAME=VALUE is the rest of the line. line is where an error is, or where
// something stands that nobody reads.
func ReadFile(typ string, names []string, text string) (params []Param, line int, err error) {
	first, unnamed := 0, 0
	var all []string
	var named []Param
	for l := range strings.Lines(text) {
		line++
		l = strings.Trim(l, blanks+"\ufeff")
		if l == "" || l[0] == '#' {
			continue
		}
		all = append(all, l)
		first = cmp.Or(first, line)
		if more, ok := fileLine(typ, names, l); ok {
			named = append(named, more...)
		} else {
			unnamed = cmp.Or(unnamed, line)
		}
	}
	switch {
	case first == 0:
		if len(names) > 0 {
			err = fmt.Errorf("no parameters: %s takes the values of %s, on one line in this order", typ, strings.Join(names, " "))
		} else {
			err = fmt.Errorf("no parameters for %s", typ)
		}
		return nil, 0, err
	case unnamed == 0:
		return named, 0, nil
	case Agent(typ):
		return nil, unnamed, fmt.Errorf("%s takes NAME=VALUE words only; put a value with spaces in quotes, and a comment on a line of its own", typ)
	}
	params, err = Read(typ, names, all[0])
	if err != nil {
		return nil, first, err
	}
	if len(all) > 1 && unnamed != first {
		return nil, unnamed, fmt.Errorf("some parameters of %s have names and others have none: write NAME=VALUE for each, or only the values of %s, on one line in this order", typ, strings.Join(names, " "))
	}
	return params, 0, nil
}

// fileLine reads a line of a parameter file. It fails if the line does not consist of named parameters.
func fileLine(typ string, names []string, line string) (params []Param, ok bool) {
	words := Words(line)
	for _, w := range words {
		if p, ok := w.Param(typ); ok {
			params = append(params, p)
		}
	}
	if len(params) == len(words) {
		return params, true
	}
	// The rest of the line is the value, unless it looks like further parameters or a comment.
	k, v, _ := strings.Cut(line, "=")
	comment := slices.ContainsFunc(words, func(w Word) bool { return w.Text[0] == '#' })
	if len(params) != 1 || words[0].Quoted || comment || strings.IndexAny(v, blanks) == 0 {
		return nil, false
	}
	return []Param{{k, v}}, name(k) && (Agent(typ) || contains(names, k))
}

// name: it can be a parameter, which plugins get as variables of the environment.
func name(s string) bool {
	for i, c := range []byte(s) {
		letter := c == '_' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || i > 0 && c == '-'
		if !letter && (i == 0 || c < '0' || c > '9') {
			return false
		}
	}
	return s != ""
}

// firstUnnamed counts from 1; 0: all have names.
func firstUnnamed(words []Word) int {
	for i, w := range words {
		if k, _, ok := strings.Cut(w.Text, "="); !ok || !name(k) {
			return i + 1
		}
	}
	return 0
}

func contains(names []string, name string) bool {
	return slices.ContainsFunc(names, func(n string) bool { return strings.EqualFold(n, name) })
}
