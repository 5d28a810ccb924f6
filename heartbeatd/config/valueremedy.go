package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

var booleanWords = map[string]string{
	"on": "yes", "true": "yes", "1": "yes", "y": "yes", "enable": "yes", "enabled": "yes",
	"off": "no", "false": "no", "0": "no", "n": "no", "disable": "no", "disabled": "no", "none": "no",
}

// valueRemedy says what to write instead of an invalid value in haext.cf. Where the value is one of a few words, it does
// not advise the default, because an operator who writes the line usually wants something else.
func valueRemedy(d *Directive, value string) string {
	if d.Syntax != strings.ToLower(d.Syntax) { // It has a placeholder such as TIME.
		return "write " + d.Name + " " + d.Default + " for the default"
	}
	words := strings.Split(d.Syntax, "|")
	if meant := cmp.Or(booleanWords[value], Nearest(value, words)); slices.Contains(words, meant) {
		return fmt.Sprintf("did you mean %q?", d.Name+" "+meant)
	}
	return "write one of these values; the default is " + d.Default
}
