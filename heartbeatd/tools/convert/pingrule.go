package convert

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// This file compares the location rules that read a ping attribute with ipfail, which moves all groups away from a node
// that reaches no member of a ping group.

// pingRules reports where the rules for the attribute of a ping resource with so many hosts differ from ipfail.
func (w *writer) pingRules(ping *Resource, attribute string, hosts int) {
	perHost, err := strconv.Atoi(cmp.Or(ping.Params.Get("multiplier"), "1"))
	if err != nil {
		perHost = 1
	}
	used, ruled := false, map[*row]bool{}
	for _, l := range w.c.Locations {
		if l.Attribute != attribute {
			continue
		}
		used = true
		if u := w.named[l.Resource]; u != nil {
			ruled[u.row] = true
		}
		none, one, all := l.scoreAt(0), l.scoreAt(perHost), l.scoreAt(hosts*perHost)
		if !l.byValue && (none >= one || one != all) {
			w.leave(l.At, l.What, "its threshold is not kept: groups fail over when a node reaches none of the ping hosts; to count each host, give it its own ping line in ha.cf")
		}
	}
	if !used {
		w.leave(ping.At, ping.What, "no converted rule reads its result, but groups now fail over when a node reaches no ping host; to prevent that, remove ipfail from ha.cf")
	} else if i := slices.IndexFunc(w.rows, func(r *row) bool { return !ruled[r] }); i >= 0 && len(w.pings) == 1 {
		u := w.rows[i].units[0]
		w.leave(u.at, u.what, "no rule ties it to "+ping.What+", but ipfail moves all groups when a node reaches no ping host")
	}
}

// scoreAt returns the score that a rule gives to a node whose attribute has this value.
func (l Location) scoreAt(value int) int {
	words := strings.Fields(l.rule)
	var results []bool
	for i, word := range words {
		limit := 0
		if i+1 < len(words) {
			limit, _ = score(words[i+1])
		}
		holds, isTest := map[string]bool{"defined": true, "not_defined": false, "lt": value < limit, "lte": value <= limit,
			"gt": value > limit, "gte": value >= limit, "eq": value == limit, "ne": value != limit}[word[strings.IndexByte(word, ':')+1:]]
		if isTest {
			results = append(results, holds)
		}
	}
	// pcs prints the "and" or "or" apart from the tests. Only "or" makes sense with not_defined.
	either := slices.Contains(words, "or") || slices.Contains(words, "not_defined") && !slices.Contains(words, "and")
	if either && slices.Contains(results, true) || !slices.Contains(results, false) {
		return l.Score
	}
	return 0
}
