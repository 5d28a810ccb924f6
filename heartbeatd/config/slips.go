package config

import (
	"fmt"
	"slices"
	"strings"
)

// What people write around the values of ha.cf: remarks without a #, quotes,
// semicolons, an = behind the directive, a comma in a number. The original refuses
// most of it without a word. Where it takes such a value we take the same one; the
// findings here say what to write.

// oneValue reports whether a directive has a single value.
func (d *Directive) oneValue() bool { return !d.Whole && !strings.HasSuffix(d.Syntax, "...") }

// values are the arguments of a directive that are applied in turn. A comma
// separates them, but within a time it is the decimal sign.
func (p *haParser) values(d *Directive, rest token) []token {
	if d.Syntax != "TIME" || !strings.Contains(rest.text, ",") {
		return words(rest.text, " \t,", rest.col)
	}
	var out []token
	for _, w := range words(rest.text, " \t", rest.col) {
		switch whole, part, isDecimal := decimalComma(w.text); {
		case !isDecimal:
			out = append(out, words(w.text, ",", w.col)...)
		case scanDigits(part) == 3 && strings.Trim(whole, "0") != "":
			p.fail(w, fmt.Sprintf("%s: %q could mean %s.%s or %s%s", d.Name, w.text, whole, part, whole, part), "write the value without a comma")
			p.bad[d.Name] = true
		default:
			p.warn(w, fmt.Sprintf("%s: %q was read as %s.%s", d.Name, w.text, whole, part),
				fmt.Sprintf("write %s %s.%s: Heartbeat 3.0.6 uses only the digits after the comma", d.Name, whole, part))
			out = append(out, token{whole + "." + part, w.col})
		}
	}
	return out
}

// decimalComma divides a number that has a comma as its decimal sign. part may end with a unit.
func decimalComma(word string) (whole, part string, ok bool) {
	whole, part, _ = strings.Cut(word, ",")
	return whole, part, whole != "" && scanDigits(whole) == len(whole) && scanDigits(part) > 0 && !strings.Contains(part, ",")
}

// canBeNode reports whether a machine can have that name. Our own is what it is.
func (p *haParser) canBeNode(name string) bool {
	return IsNodeName(name) || strings.ToLower(name) == p.ha.Node
}

// IsNodeName reports whether a machine can have this name.
func IsNodeName(name string) bool {
	return name != "" && !strings.ContainsFunc(name, func(r rune) bool { return !isNameLetter(r) }) && name[0] != '-' && name[0] != '.'
}

func isNameLetter(r rune) bool {
	return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || r == '-' || r == '.' || r == '_'
}

// wrapping is what stands around values by mistake.
const wrapping = "\"'`;\\“”„‘’«»"

// explain looks at the values of a statement after they were applied; from is the
// first finding about them. It says what to write where something around a value
// or a remark is the cause, and warns where the original takes it for a part of
// the value.
func (p *haParser) explain(d *Directive, args []token, from int) {
	if d.Name == "respawn" || d.Name == "failfast" {
		return // a command, in which a shell reads quotes and semicolons
	}
	if d.Name == "stonith_host" {
		args = plainWords(args[0])
	} else if d.Whole {
		args = words(args[0].text, " \t", args[0].col)
	}
	for i, a := range args {
		remedy := ""
		if a.text != "" && showable(d, a.text, i) {
			remedy = unwrap(d, a.text, i == 0)
		}
		at := slices.IndexFunc(p.found[from:], func(f Finding) bool { return f.Pos == p.pos(a) && f.Level >= Warn })
		switch {
		case at >= 0 && remedy != "":
			p.found[from+at].Remedy = remedy
		case at >= 0 && i > 0 && p.found[from+at].Level == Fail && mayBeRemark(d, a.text):
			p.found[from+at].Remedy += "; if this is part of a comment, start the comment with #"
		case at < 0 && remedy != "":
			p.warn(a, fmt.Sprintf("%s: %s was read literally", d.Name, a.text), remedy)
		}
	}
	if last := len(args) - 1; d.oneValue() && last > 0 && p.found[from:].Worst() < Warn {
		remedy := "remove the other values, or start a comment with #"
		if p.src.text[args[last].col-2] == ',' {
			remedy = "write one number without a comma, or remove the other values"
		}
		p.warn(args[last], fmt.Sprintf("%s takes one value; the last one, %s, is used", d.Name, args[last].text), remedy)
	}
}

// showable reports whether a value may stand in the log and is none that can have any
// character: of a fencing device, only what says which machine it is for. Others may be
// secrets.
func showable(d *Directive, word string, i int) bool {
	name, _, named := strings.Cut(strings.ToLower(word), "=")
	return !strings.HasPrefix(d.Name, "stonith") || i < 2 || named &&
		slices.Contains([]string{"hostname", "hostlist", "nodename", "ipaddr", "ip", "plug", "port", "pcmk_host_list"}, name)
}

// unwrap says what to write for a word with something around it; empty if there
// is nothing.
func unwrap(d *Directive, word string, first bool) (remedy string) {
	bare := strings.Trim(word, wrapping)
	if name, value, ok := strings.Cut(word, "="); ok && name != "" { // a parameter
		bare = name + "=" + strings.Trim(value, wrapping)
	}
	if first {
		if strings.Trim(word, "=:") == "" {
			return fmt.Sprintf("remove the %s after %s", word, d.Name)
		}
		bare = strings.TrimLeft(bare, "=:")
	}
	switch {
	case strings.Trim(word, "\\") == "":
		return "write the directive on one line: ha.cf has no line continuation"
	case bare != word && bare != "":
		return fmt.Sprintf("write %s, without the surrounding characters", bare)
	case d.Whole && len(word) > 1 && strings.HasSuffix(word, ","):
		return fmt.Sprintf("write %s: this directive does not use commas as separators", strings.TrimRight(word, ","))
	}
	return ""
}

// mayBeRemark reports whether a word that is refused behind good ones can be the
// beginning of a remark.
func mayBeRemark(d *Directive, word string) bool {
	if _, isUnit := parseTime("1" + word); isUnit && d.Syntax == "TIME" {
		return false
	}
	return d.oneValue() || d.Name == "node" || strings.ContainsFunc(word, func(r rune) bool { return !isNameLetter(r) && !strings.ContainsRune("/:%=*", r) })
}

// strangeName says what an unknown first word of a line can be: a remark, a directive
// that is not separated from its value, or something that was copied along with the
// line (a prompt, a number, a quote, a mark of a list).
func strangeName(table []Directive, name, rest string) (remedy string) {
	if i := strings.IndexAny(name, "=:;,"); i > 0 && find(table, strings.ToLower(name[:i])) != nil {
		return fmt.Sprintf("put only a space after %s", strings.ToLower(name[:i]))
	}
	for _, mark := range []string{"//", "--", ";", "/*"} { // of other languages
		if strings.HasPrefix(name, mark) {
			return "if the line is a comment, begin it with #"
		}
	}
	bare := strings.ToLower(strings.TrimFunc(name, func(r rune) bool { return r < 'a' && (r < 'A' || r > 'Z') || r > 'z' }))
	if bare != strings.ToLower(name) && find(table, bare) != nil {
		return fmt.Sprintf("write %s, without the surrounding characters", bare)
	}
	if next, _, _ := strings.Cut(rest, " "); find(table, next) != nil {
		return fmt.Sprintf("begin the line with %s", next)
	}
	if name != "" && !isNameLetter(rune(name[0])) {
		return "if the line is a comment, begin it with #"
	}
	return ""
}
