package samefiles

import (
	"regexp"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/fence"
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

// diff is the shortest way from a to b, in the order of the lines.
func diff(a, b []string) (out []Change) {
	for len(a) > 0 && len(b) > 0 && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	for len(a) > 0 && len(b) > 0 && a[len(a)-1] == b[len(b)-1] {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}
	const most = 4000 // lines; beyond that the table is too large, and nobody reads the result
	if len(a) > most || len(b) > most {
		return []Change{{Comes: true, Text: "(too many lines differ to list them)"}}
	}
	// common[i][j]: how many lines a[i:] and b[j:] share
	common := make([][]int, len(a)+1)
	for i := range common {
		common[i] = make([]int, len(b)+1)
	}
	for i := len(a) - 1; i >= 0; i-- {
		for j := len(b) - 1; j >= 0; j-- {
			if common[i][j] = max(common[i+1][j], common[i][j+1]); a[i] == b[j] {
				common[i][j] = common[i+1][j+1] + 1
			}
		}
	}
	for i, j := 0, 0; i < len(a) || j < len(b); {
		switch {
		case i < len(a) && j < len(b) && a[i] == b[j]:
			i, j = i+1, j+1
		case j == len(b) || i < len(a) && common[i+1][j] >= common[i][j+1]:
			out = append(out, Change{Text: a[i]})
			i++
		default:
			out = append(out, Change{Comes: true, Text: b[j]})
			j++
		}
	}
	return out
}
