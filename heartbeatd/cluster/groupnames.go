package cluster

import (
	"cmp"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/internal/model"
)

// This file puts the names that haext.cf gives to groups into texts for operators. The core, the wire and the state files
// know a group by its key, and a text refers to one as "group KEY". Names are applied where a text leaves the node, so
// each node shows its own names, also in the texts of a peer that has other names or runs an older release.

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

// Text replaces the key in each "group KEY" with the group's name, and shortens "X of group X" to "X".
func (names GroupNames) Text(text string) string {
	if !strings.Contains(text, "group ") {
		return text
	}
	words := strings.Split(text, " ")
	out := make([]string, 0, len(words))
	for i, word := range words {
		// "resource group KEY" is Heartbeat's wording, which scripts match.
		if i == 0 || strings.TrimLeft(words[i-1], `("`) != "group" || i > 1 && words[i-2] == "resource" {
			out = append(out, word)
			continue
		}
		key := word
		for key != "" && names[key] == "" && strings.Contains(`:;,.)"`, key[len(key)-1:]) {
			key = key[:len(key)-1]
		}
		label, punctuation := names.Label(key), word[len(key):]
		if n := len(out); n >= 3 && (out[n-2] == "of" || out[n-2] == "in") && out[n-3] == label {
			out = append(out[:n-3], label+punctuation)
			continue
		}
		out = append(out, label+punctuation)
	}
	return strings.Join(out, " ")
}

// Alert returns a with the name of its group.
func (names GroupNames) Alert(a Alert) Alert {
	a.GroupName, a.Reason = names.Label(a.Group), names.Text(a.Reason)
	return a
}

// NameGroups applies the names to all sentences of v, including those of its verdict. Members that identify a group keep
// its key. It writes to the slices of v, so v must not share them.
func (v *View) NameGroups() {
	names := v.GroupNames()
	apply := func(text *string) { *text = names.Text(*text) }
	for i := range v.Warnings {
		apply(&v.Warnings[i])
	}
	for _, list := range [][]Trouble{v.Troubles, v.Causes} {
		for i := range list {
			apply(&list[i].Text)
		}
	}
	for i := range v.Groups {
		apply(&v.Groups[i].Reason)
	}
	if h := v.Health; h != nil {
		apply(&h.Summary)
		for i := range h.Problems {
			apply(&h.Problems[i].Text)
			apply(&h.Problems[i].Detail)
		}
	}
}
