package model

import (
	"cmp"
	"slices"
)

// GroupNames maps the keys of groups to their names. A key that several groups share maps to the empty string, because
// a text does not show which of them it means. A nil GroupNames names no group.
type GroupNames map[string]string

// Add gives a name to a group, which has these spellings of its key.
func (names GroupNames) Add(name string, keys ...string) {
	keys = append(keys, WithoutParameters(keys[0]))
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		if _, shared := names[key]; shared {
			names[key] = ""
		} else {
			names[key] = name
		}
	}
}

// Label returns the name of the group with this key, or else the key.
func (names GroupNames) Label(key string) string { return cmp.Or(names[key], key) }
