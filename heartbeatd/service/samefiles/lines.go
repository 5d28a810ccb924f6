package samefiles

import (
	"regexp"
	"slices"
	"strings"

	"github.com/aymanbagabas/go-udiff/lcs"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/redact"
)

// This file compares two versions of a configuration file of the cluster. It is pure.

// Change is a line that is removed or added.
type Change struct {
	Comes bool
	Text  string
}

// Changes returns the statements in which two versions differ, with their secrets redacted.
func Changes(name, old, next string) []Change {
	if old == next {
		return nil
	}
	changes := diff(Statements(name, old), Statements(name, next))
	if len(changes) == 0 {
		return nil
	}
	return redacted(changes, name, next, old)
}

// Statements returns the lines of a configuration file that mean something, with one space between two words.
func Statements(name, text string) (out []string) {
	if strings.HasPrefix(name, "drbd") && !config.IsSecretFile(name) {
		return DRBDStatements(text)
	}
	for line := range strings.Lines(text) {
		switch {
		case name == config.AuthkeysName:
			if strings.HasPrefix(strings.TrimSpace(line), "#") { // elsewhere it can be a part of a word
				continue
			}
		case config.IsSecretFile(name): // A # and spaces may be part of a password.
			if line = strings.TrimSpace(line); line != "" {
				out = append(out, line)
			}
			continue
		case stonithLine.MatchString(line): // in quotes, # and spaces belong to the value
			var words []string
			for _, w := range fence.Words(line[:config.CommentStart(line)]) {
				words = append(words, w.Text)
			}
			out = append(out, strings.Join(words, " "))
			continue
		default:
			line = line[:config.CommentStart(line)]
		}
		if line = strings.Join(strings.Fields(line), " "); line != "" {
			out = append(out, line)
		}
	}
	return out
}

var stonithLine = regexp.MustCompile(`(?i)^\s*stonith_host\s`)

// redacted hides the secrets in changed lines. It needs the whole files, because the name of a secret may stand on the
// line before its value.
func redacted(changes []Change, name string, texts ...string) []Change {
	shown := map[string]string{}
	for _, text := range texts {
		lines := strings.Split(text, "\n")
		for i, line := range strings.Split(config.RedactFile(name, text), "\n") {
			if line != lines[i] {
				shown[strings.Join(Statements(name, lines[i]), "")] = strings.Join(Statements(name, line), "")
			}
		}
	}
	for i, c := range changes {
		if text, ok := shown[c.Text]; ok {
			changes[i].Text = text
		}
	}
	return changes
}

// diff lists the removed and the added lines, in the order of the files.
func diff(a, b []string) (out []Change) {
	for _, d := range lcs.DiffLines(a, b) {
		for _, line := range a[d.Start:d.End] {
			out = append(out, Change{Text: line})
		}
		for _, line := range b[d.ReplStart:d.ReplEnd] {
			out = append(out, Change{Comes: true, Text: line})
		}
	}
	return out
}

// TextChanges is Changes for a file of any program, in which comments and spacing count too.
func TextChanges(old, next string) []Change {
	changes := diff(slices.Collect(strings.Lines(old)), slices.Collect(strings.Lines(next)))
	for i, c := range changes {
		changes[i].Text = redact.Setting(strings.TrimRight(c.Text, "\r\n"))
	}
	return changes
}
