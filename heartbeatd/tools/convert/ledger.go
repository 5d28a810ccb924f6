package convert

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// This file makes sure that no word of a source is dropped in silence. A parser reads each statement inside account and
// takes the words that it has put into the model or reported. Whatever it has not taken is reported as not converted,
// unless the table withoutEffect has it. audit.go does the same for the step from the model to the files.

// ledger holds the words of the current statement that no parser has taken yet.
type ledger struct{ open []string }

// account lets read parse a statement and reports the words that are left over.
func (in *intake) account(line int, what string, words []string, read func()) {
	outer := in.ledger
	in.ledger = &ledger{slices.Clone(words)}
	read()
	in.leftOver(line, what, in.ledger.open)
	in.ledger = outer
}

// take marks words of the current statement as converted.
func (in *intake) take(words ...string) {
	if in.ledger == nil {
		return
	}
	for _, w := range words {
		if i := slices.Index(in.ledger.open, w); i == 0 {
			in.ledger.open = in.ledger.open[1:]
		} else if i > 0 {
			in.ledger.open = slices.Delete(in.ledger.open, i, i+1)
		}
	}
}

// keep takes the words of settings that go into the model, and returns the settings.
func (in *intake) keep(settings ...Setting) Settings {
	for _, s := range settings {
		in.take(s.Name + "=" + s.Value)
	}
	return settings
}

// refuse reports the whole current statement as not converted.
func (in *intake) refuse(line int, what, why string) {
	in.leave(line, what, why)
	if in.ledger != nil {
		in.ledger.open = nil
	}
}

// leftOver reports words that have not been converted. It never prints a value, nor words that may be the rest of a secret.
func (in *intake) leftOver(line int, what string, words []string) {
	var unknown []string
	for _, w := range words {
		name, value, _ := strings.Cut(w, "=")
		switch {
		case withoutEffect.has(name, value):
		case consequences[name] != "":
			in.leave(line, what+" "+name, consequences[name])
		default:
			unknown = append(unknown, plain(name))
		}
	}
	switch {
	case len(unknown) == 0:
	case slices.ContainsFunc(words, isSecret) || strings.Contains(what, secretMark):
		in.leave(line, strings.Replace(what, secretMark, "", 1), fmt.Sprintf("%d of its words are not understood, and the result ignores them", len(unknown)))
	default:
		in.leave(line, what+" "+strings.Join(unknown, " "), ignored)
	}
}

const ignored = "this is not understood or has no equivalent, so the result ignores it"

// secretMark in the name of a statement keeps leftOver from quoting its words.
const secretMark = "\x00"

// guarded returns the name of a statement, marked if one of its words names a secret.
func guarded(what string, words []string) string {
	if slices.ContainsFunc(words, isSecret) {
		return what + secretMark
	}
	return what
}

// valueTable maps names to the values that a rule applies to, separated by spaces. An empty entry stands for any value.
type valueTable map[string]string

func (t valueTable) has(name, value string) bool {
	values, ok := t[strings.ToLower(name)]
	return ok && (values == "" || slices.Contains(strings.Fields(values), strings.ToLower(cmp.Or(value, "true"))))
}

const (
	yes = "true yes on y 1"
	no  = "false no off n 0"
)

// withoutEffect are the words of crm and pcs that do not change how the converted cluster behaves: names of objects,
// defaults that are spelled out, and options for the pcs program itself.
var withoutEffect = valueTable{
	"id": "", "$id": "", "description": "",
	"role": "master promoted started", "$role": "master promoted started", "rsc-role": "master promoted started", "with-rsc-role": "master promoted started",
	"kind": "mandatory optional serialize", "symmetrical": yes, "require-all": yes, "influence": yes, "resource-discovery": "always", "boolean-op": "",
	"type": "normal member", "standby": no, "maintenance": no,
	"-f": "", "--force": "", "--wait": "", "--debug": "", "--future": "", "--no-default-ops": "", "--autocorrect": "", "--agent-validation": "", "--yes": "",
	"--start": "", "--enable": "", "--local": "", "--no-expire-check": "", "--corosync_conf": "", "--overwrite": "", "--no-keys-sync": "",
}

// consequences explain what is lost with a word that is not converted.
var consequences = map[string]string{
	"symmetrical":     "resources always stop in the reverse of their start order",
	"non-symmetrical": "resources always stop in the reverse of their start order",
	"node-attribute":  "nodes have no attributes, so the resources run on the same node",
}
