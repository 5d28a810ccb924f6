package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// maxTroubles and maxTrouble bound what is sent.
const (
	maxTroubles = model.MaxTroubles
	maxTrouble  = model.MaxText
)

// FieldKinds has KIND:SUBJECT for each entry of FieldTroubles, with a | between them.
const FieldKinds = "hbd_kinds"

// FieldParts has the lengths of the parts of each entry of FieldTroubles, with a | between them.
const FieldParts = "hbd_parts"

func WriteTroubles(list []problem.Trouble) string {
	var b strings.Builder
	for i, t := range list[:min(len(list), maxTroubles)] {
		if i > 0 {
			b.WriteByte('|')
		}
		mark := byte('~')
		if t.Critical {
			mark = '!'
		}
		b.WriteByte(mark)
		b.WriteString(model.OneField(t.Text))
	}
	return b.String()
}

func readTroubles(s string) (list []problem.Trouble) {
	for w := range strings.SplitSeq(s, "|") {
		if len(w) > 1 && len(list) < maxTroubles {
			list = append(list, problem.Trouble{Text: strings.ToValidUTF8(w[1:min(len(w), maxTrouble+1)], ""), Critical: w[0] == '!'})
		}
	}
	return list
}

func WriteKinds(list []problem.Trouble) string {
	entries := make([]string, len(list))
	for i, t := range list {
		entries[i] = cmp.Or(t.Kind, model.KindOther) + ":" + model.OneField(t.Subject)
	}
	return strings.Join(entries, "|")
}

// readKinds completes the troubles that came in the same message. A field that does not match them is ignored.
func readKinds(field string, list []problem.Trouble) {
	entries := strings.SplitN(field, "|", maxTroubles+1)
	if len(entries) != len(list) {
		return
	}
	for i, entry := range entries {
		if kind, subject, ok := strings.Cut(entry, ":"); ok && validKind(kind) {
			list[i].Kind, list[i].Subject = kind, model.OneField(subject)
		}
	}
}

func WriteParts(list []problem.Trouble) string {
	entries := model.Map(list, func(t problem.Trouble) string { return t.Lengths(model.OneField(t.Text)) })
	return strings.TrimRight(strings.Join(entries, "|"), "|")
}

func readParts(field string, list []problem.Trouble) {
	for i := 0; i < len(list) && field != ""; i++ {
		var lengths string
		lengths, field, _ = strings.Cut(field, "|")
		list[i] = list[i].WithLengths(lengths)
	}
}

func validKind(kind string) bool {
	const longest = 40
	return kind != "" && len(kind) <= longest && strings.Trim(kind, "abcdefghijklmnopqrstuvwxyz0123456789_") == ""
}

// Limit returns at most maxTroubles problems of a node. If there are more, the critical ones are kept and the last
// entry counts the rest.
func Limit(node string, list []problem.Trouble) []problem.Trouble {
	if len(list) <= maxTroubles {
		return list
	}
	warnings := slices.DeleteFunc(slices.Clone(list), func(t problem.Trouble) bool { return t.Critical })
	list = append(slices.DeleteFunc(list, func(t problem.Trouble) bool { return !t.Critical }), warnings...)
	rest := list[maxTroubles-1:]
	text := fmt.Sprintf("%s has %d more problems", node, len(rest))
	return append(list[:maxTroubles-1], problem.Trouble{Kind: "more_problems", Text: text, Critical: rest[0].Critical}.Advise(problem.AfterSemicolon, "hb mon on that node lists them"))
}
