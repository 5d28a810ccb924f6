package remote

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/fence"
	"example.org/classicha.git/heartbeatd/internal/samefiles"
)

// Difference is what has to change in a file of the other node so that it agrees with the one here.
type Difference struct {
	Name    string
	Missing bool // there
	Only    bool // there, and not here
	Exposed bool // it says the same there, but has secrets and a more open mode
	Changes []Change
}

// Change is a line that goes, or one that comes. Its secrets are redacted.
type Change struct {
	Comes bool
	Text  string
}

// Compare finds the files that do not say the same. Comments and blanks do not count, nor do ucast lines, in which each
// node may name the other. Only an haext.cf that is not here is something to change: the other files there may be that
// node's own. agree is for the operator, and mentions ucast lines that differ.
func Compare(here, there Set) (differ []Difference, agree []string) {
	for _, f := range here {
		o := there.Find(f.Name)
		if o == nil {
			differ = append(differ, Difference{Name: f.Name, Missing: true})
			continue
		}
		a, b := statements(f.Name, o.Data), statements(f.Name, f.Data)
		name := f.Name
		if f.Name == config.HACfName && !slices.Equal(a, b) {
			name += " (except for its ucast lines)"
			a, b = withoutUcast(a, b)
		}
		switch changes := diff(a, b); {
		case len(changes) > 0:
			differ = append(differ, Difference{Name: f.Name, Changes: redacted(changes, f, *o)})
		case o.Mode&^f.Mode&0o044 != 0 && config.HasSecrets(f.Name, string(o.Data)):
			differ = append(differ, Difference{Name: f.Name, Exposed: true})
		default:
			agree = append(agree, name)
		}
	}
	for _, o := range there {
		if here.Find(o.Name) == nil {
			differ = append(differ, Difference{Name: o.Name, Only: true})
		}
	}
	return differ, agree
}

// statements are the lines that mean something, with one blank between two words.
func statements(name string, data []byte) (out []string) {
	if strings.HasPrefix(name, "drbd") {
		return samefiles.DRBDStatements(string(data))
	}
	for line := range strings.Lines(string(data)) {
		switch {
		case name == config.AuthkeysName:
			if strings.HasPrefix(strings.TrimSpace(line), "#") { // elsewhere it can be a part of a word
				continue
			}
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
func redacted(changes []Change, files ...File) []Change {
	shown := map[string]string{}
	for _, f := range files {
		lines := strings.Split(string(f.Data), "\n")
		for i, line := range strings.Split(config.RedactFile(f.Name, string(f.Data)), "\n") {
			if line != lines[i] {
				shown[strings.Join(statements(f.Name, []byte(lines[i])), "")] = strings.Join(statements(f.Name, []byte(line)), "")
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

func isUcast(line string) bool {
	word, _, _ := strings.Cut(strings.ToLower(line), " ")
	return word == "ucast" || word == "ucast6"
}

// unevenUcast returns a note if the nodes have ucast lines for different numbers of interfaces, as after a link was added
// on one node. The names of the interfaces may differ.
func unevenUcast(here, there []byte, us, host string) []Item {
	a, b := ucastInterfaces(here), ucastInterfaces(there)
	if len(a) == len(b) || len(a) == 0 || len(b) == 0 { // If one node has none, the lines are compared and copied.
		return nil
	}
	return []Item{{Path: config.HACfName, Text: fmt.Sprintf("has ucast lines for %s on %s, but for %s on %s; ha_propagate does not copy ucast lines, so edit them on each node",
		strings.Join(a, " and "), us, strings.Join(b, " and "), host)}}
}

func ucastInterfaces(data []byte) (list []string) {
	for _, line := range statements(config.HACfName, data) {
		if words := strings.Fields(line); isUcast(line) && len(words) > 1 {
			list = append(list, words[1])
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// withoutUcast drops these lines where both files have some.
func withoutUcast(a, b []string) (x, y []string) {
	if !slices.ContainsFunc(a, isUcast) || !slices.ContainsFunc(b, isUcast) {
		return a, b
	}
	return slices.DeleteFunc(a, isUcast), slices.DeleteFunc(b, isUcast)
}

// KeepUcast is the ha.cf for the other node: the one here, with the ucast lines that it has.
func KeepUcast(here, there []byte) []byte {
	var theirs [][]byte
	is := func(line []byte) bool { return isUcast(strings.Join(strings.Fields(string(line)), " ")) }
	for line := range bytes.Lines(there) {
		if is(line) {
			theirs = append(theirs, fmt.Appendf(nil, "%s\n", bytes.TrimRight(line, "\r\n")))
		}
	}
	if len(theirs) == 0 {
		return here
	}
	var out []byte
	for line := range bytes.Lines(here) {
		if !is(line) {
			out = append(out, line...)
			continue
		}
		out = append(out, bytes.Join(theirs, nil)...)
		theirs = nil
	}
	return out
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
