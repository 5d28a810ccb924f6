package overview

import (
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
)

// FindGroup is config.FindGroup for the groups of a view, which have the order of haresources.
func FindGroup(views []cluster.GroupView, word string) (int, error) {
	var groups []config.Group
	for _, v := range views {
		g := config.Group{Name: v.Name, Home: v.Home, Key: v.Key}
		for _, word := range v.Resources {
			g.Resources = append(g.Resources, config.Resource{Raw: word})
		}
		groups = append(groups, g)
	}
	return config.FindGroup(groups, word)
}
