package model

import (
	"fmt"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/internal/redact"
)

// These limits bound the troubles in one status message.
const (
	MaxTroubles = 8
	MaxText     = 200
)

// OneField makes a text one entry of a list in a message. A long text loses its middle, because the remedy stands in
// brackets at its end.
func OneField(text string) string {
	text = strings.Map(func(r rune) rune {
		if r < ' ' || r == '|' {
			return ' '
		}
		return r
	}, redact.Text(text))
	if len(text) <= MaxText {
		return strings.ToValidUTF8(text, "")
	}
	const gap = "..."
	end := ""
	if i := strings.LastIndex(text, " ("); i > len(text)-MaxText/2 && strings.HasSuffix(text, ")") {
		end = text[i:]
	}
	return strings.ToValidUTF8(text[:MaxText-len(gap)-len(end)], "") + gap + strings.ToValidUTF8(end, "")
}

// WithoutParameters cuts the NAME=VALUE arguments off an OCF resource. They would leave no room for the reason in a trouble.
func WithoutParameters(word string) string {
	if parts := strings.SplitN(word, "::", 4); len(parts) == 4 && catalog.DescribeWord(word).IsOCF() {
		return strings.Join(parts[:3], "::")
	}
	return word
}

// NoFailover returns the warning that this node could not start group g.
func (l *Layout) NoFailover(kind string, g int, why string) problem.Trouble {
	key := l.Groups[g].Key
	return problem.Trouble{Kind: kind, Subject: key,
		Text: fmt.Sprintf("a failover of group %s to %s would not work now", WithoutParameters(l.Groups[g].Label()), l.Node())}.Quote(": ", why)
}
