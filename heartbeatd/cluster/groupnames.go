package cluster

import (
	"cmp"

	"example.org/classicha.git/heartbeatd/cluster/model"
)

// This file has the names that haext.cf gives to groups. The core, the wire and the state files know a group by its key.
// A text for operators is written with the label.

// Label is what the status calls the group: its name, or its key if it has no name.
func (g GroupView) Label() string { return cmp.Or(g.Name, g.Key) }

// GroupNames returns the names of the groups in v.
func (v *View) GroupNames() model.GroupNames {
	names := model.GroupNames{}
	for _, g := range v.Groups {
		names.Add(g.Name, g.Key)
	}
	return names
}

// Named returns the alert with the name of its group.
func (a Alert) Named(names model.GroupNames) Alert {
	a.GroupName = names.Label(a.Group)
	return a
}
