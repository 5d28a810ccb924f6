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
	words := strings.Fields(text)
	var params []Param
	for _, w := range words {
		if k, v, ok := strings.Cut(w, "="); ok && name(k) {
			params = append(params, Param{k, v})
		}
	}
	switch {
	case len(params) == len(words):
		return params, nil
	case Agent(typ):
		return nil, fmt.Errorf("%s takes NAME=VALUE words, and word %d is none", typ, firstUnnamed(words))
	case len(names) == 0:
		return nil, fmt.Errorf("the parameters of %s have no names, and its plugin does not tell their order", typ)
	}
	order := strings.Join(names, " ")
	for _, p := range params {
		if contains(names, p.Name) {
			return nil, fmt.Errorf("some parameters of %s have names and others have none: write NAME=VALUE for each, or only the values of %s, in this order", typ, order)
		}
	}
	if len(words) < len(names) {
		return nil, fmt.Errorf("%s takes the values of %s, in this order: %s is missing", typ, order, names[len(words)])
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
// first other line; NAME=VALUE words may stand on several. line is where an error is, or where
// something stands that nobody reads.
func ReadFile(typ string, names []string, text string) (params []Param, line int, err error) {
	first, unnamed := 0, 0
	var all []string
	for l := range strings.Lines(text) {
		line++
		l = strings.Trim(l, blanks+"\ufeff")
		if l == "" || l[0] == '#' {
			continue
		}
		all = append(all, l)
		first = cmp.Or(first, line)
		if unnamed == 0 && firstUnnamed(strings.Fields(l)) > 0 {
			unnamed = line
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
		params, err = Read(typ, names, strings.Join(all, " "))
		return params, 0, err
	case Agent(typ):
		_, err = Read(typ, names, all[0])
		if err == nil {
			err = fmt.Errorf("%s takes NAME=VALUE words only", typ)
		}
		return nil, unnamed, err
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
func firstUnnamed(words []string) int {
	for i, w := range words {
		if k, _, ok := strings.Cut(w, "="); !ok || !name(k) {
			return i + 1
		}
	}
	return 0
}

func contains(names []string, name string) bool {
	return slices.ContainsFunc(names, func(n string) bool { return strings.EqualFold(n, name) })
}
