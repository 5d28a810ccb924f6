package model

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/internal/redact"
)

// FindGroup returns the index of the group that the operand GROUP of any command means. In this order, that is a group's
// name, its key, NODE/KEY, a resource, script or virtual IP, or any argument of a resource. Only one group
// may have it. Of each group, only Name, Home, Key and Resources are used.
//
// The directives of haext.cf use config.GroupCalled, because every release in a cluster must read them alike.
func FindGroup(groups []Group, word string) (int, error) {
	home, key, _ := strings.Cut(word, "/")
	qualified := slices.IndexFunc(groups, func(g Group) bool { return strings.EqualFold(g.Home, home) && g.Key == key })
	has := func(is func(resource, word string) bool) func(int) bool {
		return func(i int) bool {
			return slices.ContainsFunc(groups[i].Resources, func(r string) bool { return is(r, word) })
		}
	}
	for _, meant := range []func(int) bool{
		func(i int) bool { return groups[i].Name == word },
		func(i int) bool { return groups[i].Key == word },
		func(i int) bool { return i == qualified },
		has(isResource),
		has(hasArgument),
	} {
		found, choices := 0, []string(nil)
		for i, g := range groups {
			if word != "" && meant(i) {
				found, choices = i, append(choices, distinctWord(groups, g))
			}
		}
		if len(choices) == 1 {
			return found, nil
		}
		if len(choices) > 1 {
			return 0, fmt.Errorf("%q belongs to several groups; write %s", redact.Word(word), strings.Join(choices, " or "))
		}
	}
	var labels []string
	for _, g := range groups {
		labels = append(labels, g.Label())
	}
	if len(labels) == 0 {
		return 0, fmt.Errorf("unknown group %q; there are no groups", redact.Word(word))
	}
	return 0, fmt.Errorf("unknown group %q; the groups are %s", redact.Word(word), strings.Join(labels, ", "))
}

// isResource reports whether a word is a whole resource, its script, or its virtual IP in any notation.
func isResource(resource, word string) bool {
	script, _, _ := strings.Cut(resource, "::")
	spec := catalog.DescribeWord(resource)
	if word == resource || word == spec.Name || word == script && !catalog.IsIPv6Word(resource) {
		return true
	}
	address, _, _ := strings.Cut(word, "/")
	ip, err := netip.ParseAddr(address)
	return err == nil && (ip == spec.VIP.IP && word == address || strings.Contains("::"+resource+"/", "::"+word+"/"))
}

// hasArgument reports whether a word is an argument of a resource, or the part of one before a slash.
func hasArgument(resource, word string) bool {
	return slices.Contains(strings.Split(resource, "::"), word) || strings.Contains("::"+resource, "::"+word+"/")
}

// distinctWord returns a word that means g and no other of the groups, if there is one.
func distinctWord(groups []Group, g Group) string {
	twins := slices.DeleteFunc(slices.Clone(groups), func(o Group) bool { return o.Home != g.Home || o.Key != g.Key })
	for _, r := range g.Resources {
		others := slices.DeleteFunc(slices.Clone(groups), func(o Group) bool { return !slices.Contains(o.Resources, r) })
		if len(twins) > 1 && len(others) == 1 {
			return r
		}
	}
	return cmp.Or(g.Name, g.Home+"/"+g.Key)
}
