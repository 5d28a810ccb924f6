package resource

import (
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/catalog/ipaddr"
)

// Resource is one word of a haresources line, already split.
type Resource struct {
	Word   string   // as log lines show it: "LabRsc::a", "192.168.1.1"
	Script string   // "LabRsc", "IPaddr"
	Args   []string // "a"

	spec *catalog.Spec // FromConfig sets it.
}

// Spec returns what the resource is, whichever way it is spelled.
func (r Resource) Spec() catalog.Spec {
	if r.spec != nil {
		return *r.spec
	}
	return catalog.Describe(r.Script, r.Args, nil)
}

// Group is one line of haresources: its home node and its resources in order.
type Group struct {
	Node      string
	Resources []Resource
}

// Key is the name of the group, its first resource (heartbeat-config 5).
func (g Group) Key() string {
	if len(g.Resources) == 0 {
		return ""
	}
	return g.Resources[0].Word
}

// Words is the line as log lines show it: node first, then the resources.
func (g Group) Words() string {
	var b strings.Builder
	b.WriteString(g.Node)
	for _, r := range g.Resources {
		b.WriteByte(' ')
		b.WriteString(r.Word)
	}
	return b.String()
}

// ParseWord splits a word of haresources the way the original does: arguments
// are separated by "::", empty ones vanish, and a word that looks like an IPv4
// address belongs to IPaddr (heartbeat-config 5). It knows none of the slips that
// the configuration parser forgives.
func ParseWord(word string) Resource {
	r := Resource{Word: word}
	if ipaddr.LooksLikeIPv4(word) {
		r.Script = catalog.IPaddr
		r.Args = splitArgs(word)
		return r
	}
	script, rest, _ := strings.Cut(word, "::")
	r.Script, r.Args = script, splitArgs(rest)
	return r
}

func splitArgs(s string) []string {
	var args []string
	for a := range strings.SplitSeq(s, "::") {
		if a != "" {
			args = append(args, a)
		}
	}
	return args
}

// argText is the middle of "Running SCRIPT ARGS start": joined by one blank.
// Without arguments it is empty, and the line then has two blanks, as the
// original's has.
func (r Resource) argText() string { return strings.Join(r.Args, " ") }
