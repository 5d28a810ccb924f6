package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// This file is the directive group of haext.cf. A name is for operators only: messages between the nodes, resource
// scripts and state files identify a group by its key.

// GroupLine is a line "group" of haext.cf.
type GroupLine struct {
	Name Word
	Key  Word // the group's first resource, or NODE/KEY
}

const maxGroupName = 63

// reservedGroupNames already have a meaning where commands and directives accept a group.
var reservedGroupNames = []string{"all", "local", "foreign", "failback", "none", "only"}

// Label is what messages call the group: its name, or its key if it has no name.
func (g Group) Label() string { return cmp.Or(g.Name, g.Key) }

func parseGroup(e *Ext, _, rest token, at func(token) Pos) ([]string, Findings) {
	const usage = "write group NAME KEY, where KEY is the group's first resource in haresources, as in: group database drbddisk::r0"
	w := words(rest.text, " \t", rest.col)
	switch {
	case len(w) < 2:
		return nil, extFail(at(rest), "group: a name and a key are required", usage)
	case len(w) > 2:
		return nil, extFail(at(w[2]), fmt.Sprintf("group: unexpected %q after the key; the resources of a group are listed in haresources", w[2].text), usage)
	}
	name, key := w[0].text, w[1].text
	switch {
	case !validGroupName(name) && validGroupName(key):
		return nil, extFail(at(w[0]), fmt.Sprintf("group: %q is not a valid group name", name), fmt.Sprintf("put the name first: group %s %s", key, name))
	case !validGroupName(name):
		return nil, extFail(at(w[0]), fmt.Sprintf("group: %q is not a valid group name", name),
			fmt.Sprintf("use up to %d letters, digits, hyphens, underscores and dots, and start with a letter", maxGroupName))
	case slices.Contains(reservedGroupNames, strings.ToLower(name)):
		return nil, extFail(at(w[0]), fmt.Sprintf("group: %q is a keyword of commands and directives and cannot be a group name", name), "choose another name")
	}
	e.Groups = append(e.Groups, GroupLine{Name: Word{name, at(w[0])}, Key: Word{key, at(w[1])}})
	return []string{name, key}, nil
}

func validGroupName(name string) bool {
	const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
	return name != "" && len(name) <= maxGroupName && strings.Contains(letters, name[:1]) && strings.Trim(name, letters+"0123456789-_.") == ""
}

// GroupsWith returns the index of the group that has this name, or else the indices of all groups that have this resource.
func (h *Haresources) GroupsWith(word string) (groups []int) {
	if h == nil || word == "" {
		return nil
	}
	for i, g := range h.Groups {
		if g.Name == word {
			return []int{i}
		}
		if slices.ContainsFunc(g.Resources, func(r Resource) bool { return r.Raw == word }) {
			groups = append(groups, i)
		}
	}
	return groups
}

// SetNames gives the groups the names that e has for them. Load does that for a whole configuration.
func (h *Haresources) SetNames(e *Ext, nodes []string) (found Findings) {
	fail := func(at Pos, text, remedy string) {
		found = append(found, Finding{Level: Fail, Refuse: true, Stage: StageResources, Pos: at, Text: "group: " + text, Remedy: remedy})
	}
	byKey := map[string][]int{}
	for i, g := range h.Groups {
		byKey[g.Key] = append(byKey[g.Key], i)
	}
	lineOfName, lineOfGroup := map[string]int{}, map[int]int{}
	for _, l := range e.Groups {
		name, groups := l.Name.Text, byKey[l.Key.Text]
		if len(groups) == 0 {
			groups = h.keyed(l.Key.Text)
		}
		switch {
		case len(groups) == 0:
			fail(l.Key.Pos, fmt.Sprintf("no line of haresources has %q as its first resource", l.Key.Text), h.keyMeant(l))
		case len(groups) > 1:
			fail(l.Key.Pos, fmt.Sprintf("%d lines of haresources have %q as their first resource", len(groups), l.Key.Text), h.distinctKeys(groups))
		case lineOfName[strings.ToLower(name)] > 0:
			fail(l.Name.Pos, fmt.Sprintf("the name %s is already used in line %d", name, lineOfName[strings.ToLower(name)]), "give each group its own name")
		case lineOfGroup[groups[0]] > 0:
			fail(l.Key.Pos, fmt.Sprintf("line %d already names this group %s", lineOfGroup[groups[0]], h.Groups[groups[0]].Name), "remove one of the two lines")
		case slices.Contains(nodes, strings.ToLower(name)):
			fail(l.Name.Pos, name+" is the name of a node", "choose another name")
		case len(byKey[name]) > 0 && !slices.Equal(byKey[name], groups):
			fail(l.Name.Pos, name+" is the key of another group, so commands could not tell the two groups apart", "choose another name")
		default:
			h.Groups[groups[0]].Name = name
			lineOfName[strings.ToLower(name)], lineOfGroup[groups[0]] = l.Name.Pos.Line, l.Name.Pos.Line
		}
	}
	return found
}

// keyMeant suggests a correction for a line whose key belongs to no group.
func (h *Haresources) keyMeant(l GroupLine) string {
	if places := h.named(l.Key.Text); len(places) == 1 {
		return fmt.Sprintf("write group %s %s", l.Name.Text, h.Groups[places[0].group].Key)
	}
	return h.listGroups()
}

// distinctKeys says how to single out one of several groups that have the same key.
func (h *Haresources) distinctKeys(groups []int) string {
	var keys []string
	for _, g := range groups[:min(len(groups), mostNamed)] {
		keys = append(keys, h.Groups[g].Home+"/"+h.Groups[g].Key)
	}
	if slices.Sort(keys); len(slices.Compact(slices.Clone(keys))) < len(keys) {
		return "start each line of haresources with a different resource"
	}
	return "add the preferred node: write " + strings.Join(keys, " or ")
}

// GroupCalled returns the index of the one group that a name, a key or NODE/KEY refers to.
func (h *Haresources) GroupCalled(word string) (int, error) {
	switch groups := h.groupsCalled(word); len(groups) {
	case 0:
		return 0, fmt.Errorf("%q is neither the name nor the first resource of a group; %s", word, h.listGroups())
	case 1:
		return groups[0], nil
	default:
		return 0, fmt.Errorf("%q is the first resource of %d groups; %s", word, len(groups), h.distinctKeys(groups))
	}
}

// groupsCalled returns the groups that a name, a key or NODE/KEY refers to.
func (h *Haresources) groupsCalled(word string) []int {
	if i := slices.IndexFunc(h.Groups, func(g Group) bool { return g.Name == word }); i >= 0 && word != "" {
		return []int{i}
	}
	return h.keyed(word)
}

// keyOf returns the key, as its line "group" has it, for a group name. Any other word is returned unchanged.
func (e *Ext) keyOf(word string) string {
	if i := slices.IndexFunc(e.Groups, func(l GroupLine) bool { return l.Name.Text == word }); i >= 0 {
		return e.Groups[i].Key.Text
	}
	return word
}
