package config

import (
	"fmt"
	"strings"
)

// checkKeys looks for keys that the original's scripts would confuse: they look
// a group up by a regular expression made of its key, so that a dot matches
// anything and any word of a line finds the line (heartbeat-config 5). We look
// up by the exact key, but a peer may not.
func (p *haresParser) checkKeys(h *Haresources) {
	index := keyIndex{h: h, byShape: map[string]map[string][]int{}}
	for i, g := range h.Groups {
		if at := strings.IndexAny(g.Key, "*[]^$\\+?"); at >= 0 {
			p.warn(g.Resources[0].Pos, fmt.Sprintf("the key %s contains %q, which Heartbeat 3.0.6 treats as a pattern character", g.Key, g.Key[at]),
				"begin the group with a resource that contains only letters, digits, dots and colons")
		}
		matches, reported := index.groups(g.Key), 0
		for _, j := range matches {
			other := h.Groups[j]
			if i == j {
				continue
			}
			if reported == maxKeyClashes {
				p.warn(g.Resources[0].Pos, fmt.Sprintf("the key %s matches %d other lines in total", g.Key, len(matches)-1), "")
				break
			}
			for _, r := range other.Resources {
				if r.Raw == g.Key && r.Raw == other.Key && j < i {
					continue // said at the first of the two
				}
				if !dotMatch(g.Key, r.Raw) {
					continue
				}
				what := fmt.Sprintf("the key %s also occurs in line %d", g.Key, r.Pos.Line)
				if r.Raw != g.Key {
					what = fmt.Sprintf("the key %s also matches %s in line %d (a dot matches any character)", g.Key, r.Raw, r.Pos.Line)
				}
				p.warn(g.Resources[0].Pos, what+": Heartbeat 3.0.6 would confuse the two groups",
					"begin each group with a resource that occurs nowhere else in the file")
				reported++
				break
			}
		}
	}
}

// dotMatch reports whether pattern, whose dots match any character, matches s
// completely.
func dotMatch(pattern, s string) bool {
	if len(pattern) != len(s) {
		return false
	}
	for i := range len(s) {
		if pattern[i] != '.' && pattern[i] != s[i] {
			return false
		}
	}
	return true
}
