package overview

import (
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// FindGroup is model.FindGroup for the groups of a view, which have the order of haresources.
func FindGroup(views []cluster.GroupView, word string) (int, error) {
	return model.FindGroup(model.Map(views, func(v cluster.GroupView) model.Group {
		return model.Group{Name: v.Name, Home: v.Home, Key: v.Key, Resources: v.Resources}
	}), word)
}
