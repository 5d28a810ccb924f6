package hbservice

import (
	"slices"
	"strings"
)

// hbaRules are the words of the lines of pg_hba.conf: type, databases, users, an address unless the type is local, and method.
type hbaRules [][]string

func parseHBA(text string) (rules hbaRules) {
	for line := range strings.Lines(strings.NewReplacer("\\\n", "", ", ", ",", `"`, "").Replace(text)) {
		line, _, _ = strings.Cut(line, "#")
		if words := strings.Fields(line); len(words) > 0 {
			rules = append(rules, words)
		}
	}
	return rules
}

// trusts reports whether a Unix user certainly gets into the database postgres through the socket without a password.
func (rules hbaRules) trusts(user string) bool {
	names := func(list, name string) bool {
		return slices.ContainsFunc(strings.Split(list, ","), func(w string) bool { return w == name || w == "all" })
	}
	for _, r := range rules {
		switch {
		case strings.HasPrefix(r[0], "host"):
		case len(r) < 4, strings.ContainsAny(r[1]+r[2], "@+/"), strings.Contains(r[1], "same"): // Only the server can resolve these.
			return false
		case names(r[1], "postgres") && names(r[2], user):
			return len(r) == 4 && slices.Contains([]string{"peer", "ident", "trust"}, r[3])
		}
	}
	return false
}

// rejectsNetwork reports whether all clients on the network are rejected before any rule admits one.
func (rules hbaRules) rejectsNetwork() bool {
	for _, r := range rules {
		switch {
		case r[0] == "local":
		case len(r) < 5 || r[len(r)-1] != "reject":
			return false
		case r[0] == "host" && r[1] == "all" && r[2] == "all" && (r[3] == "all" || r[3] == "0.0.0.0/0"):
			return true
		}
	}
	return len(rules) > 0
}
