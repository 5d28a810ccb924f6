package convert

import (
	"maps"
	"regexp"
	"slices"
	"strings"
)

// This file is the ledger of what pcs prints: the parser marks each line that it has converted, and the rest is reported.

func (e *entry) useAll() {
	e.used = true
	for _, b := range e.below {
		b.useAll()
	}
}

// pcsNotice matches the lines that configure nothing: notices of an empty list, descriptions, and the command that was typed.
var pcsNotice = regexp.MustCompile(`^(No [a-z ]+ (set|defined|configured)\.?|NO [a-z ]+ configured|Description: .*|Cluster UUID: \S+|(.*[#$] *)?(sudo )?pcs [a-z -]+)$`)

// pcsHeading matches the headings after which pcs prints nothing on the same line.
var pcsHeading = regexp.MustCompile(`^(Fencing Levels|.* Constraints|Resource Sets|Alerts|Recipients|Rules|Tags|Quorum|Options|Device)$`)

func (r *pcs) leftOverEntries(e *entry) {
	for _, b := range e.below {
		emptyHeading := strings.HasSuffix(b.text, ":") && len(b.below) == 0
		if name, rest := b.head(); b.used && rest != "" && pcsHeading.MatchString(name) {
			r.leftOver(b.line, name, strings.Fields(rest))
		}
		if b.used || emptyHeading || pcsNotice.MatchString(b.text) {
			r.leftOverEntries(b)
			continue
		}
		name, _ := b.head()
		name, _, _ = strings.Cut(name, "=")
		r.leave(b.line, name, ignored)
	}
}

// pcsID matches the ID that "pcs config --full" prints after a setting.
var pcsID = regexp.MustCompile(` \(id: ?[^ )]+\)$`)

// pairs are the settings after the heading and on the lines below it that have not been used otherwise.
func (r *pcs) pairs(e *entry) Settings {
	name, rest := e.head()
	words := cutWords(rest)
	if len(words) > 0 && !strings.Contains(words[0], "=") && (len(e.below) > 0 || len(words) == 1) && !strings.HasSuffix(name, " Defaults") {
		words = words[1:] // Since pcs 0.11, a set of attributes has a name.
	}
	return r.pairsIn(e, name, words)
}

func (r *pcs) pairsIn(e *entry, what string, words []string) Settings {
	e.used = true
	out := r.settings(words, e.line)
	r.leftOver(e.line, guarded(what, words), slices.DeleteFunc(slices.Clone(words), func(w string) bool {
		_, isSetting := r.setting(w, e.line)
		return isSetting
	}))
	for _, b := range e.below {
		switch name, _ := b.head(); {
		case b.used || strings.HasPrefix(name, "Secret ") || pcsNotice.MatchString(b.text):
		case strings.HasPrefix(name, "Meta Att"):
			if slices.ContainsFunc(b.below, func(x *entry) bool { return strings.HasPrefix(x.text, "Rule") }) {
				b.useAll()
				r.leave(b.line, what+" rule", "rules are not supported, so the settings under this rule are left out")
			}
			out = append(out, r.pairs(b)...)
		default:
			out = append(out, r.pairsIn(b, what, cutWords(pcsID.ReplaceAllString(b.text, "")))...)
		}
	}
	return out
}

// constraintOptions reports the options and bracketed marks of a constraint, except its score and the converted ones.
func (r *pcs) constraintOptions(what string, line int, options Settings, marks map[string]string, converted ...string) {
	options = slices.Clone(options)
	for _, name := range slices.Sorted(maps.Keys(marks)) {
		options = append(options, Setting{Name: name, Value: marks[name]})
	}
	var words []string
	for _, s := range options {
		if s.Name != "score" && !slices.Contains(converted, s.Name) {
			words = append(words, s.Name+"="+s.Value)
		}
	}
	r.leftOver(line, what, words)
}
