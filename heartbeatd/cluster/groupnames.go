package cluster

import (
	"cmp"
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/internal/model"
)

// This file has the names that haext.cf gives to groups. The core, the wire and the state files know a group by its key.
// A text for operators is written with the label.

// Label is what messages call the group: its name, or its key if it has no name.
func (g Group) Label() string { return cmp.Or(g.Name, g.Key) }

// Label is what the status calls the group: its name, or its key if it has no name.
func (g GroupView) Label() string { return cmp.Or(g.Name, g.Key) }

// GroupNames maps the keys of groups to their names. A key that several groups share maps to the empty string, because
// a text does not show which of them it means. A nil GroupNames names no group.
type GroupNames map[string]string

// GroupNames returns the names of the groups, for texts with or without redacted secrets.
func (c *Config) GroupNames() GroupNames {
	names := GroupNames{}
	for _, g := range c.Groups {
		names.add(g.Name, g.Key, c.Secrets.Text(g.Key))
	}
	return names
}

// GroupNames returns the names of the groups in v.
func (v *View) GroupNames() GroupNames {
	names := GroupNames{}
	for _, g := range v.Groups {
		names.add(g.Name, g.Key)
	}
	return names
}

func (names GroupNames) add(name string, keys ...string) {
	keys = append(keys, model.WithoutParameters(keys[0]))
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

// Alert returns a with the name of its group.
func (names GroupNames) Alert(a Alert) Alert {
	a.GroupName = names.Label(a.Group)
	return a
}
