package config

import "strings"

// maxKeyClashes is how many other lines are named for one key. Without a limit, n lines with the same key would give n²
// findings.
const maxKeyClashes = 3

// keyIndex finds the groups that have a resource which a key matches, where a dot in the key matches any character.
// Keys with the same length and the same dots have the same shape, and share one table.
type keyIndex struct {
	h       *Haresources
	byShape map[string]map[string][]int
}

// groups returns the indices of the matching groups in rising order.
func (x keyIndex) groups(key string) []int {
	shape := withDots(strings.Repeat("x", len(key)), key)
	table, built := x.byShape[shape]
	if built {
		return table[key]
	}
	table = map[string][]int{}
	for i, g := range x.h.Groups {
		for _, r := range g.Resources {
			if len(r.Raw) != len(key) {
				continue
			}
			if k := withDots(r.Raw, key); len(table[k]) == 0 || table[k][len(table[k])-1] != i {
				table[k] = append(table[k], i)
			}
		}
	}
	x.byShape[shape] = table
	return table[key]
}

// withDots returns s with a dot wherever key, which has the same length, has one.
func withDots(s, key string) string {
	b := []byte(s)
	for i := range b {
		if key[i] == '.' {
			b[i] = '.'
		}
	}
	return string(b)
}
